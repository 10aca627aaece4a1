/** Connects a client with a session: its input to the container, the container's output to it. */
import type { Duplex } from 'node:stream'
import { send } from '../../../api/http/send.ts'
import { failureOf, invalid } from '../../../diagnostics/errors.ts'
import { FRAME_BYTES_MAX, type Session } from '../../../runtime/session.ts'
import { speaksBelow } from '../versions.ts'

export type Conversation = {
  /** The output is sent as it is; without a terminal in frames that name the stream. */
  readonly tty: boolean
  readonly stdin: boolean
  readonly stdout: boolean
  readonly stderr: boolean
  /** What ends with this client's input. Absent: that of the command. `nothing`: the client goes on reading. */
  readonly inputEnds?: 'conversation' | 'nothing'
  /** They end this client's input. Absent: none do. */
  readonly detachKeys?: Uint8Array
}

/** Until the session ends, which a client that hangs up brings about. The exit code, if it is known. Throws what breaks the session. */
export const converse = async (
  session: Session,
  connection: Duplex,
  shape: Conversation,
): Promise<number | null> => {
  connection.once('close', session.close)
  connection.on('error', () => session.close())
  if (connection.destroyed) session.close()
  void passInput(session, connection, shape).catch(() => session.close())
  for await (const frame of session.frames) {
    if (frame.type === 'exit') return frame.code
    if (frame.type !== 'data' || frame.stream === 'stdin' || !shape[frame.stream]) continue
    await send(connection, shape.tty ? frame.bytes : frameOf(frame.stream, frame.bytes))
  }
  return null
}

/** As part of the output: the head of the reply has left. */
export const tellFailure = (
  connection: Duplex,
  { tty }: Pick<Conversation, 'tty'>,
  thrown: unknown,
): void => {
  const { message, why } = failureOf(thrown)
  const text = Buffer.from(`${message}${why === undefined ? '' : `: ${why}`}\r\n`)
  if (connection.writable) connection.write(tty ? text : frameOf('stderr', text))
}

const passInput = async (
  session: Session,
  connection: Duplex,
  { stdin, inputEnds, detachKeys }: Conversation,
): Promise<void> => {
  if (!stdin) {
    // What is read and dropped also shows when the client hangs up.
    connection.resume()
    if (inputEnds === undefined) await session.write({ type: 'end', stream: 'stdin' })
    return
  }
  const input = connection.iterator({ destroyOnReturn: false }) as AsyncIterable<Uint8Array>
  for await (const chunk of detachKeys === undefined ? input : untilDetached(input, detachKeys))
    for (let start = 0; start < chunk.length; start += FRAME_BYTES_MAX)
      await session.write({
        type: 'data',
        stream: 'stdin',
        bytes: chunk.subarray(start, start + FRAME_BYTES_MAX),
      })
  if (inputEnds === 'conversation') session.close()
  else if (inputEnds === undefined) await session.write({ type: 'end', stream: 'stdin' })
}

const STREAM_NUMBERS = { stdin: 0, stdout: 1, stderr: 2 } as const
const HEADER_BYTES = 8
const LENGTH_AT = 4

/** `isRaw`: of a terminal, without frames. Older clients know one type for both. */
export const streamTypeFor = (request: Parameters<typeof speaksBelow>[0], isRaw: boolean): string =>
  `application/vnd.docker.${isRaw || speaksBelow(request, '1.42') ? 'raw' : 'multiplexed'}-stream`

export const frameOf = (stream: keyof typeof STREAM_NUMBERS, bytes: Uint8Array): Uint8Array => {
  const frame = Buffer.alloc(HEADER_BYTES + bytes.length)
  frame[0] = STREAM_NUMBERS[stream]
  frame.writeUInt32BE(bytes.length, LENGTH_AT)
  frame.set(bytes, HEADER_BYTES)
  return frame
}

const USUAL = Uint8Array.of(0x10, 0x11)
const CONTROL = /^ctrl-([a-z@[\\\]^_])$/
const CONTROL_BITS = 0x1f
const DELETE = 0x7f

/** Of the parameter `detachKeys`: characters, `ctrl-` with a character, and `DEL`, between commas. Throws E_INVALID. */
export const detachKeysOf = (text = ''): Uint8Array =>
  text === '' ? USUAL : Uint8Array.from(text.split(','), name => keyOf(name, text))

const keyOf = (name: string, all: string): number => {
  const control = CONTROL.exec(name)?.[1]
  if (control !== undefined) return control.toUpperCase().charCodeAt(0) & CONTROL_BITS
  if (name === 'DEL') return DELETE
  if (Buffer.byteLength(name) === 1) return name.charCodeAt(0)
  throw invalid({
    message: `Invalid detach keys (${all}) provided`,
    why: `"${name}" is no key`,
    try: 'ctrl-p,ctrl-q',
  })
}

/** The input up to the keys, which are not passed on. The first of them wait until it is clear whether the others follow. */
export async function* untilDetached(
  input: AsyncIterable<Uint8Array>,
  keys: Uint8Array,
): AsyncGenerator<Uint8Array> {
  let matched = 0
  for await (const chunk of input) {
    const passed: number[] = []
    for (const byte of chunk) {
      if (byte === keys[matched]) {
        if (++matched < keys.length) continue
        if (passed.length > 0) yield Uint8Array.from(passed)
        return
      }
      passed.push(...keys.subarray(0, matched), byte)
      matched = 0
    }
    if (passed.length > 0) yield Uint8Array.from(passed)
  }
}
