/** Connects the terminal with a container: what is typed goes there, what it prints comes here, until the command ends. */
import { once } from 'node:events'
import type { Duplex, Readable } from 'node:stream'
import type { WriteStream } from 'node:tty'
import { Failure } from '../../node/diagnostics/errors.ts'
import { decodeFrames, encodeFrame } from '../../node/dialects/native/sessions/frames.ts'
import { FRAME_BYTES_MAX, type Frame } from '../../node/runtime/session.ts'
import { borrowInput } from '../output/input.ts'
import type { Streams } from '../output/terminal.ts'

export type SessionOptions = {
  /** Stdin goes to the container. Otherwise it gets none. */
  readonly hasInput: boolean
  /** The container has a terminal: each key is sent at once, and the size of this one's window. */
  readonly isTerminal: boolean
}

/** Ctrl-P and Ctrl-Q: leaves a terminal and lets its program run on, as in Docker. */
const DETACH_KEYS = [0x10, 0x11]

/** The exit code of the command; null when the person has left it running. Throws Failure when the session breaks. */
export const runSession = async (
  connection: Duplex,
  streams: Streams,
  options: SessionOptions,
): Promise<number | null> => {
  const { output, error } = streams
  const send = async (frame: Frame): Promise<void> => {
    if (!connection.destroyed && !connection.write(encodeFrame(frame))) await once(connection, 'drain')
  }
  let hasLeft = false
  const leave = (): void => {
    hasLeft = true
    connection.destroy()
  }
  const stopTelling = options.isTerminal ? tellSizes(streams, send) : () => {}
  const input = options.hasInput ? borrowInput(streams.input, { isRaw: options.isTerminal }) : null
  // Its end is that of the connection, which tells more.
  void sendInput(input?.source ?? null, options, send, leave).catch(() => {})
  try {
    for await (const frame of decodeFrames(connection)) {
      if (frame.type === 'exit') return frame.code ?? 1
      if (frame.type !== 'data') continue
      const stream = frame.stream === 'stderr' ? error : output
      if (!stream.write(frame.bytes)) await once(stream, 'drain')
    }
  } catch (thrown) {
    if (!hasLeft) throw thrown instanceof Failure ? thrown : broken(thrown)
  } finally {
    stopTelling()
    input?.release()
    connection.destroy()
  }
  if (hasLeft) return null
  throw broken(null)
}

const broken = (cause: unknown): Failure =>
  new Failure(
    'E_UNREACHABLE',
    {
      message: 'the session broke off',
      why: 'the connection to the node ended before the command did; the command may still run',
      try: 'tutti ps',
    },
    { cause },
  )

const sendInput = async (
  input: Readable | null,
  { isTerminal }: SessionOptions,
  send: (frame: Frame) => Promise<void>,
  leave: () => void,
): Promise<void> => {
  let last = -1
  if (input !== null)
    for await (const chunk of input) {
      const bytes = Buffer.from(chunk as Buffer)
      for (let at = 0; at < bytes.length; at += FRAME_BYTES_MAX)
        await send({ type: 'data', stream: 'stdin', bytes: bytes.subarray(at, at + FRAME_BYTES_MAX) })
      if (!isTerminal) continue
      const [before, latest] = [bytes.at(-2) ?? last, bytes.at(-1) ?? -1]
      if (before === DETACH_KEYS[0] && latest === DETACH_KEYS[1]) return leave()
      last = latest
    }
  await send({ type: 'end', stream: 'stdin' })
}

/** The container learns the size of the window, now and at each change. Returns what ends that. */
const tellSizes = ({ output }: Streams, send: (frame: Frame) => Promise<void>): (() => void) => {
  const screen = output as WriteStream
  const tellSize = (): void => {
    const { columns, rows } = screen
    if (columns !== undefined) void send({ type: 'resize', columns, rows }).catch(() => {})
  }
  screen.on('resize', tellSize)
  tellSize()
  return () => void screen.off('resize', tellSize)
}
