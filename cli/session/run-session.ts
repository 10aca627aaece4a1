/**
 * Runs an exec or attach session: streams the terminal's input to a container and the container's output back, until
 * the command exits.
 */
import { once } from 'node:events'
import type { Duplex, Readable } from 'node:stream'
import type { WriteStream } from 'node:tty'
import { Failure } from '../../node/diagnostics/errors.ts'
import { decodeFrames, encodeFrame } from '../../node/dialects/native/schema/frames.ts'
import { FRAME_BYTES_MAX, type Frame } from '../../node/runtime/session.ts'
import { borrowInput } from '../output/input.ts'
import type { Streams } from '../output/terminal.ts'

export type SessionOptions = {
  /** Whether stdin is forwarded. Otherwise the container's stdin is closed immediately. */
  readonly hasInput: boolean
  /** Whether the container has a TTY. If so, input is sent in raw mode, and window size changes are forwarded. */
  readonly isTerminal: boolean
}

/** Ctrl-P Ctrl-Q detaches from the TTY and leaves the process running, as in Docker. */
const DETACH_KEYS = [0x10, 0x11]

/** Returns the command's exit code, or null if the user has detached. Throws a Failure if the connection is lost. */
export const runSession = async (
  connection: Duplex,
  streams: Streams,
  options: SessionOptions,
): Promise<number | null> => {
  const { output, error } = streams
  const send = async (frame: Frame): Promise<void> => {
    if (!connection.destroyed && !connection.write(encodeFrame(frame))) await once(connection, 'drain')
  }
  let isDetached = false
  const detach = (): void => {
    isDetached = true
    connection.destroy()
  }
  const stopResizes = options.isTerminal ? forwardResizes(streams, send) : () => {}
  const input = options.hasInput ? borrowInput(streams.input, { isRaw: options.isTerminal }) : null
  // Sending fails only when the connection does, and the read loop below reports that with a better error.
  void sendInput(input?.source ?? null, options, send, detach).catch(() => {})
  try {
    for await (const frame of decodeFrames(connection)) {
      if (frame.type === 'exit') return frame.code ?? 1
      if (frame.type !== 'data') continue
      const stream = frame.stream === 'stderr' ? error : output
      if (!stream.write(frame.bytes)) await once(stream, 'drain')
    }
  } catch (thrown) {
    if (!isDetached) throw thrown instanceof Failure ? thrown : interrupted(thrown)
  } finally {
    stopResizes()
    input?.release()
    connection.destroy()
  }
  if (isDetached) return null
  throw interrupted(null)
}

const interrupted = (cause: unknown): Failure =>
  new Failure(
    'E_UNREACHABLE',
    {
      message: 'the session was interrupted',
      why: 'the connection to the node closed before the command exited; the command may still be running',
      try: 'tutti ps',
    },
    { cause },
  )

const sendInput = async (
  input: Readable | null,
  { isTerminal }: SessionOptions,
  send: (frame: Frame) => Promise<void>,
  detach: () => void,
): Promise<void> => {
  let last = -1
  if (input !== null)
    for await (const chunk of input) {
      const bytes = Buffer.from(chunk as Buffer)
      for (let at = 0; at < bytes.length; at += FRAME_BYTES_MAX)
        await send({ type: 'data', stream: 'stdin', bytes: bytes.subarray(at, at + FRAME_BYTES_MAX) })
      if (!isTerminal) continue
      const [before, latest] = [bytes.at(-2) ?? last, bytes.at(-1) ?? -1]
      if (before === DETACH_KEYS[0] && latest === DETACH_KEYS[1]) return detach()
      last = latest
    }
  await send({ type: 'end', stream: 'stdin' })
}

/** Sends the window size now and after each resize. Returns a function that stops this. */
const forwardResizes = ({ output }: Streams, send: (frame: Frame) => Promise<void>): (() => void) => {
  const screen = output as WriteStream
  const sendSize = (): void => {
    const { columns, rows } = screen
    if (columns !== undefined) void send({ type: 'resize', columns, rows }).catch(() => {})
  }
  screen.on('resize', sendSize)
  sendSize()
  return () => void screen.off('resize', sendSize)
}
