/** One stream of a SPDY connection. */
import type { Headers } from './headers.ts'

export type SpdyStream = {
  readonly id: number
  readonly headers: Headers
  /** Data from the client. Ends when the client half-closes or resets the stream. */
  readonly bytes: AsyncIterable<Uint8Array>
  /** Backpressure: resolves when the client can accept more data, or has disconnected. */
  write(bytes: Uint8Array): Promise<void>
  /** Half-closes the server's side (FIN). Idempotent. */
  end(): void
  /** Aborts both directions (RST_STREAM). */
  reset(): void
}
