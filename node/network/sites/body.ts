/** The body of a request on its way to a pod. */
import type { Http2ServerRequest } from 'node:http2'
import { Readable } from 'node:stream'
import { valueIn } from './headers.ts'
import { TOO_LARGE } from './passage.ts'
import { Refusal, type WebRequest } from './refusal.ts'

/** A body that stops for this long is given up. */
const SILENT_MS = 60_000

export const hasBody = (request: WebRequest): boolean =>
  'stream' in request
    ? !(request as unknown as Http2ServerRequest).stream.endAfterHeaders
    : valueIn(request.rawHeaders, 'transfer-encoding') !== undefined ||
      Number(valueIn(request.rawHeaders, 'content-length') ?? 0) > 0

export class RequestBody {
  readonly #request: WebRequest
  readonly #bytesMax: number
  #bytes = 0
  /** Null: no pod reads the body now. */
  #reader: Readable | null = null

  /** `onSilence` ends the request. */
  constructor(request: WebRequest, bytesMax: number, onSilence: () => void) {
    this.#request = request
    this.#bytesMax = bytesMax
    // Attaching a listener for data would otherwise start the flow.
    request.pause()
    request.on('data', this.#onData)
    request.once('end', this.#onEnd)
    request.setTimeout(SILENT_MS)
    request.once('timeout', () => request.readableEnded || onSilence())
  }

  /** A pod may have got a part of the body, so no other pod can get the whole. */
  get isRead(): boolean {
    return this.#bytes > 0
  }

  /** A stream for one attempt. Destroying it leaves the request intact for the next pod. It fails with a `Refusal` above the limit. */
  open(): Readable {
    const request = this.#request
    const reader = new Readable({
      read: () => void (request.readableEnded ? reader.push(null) : request.resume()),
      destroy: (error, done) => {
        if (this.#reader === reader) request.pause()
        done(error)
      },
    })
    // undici removes its listener when the response has ended.
    reader.on('error', () => undefined)
    this.#reader = reader
    return reader
  }

  /** Reads the rest. Many clients read no response until they have sent everything. */
  discard(): void {
    this.#reader = null
    this.#request.resume()
  }

  readonly #onData = (chunk: Buffer): void => {
    this.#bytes += chunk.length
    if (this.#bytes > this.#bytesMax) this.#reader?.destroy(new Refusal(413, TOO_LARGE))
    else if (this.#reader?.push(chunk) === false) this.#request.pause()
  }

  readonly #onEnd = (): void => {
    const request = this.#request
    // Node ends the body of an HTTP/2 request also when the client resets the stream.
    if (request.aborted)
      return void this.#reader?.destroy(new Refusal(400, 'The request body is incomplete.'))
    if (this.#reader === null) return
    request.setTimeout(0)
    this.#reader.push(null)
  }
}
