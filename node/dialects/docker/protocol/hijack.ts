/**
 * Pipes a hijacked connection (an HTTP connection upgraded to a raw stream) to and from an attach or exec session. Also
 * implements Docker's multiplexed stream format and detach keys.
 */
import type { Duplex } from 'node:stream'
import { send } from '../../../api/http/send.ts'
import { failureOf, invalid } from '../../../diagnostics/errors.ts'
import { FRAME_BYTES_MAX, type Session } from '../../../runtime/session.ts'
import { isApiBelow } from './versions.ts'

export type StreamConfig = {
  /** With a TTY, output is sent raw. Otherwise it is multiplexed in frames that identify the stream. */
  readonly tty: boolean
  readonly stdin: boolean
  readonly stdout: boolean
  readonly stderr: boolean
  /**
   * What closes when the client's input ends: the whole `session`, or `nothing`. If absent, the process's stdin closes.
   */
  readonly inputEnds?: 'session' | 'nothing'
  /** The key sequence that ends the client's input. Absent if there is none. */
  readonly detachKeys?: Uint8Array
}

/**
 * Pipes until the session ends or the client disconnects. Returns the exit code, or null if it is unknown. Throws if
 * the session fails.
 */
export const pipeSession = async (
  session: Session,
  connection: Duplex,
  streams: StreamConfig,
): Promise<number | null> => {
  connection.once('close', session.close)
  connection.on('error', () => session.close())
  if (connection.destroyed) session.close()
  void passInput(session, connection, streams).catch(() => session.close())
  for await (const frame of session.frames) {
    if (frame.type === 'exit') return frame.code
    if (frame.type !== 'data' || frame.stream === 'stdin' || !streams[frame.stream]) continue
    await send(connection, streams.tty ? frame.bytes : frameOf(frame.stream, frame.bytes))
  }
  return null
}

/** Writes an error to the output stream, because the response headers were already sent. */
export const writeFailure = (
  connection: Duplex,
  { tty }: Pick<StreamConfig, 'tty'>,
  thrown: unknown,
): void => {
  const { message, why } = failureOf(thrown)
  const text = Buffer.from(`${message}${why === undefined ? '' : `: ${why}`}\r\n`)
  if (connection.writable) connection.write(tty ? text : frameOf('stderr', text))
}

const passInput = async (
  session: Session,
  connection: Duplex,
  { stdin, inputEnds, detachKeys }: StreamConfig,
): Promise<void> => {
  if (!stdin) {
    // Discard the input. Reading it also detects a disconnect.
    connection.resume()
    if (inputEnds === undefined) await session.write({ type: 'end', stream: 'stdin' })
    return
  }
  const input = connection.iterator({ destroyOnReturn: false }) as AsyncIterable<Uint8Array>
  await writeInput(session, detachKeys === undefined ? input : untilDetached(input, detachKeys))
  if (inputEnds === 'session') session.close()
  else if (inputEnds === undefined) await session.write({ type: 'end', stream: 'stdin' })
}

/** Writes the bytes to the session's stdin, split at the maximum frame size. */
export const writeInput = async (session: Session, input: AsyncIterable<Uint8Array>): Promise<void> => {
  for await (const chunk of input)
    for (let at = 0; at < chunk.length; at += FRAME_BYTES_MAX)
      await session.write({ type: 'data', stream: 'stdin', bytes: chunk.subarray(at, at + FRAME_BYTES_MAX) })
}

const STREAM_NUMBERS = { stdin: 0, stdout: 1, stderr: 2 } as const
const HEADER_BYTES = 8
const LENGTH_AT = 4

/**
 * Returns the stream's content type. `isRaw` is set for a TTY. Clients older than API 1.42 get the raw type in both
 * cases.
 */
export const streamTypeFor = (request: Parameters<typeof isApiBelow>[0], isRaw: boolean): string =>
  `application/vnd.docker.${isRaw || isApiBelow(request, '1.42') ? 'raw' : 'multiplexed'}-stream`

export const frameOf = (stream: keyof typeof STREAM_NUMBERS, bytes: Uint8Array): Uint8Array => {
  const frame = Buffer.alloc(HEADER_BYTES + bytes.length)
  frame[0] = STREAM_NUMBERS[stream]
  frame.writeUInt32BE(bytes.length, LENGTH_AT)
  frame.set(bytes, HEADER_BYTES)
  return frame
}

const DEFAULT_KEYS = Uint8Array.of(0x10, 0x11)
const CONTROL = /^ctrl-([a-z@[\\\]^_])$/
const CONTROL_BITS = 0x1f
const DELETE = 0x7f

/**
 * Parses the `detachKeys` parameter: a comma-separated list of characters, `ctrl-` combinations and `DEL`. Throws
 * E_INVALID.
 */
export const parseDetachKeys = (text = ''): Uint8Array =>
  text === '' ? DEFAULT_KEYS : Uint8Array.from(text.split(','), name => parseKey(name, text))

const parseKey = (name: string, all: string): number => {
  const control = CONTROL.exec(name)?.[1]
  if (control !== undefined) return control.toUpperCase().charCodeAt(0) & CONTROL_BITS
  if (name === 'DEL') return DELETE
  if (Buffer.byteLength(name) === 1) return name.charCodeAt(0)
  throw invalid({
    message: `Invalid detach keys (${all}) provided`,
    why: `"${name}" is not a key`,
    try: 'ctrl-p,ctrl-q',
  })
}

/**
 * Yields the input up to the detach sequence, which is not forwarded. A partial match is held back until it completes
 * or fails.
 */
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
