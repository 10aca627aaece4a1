/** One request to a site: finds a pod that answers it, and carries what both sides say. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { type Http2ServerRequest, Http2ServerResponse } from 'node:http2'
import { Readable } from 'node:stream'
import type { Dispatcher } from 'undici'
import type { Target } from '../proxy/route.ts'
import type { Traffic } from '../proxy/traffic.ts'
import { Choice, type ChoiceParts, cookieOf, markIn, markOf } from './choice.ts'
import { type Origin, requestHeaders, responseHeaders, valueIn } from './headers.ts'
import { pathFor, type SiteRoute } from './table.ts'
import type { Upstreams } from './upstreams.ts'

/** Of HTTP/2, too, whose requests and answers can nearly all that those of HTTP/1 can. */
export type WebRequest = IncomingMessage
export type WebResponse = ServerResponse

export type ExchangeParts = ChoiceParts & { readonly traffic: Traffic; readonly upstreams: Upstreams }

/** Repeating them changes nothing (RFC 9110, section 9.2.2). */
const REPEATABLE: ReadonlySet<string> = new Set(['GET', 'HEAD', 'OPTIONS', 'PUT', 'DELETE', 'TRACE'])
/** A body that stops for this long is given up. */
const BODY_SILENT_MS = 60_000
/** Of pods that took the request and closed their connection without an answer. */
const BROKEN_MAX = 2
/** Of an answer that is sent at once. */
const WHOLE_BYTES_MAX = 16 * 1024

export class Exchange {
  readonly #request: WebRequest
  readonly #response: WebResponse
  readonly #found: SiteRoute
  readonly #origin: Origin
  readonly #parts: ExchangeParts
  readonly #choice: Choice
  readonly #mark: string | null
  readonly #hasBody: boolean
  /** The pod may have got a part of the body, which is gone then. */
  #isBodyRead = false
  #brokenCount = 0
  #controller: Dispatcher.DispatchController | null = null
  /** Of the body, before its first part. Negative: unknown, or begun. */
  #lengthLeft = -1
  /** A short answer in one part. */
  #whole: Buffer | null = null

  constructor(
    [request, response]: readonly [WebRequest, WebResponse],
    found: SiteRoute,
    origin: Origin,
    parts: ExchangeParts,
  ) {
    this.#request = request
    this.#response = response
    this.#found = found
    this.#origin = origin
    this.#parts = parts
    this.#mark = found.site.isSticky ? markIn(request.headers.cookie) : null
    this.#hasBody = hasBody(request)
    this.#choice = new Choice(
      found.route,
      { client: { remoteAddress: origin.address }, mark: this.#mark, isWaiting: () => !response.destroyed },
      parts,
    )
    const { sleeper } = found.route.policy
    parts.usage.begin(sleeper)
    response.on('close', () => {
      parts.usage.end(sleeper)
      if (!response.writableFinished) this.#controller?.abort(new Error('the client has gone'))
      if (found.route.waiting.size > 0) found.route.release(1)
    })
    if (this.#hasBody) this.#watchBody()
    const target = this.#choice.now()
    if (target === null) void this.#later()
    else this.#ask(target)
  }

  #watchBody(): void {
    const request = this.#request
    request.setTimeout(BODY_SILENT_MS, () => request.destroy())
    request.once('end', () => request.setTimeout(0))
  }

  async #later(): Promise<void> {
    const target = await this.#choice.next()
    if (target !== null) return this.#ask(target)
    const { name } = this.#found.route.policy
    refuse(this.#response, 503, `No pod of ${name.replace(/:.*/, '')} answers at the moment.`)
  }

