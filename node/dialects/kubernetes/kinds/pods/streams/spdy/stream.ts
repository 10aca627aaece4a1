/** One stream of a SPDY connection. */
import type { Headers } from './headers.ts'

export type SpdyStream = {
  readonly id: number
  readonly headers: Headers
  /** What the client sends. Ends when the client ends or resets the stream. */
  readonly bytes: AsyncIterable<Uint8Array>
  /** Resolves when the client can take more, or is gone. */
  write(bytes: Uint8Array): Promise<void>
  /** This side sends nothing more. Idempotent. */
  end(): void
  /** Both sides are done with it. */
  reset(): void
}
