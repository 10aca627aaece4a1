/**
 * The wire format of a session (exec, attach, port forwarding) on a connection that was upgraded to `tutti-session`. A
 * frame is one byte for its kind, four bytes for the payload length (big-endian), and the payload.
 */
import { Failure, failureFrom, failureMessageOf, invalid } from '../../../diagnostics/errors.ts'
import { FRAME_BYTES_MAX, type Frame, type StreamName } from '../../../runtime/session.ts'

/** The streams of data frames. A stream's index is its frame kind. */
const STREAMS: readonly StreamName[] = ['stdin', 'stdout', 'stderr']
const END = 3
const RESIZE = 4
const EXIT = 5
const FAILURE = 6
const HEAD_BYTES = 5

const framed = (kind: number, content: Uint8Array): Uint8Array => {
  const bytes = Buffer.allocUnsafe(HEAD_BYTES + content.byteLength)
  bytes.writeUInt8(kind)
  bytes.writeUInt32BE(content.byteLength, 1)
  bytes.set(content, HEAD_BYTES)
  return bytes
}

const toJson = (value: unknown): Uint8Array => Buffer.from(JSON.stringify(value))

export const encodeFrame = (frame: Frame): Uint8Array => {
  switch (frame.type) {
    case 'data':
      return framed(STREAMS.indexOf(frame.stream), frame.bytes)
    case 'end':
      return framed(END, toJson(frame.stream))
    case 'resize':
      return framed(RESIZE, toJson([frame.columns, frame.rows]))
    case 'exit':
      return framed(EXIT, toJson(frame.code))
  }
}

/** Encodes the frame that ends a failed session, instead of `exit`. */
export const encodeFailure = (failure: Failure): Uint8Array =>
  framed(FAILURE, toJson(failureMessageOf(failure)))

/**
 * Throws E_INVALID for a malformed frame, and E_UNREACHABLE if the connection closes within a frame. Rethrows the error
 * of a failure frame.
 */
export async function* decodeFrames(source: AsyncIterable<Uint8Array>): AsyncGenerator<Frame> {
  let rest: Buffer = Buffer.alloc(0)
  for await (const chunk of source) {
    rest = rest.byteLength === 0 ? Buffer.from(chunk) : Buffer.concat([rest, chunk])
    while (rest.byteLength >= HEAD_BYTES) {
      const length = rest.readUInt32BE(1)
      if (length > FRAME_BYTES_MAX) throw malformed()
      if (rest.byteLength < HEAD_BYTES + length) break
      const content = rest.subarray(HEAD_BYTES, HEAD_BYTES + length)
      const kind = rest.readUInt8()
      rest = rest.subarray(HEAD_BYTES + length)
      yield parseFrame(kind, content)
    }
  }
  if (rest.byteLength > 0) throw new Failure('E_UNREACHABLE', 'the connection ended within a frame')
}

const parseFrame = (kind: number, content: Buffer): Frame => {
  const stream = STREAMS[kind]
  if (stream !== undefined) return { type: 'data', stream, bytes: content }
  const value = parseJson(content)
  if (kind === END && STREAMS.includes(value as StreamName))
    return { type: 'end', stream: value as StreamName }
  if (kind === RESIZE && Array.isArray(value) && value.length === 2 && value.every(isSize))
    return { type: 'resize', columns: value[0] as number, rows: value[1] as number }
  if (kind === EXIT && (value === null || Number.isInteger(value)))
    return { type: 'exit', code: value as number | null }
  if (kind === FAILURE) throw failureFrom(value)
  throw malformed()
}

const isSize = (value: unknown): boolean =>
  Number.isInteger(value) && (value as number) >= 0 && (value as number) < 65_536

const parseJson = (content: Buffer): unknown => {
  try {
    return JSON.parse(content.toString('utf8'))
  } catch {
    throw malformed()
  }
}

const malformed = (): Failure => invalid('malformed session frame')