  #ask(target: Target): void {
    const { traffic, upstreams } = this.#parts
    const request = this.#request
    const { method = 'GET' } = request
    traffic.begin(target.name)
    let hasAnswered = false
    upstreams.of(target, this.#found.route.policy.resolver).dispatch(
      {
        method: method as Dispatcher.HttpMethod,
        path: pathFor(this.#found.site, request.url ?? '/'),
        headers: requestHeaders(request.rawHeaders, this.#origin),
        body: this.#hasBody ? Readable.from(this.#body(), { objectMode: false }) : null,
      },
      {
        onRequestStart: controller => {
          this.#controller = controller
          if (this.#response.destroyed) controller.abort(new Error('the client has gone'))
        },
        onResponseStart: (controller, status, _headers, message) => {
          // Others may follow before the answer.
          if (status < 200) return
          hasAnswered = true
          this.#answer(target, { status, message, headers: controller.rawHeaders as readonly Buffer[] })
        },
        onResponseData: (controller, chunk) => {
          if (chunk.length === this.#lengthLeft && chunk.length <= WHOLE_BYTES_MAX) {
            this.#whole = chunk
            return
          }
          this.#lengthLeft = -1
          if (this.#response.write(chunk)) return
          controller.pause()
          this.#response.once('drain', () => controller.resume())
        },
        onResponseEnd: () => {
          traffic.end(target.name)
          const body = this.#whole
          // With a text, the head and the body leave in one system call without a copy of their own.
          if (body === null) this.#response.end()
          else this.#response.end(body.toString('latin1'), 'latin1')
        },
        onResponseError: (_controller, error) => {
          traffic.end(target.name)
          this.#controller = null
          if (this.#response.destroyed) return
          if (hasAnswered) return void breakOff(this.#response)
          this.#failed(target, error)
        },
      },
    )
  }

  /** It is begun for each pod that is asked. The request itself would end with the first one that refuses the connection. */
  async *#body(): AsyncGenerator<Uint8Array> {
    for await (const chunk of this.#request.iterator({ destroyOnReturn: false })) {
      this.#isBodyRead = true
      yield chunk as Uint8Array
    }
  }

  #answer(
    target: Target,
    {
      status,
      message,
      headers,
    }: {
      readonly status: number
      readonly message?: string | undefined
      readonly headers: readonly Buffer[]
    },
  ): void {
    const response = this.#response
    const to = responseHeaders(headers)
    this.#lengthLeft = Number(valueIn(to, 'content-length') ?? -1)
    if (this.#found.site.isSticky && this.#mark !== markOf(target))
      to.push('set-cookie', cookieOf(target, this.#found.site.path ?? '/', this.#origin.scheme))
    if ((response as unknown) instanceof Http2ServerResponse) response.writeHead(status, grouped(to))
    else response.writeHead(status, message, to)
  }

  #failed(target: Target, error: Error): void {
    this.#choice.failed(target)
    const wasTaken = !isUnconnected(error)
    if (wasTaken) this.#brokenCount++
    const { method = 'GET' } = this.#request
    const mayRepeat =
      !this.#isBodyRead && (!wasTaken || (REPEATABLE.has(method) && this.#brokenCount <= BROKEN_MAX))
    if (mayRepeat) return void this.#later()
    refuse(this.#response, 502, 'The application closed the connection without an answer.')
  }
}

/** The pod has seen nothing of the request. */
const isUnconnected = (error: Error): boolean => {
  const { code = '', syscall } = error as NodeJS.ErrnoException
  return syscall === 'connect' || code === 'UND_ERR_CONNECT_TIMEOUT'
}

const hasBody = (request: WebRequest): boolean =>
  'stream' in request
    ? !(request as unknown as Http2ServerRequest).stream.endAfterHeaders
    : valueIn(request.rawHeaders, 'transfer-encoding') !== undefined ||
      Number(valueIn(request.rawHeaders, 'content-length') ?? 0) > 0

/** HTTP/2 takes no list of names and values. */
export const grouped = (flat: readonly string[]): Record<string, string | string[]> => {
  const all: Record<string, string | string[]> = Object.create(null)
  for (let at = 0; at < flat.length; at += 2) {
    const name = flat[at]!.toLowerCase()
    const value = flat[at + 1]!
    const known = all[name]
    all[name] = known === undefined ? value : [...(Array.isArray(known) ? known : [known]), value]
  }
  return all
}

/** The client must notice that the answer is not whole. */
const breakOff = (response: WebResponse): void => void response.destroy()

/** `text`: a sentence for the person at the browser. */
export const refuse = (response: WebResponse, status: number, text: string): void => {
  if (response.headersSent || response.destroyed) return
  const body = `${text}\n`
  response.writeHead(status, {
    'content-type': 'text/plain; charset=utf-8',
    'content-length': Buffer.byteLength(body),
    'cache-control': 'no-store',
  })
  response.end(body)
}
