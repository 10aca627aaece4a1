/** Streams a request body to a pod, with a size limit and an idle timeout. */
import type { Http2ServerRequest } from 'node:http2'
import { Readable } from 'node:stream'
import { valueIn } from './headers.ts'
import { TOO_LARGE } from './passage.ts'
import { HttpError, type WebRequest } from './responses.ts'

/** A request whose body stalls for this long is aborted. */
const IDLE_MS = 60_000

export const hasBody = (request: WebRequest): boolean =>
  'stream' in request
    ? !(request as unknown as Http2ServerRequest).stream.endAfterHeaders
    : valueIn(request.rawHeaders, 'transfer-encoding') !== undefined ||
      Number(valueIn(request.rawHeaders, 'content-length') ?? 0) > 0

export class RequestBody {
  readonly #request: WebRequest
  readonly #bytesMax: number
  #bytes = 0
  /** The stream of the current attempt, or null if no pod is reading the body. */
  #reader: Readable | null = null

  /** `onTimeout` must abort the request. */
  constructor(request: WebRequest, bytesMax: number, onTimeout: () => void) {
    this.#request = request
    this.#bytesMax = bytesMax
    // Without this pause, adding a `data` listener would start the flow.
    request.pause()
    request.on('data', this.#onData)
    request.once('end', this.#onEnd)
    request.setTimeout(IDLE_MS)
    request.once('timeout', () => request.readableEnded || onTimeout())
  }

  /** Whether part of the body has been consumed. The request can then not be retried on another pod. */
  get isRead(): boolean {
    return this.#bytes > 0
  }

  /**
   * Opens a stream for one attempt. Destroying the stream leaves the request intact for a retry. The stream fails with
   * an `HttpError` if the body exceeds the limit.
   */
  open(): Readable {
    const request = this.#request
    const reader = new Readable({
      read: () => void (request.readableEnded ? reader.push(null) : request.resume()),
      destroy: (error, done) => {
        if (this.#reader === reader) request.pause()
        done(error)
      },
    })
    // undici removes its own error listener when the response has ended.
    reader.on('error', () => undefined)
    this.#reader = reader
    return reader
  }

  /** Discards the rest of the body. Many clients do not read the response until they have sent the whole request. */
  discard(): void {
    this.#reader = null
    this.#request.resume()
  }

  readonly #onData = (chunk: Buffer): void => {
    this.#bytes += chunk.length
    if (this.#bytes > this.#bytesMax) this.#reader?.destroy(new HttpError(413, TOO_LARGE))
    else if (this.#reader?.push(chunk) === false) this.#request.pause()
  }

  readonly #onEnd = (): void => {
    const request = this.#request
    // Node also emits `end` for an HTTP/2 request when the client resets the stream.
    if (request.aborted)
      return void this.#reader?.destroy(new HttpError(400, 'The request body is incomplete.'))
    if (this.#reader === null) return
    request.setTimeout(0)
    this.#reader.push(null)
  }
}
