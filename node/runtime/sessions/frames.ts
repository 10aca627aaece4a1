/** Turns the bytes of a stream into frames of a session. */
import { FRAME_BYTES_MAX, type Frame, type StreamName } from '../session.ts'

export function* dataFrames(stream: StreamName, bytes: Uint8Array): Generator<Frame> {
  for (let start = 0; start < bytes.byteLength; start += FRAME_BYTES_MAX)
    yield { type: 'data', stream, bytes: bytes.subarray(start, start + FRAME_BYTES_MAX) }
}

/** Applies backpressure: reads the next chunk only after the last frame was consumed. */
export async function* streamFrames(
  stream: StreamName,
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<Frame> {
  for await (const chunk of chunks) yield* dataFrames(stream, chunk)
  yield { type: 'end', stream }
}
