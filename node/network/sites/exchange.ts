/**
 * Proxies one HTTP request to a site's pod: picks a backend, retries on another one where that is safe, and streams the
 * request and the response.
 */
import type { Socket } from 'node:net'
import type { Transform } from 'node:stream'
import type { Dispatcher } from 'undici'
import type { InFlight } from '../../async/in-flight.ts'
import type { Target } from '../proxy/balancer.ts'
import type { Relay } from '../proxy/connection.ts'
import { BackendPicker, cookieOf, markIn, markOf, type PickerParts } from './backend-picker.ts'
import { hasBody, RequestBody } from './body.ts'
import { type Controller, dispatchDirect, type Handler } from './direct.ts'
import {
  grouped,
  type Origin,
  removeHeader,
  requestHeaders,
  requestTrailers,
  responseHeaders,
  valueIn,
} from './headers.ts'
import type { Passage } from './passage.ts'
import {
  breakOff,
  failRequest,
  HttpError,
  http2Of,
  isGone,
  send,
  textReply,
  type WebRequest,
  type WebResponse,
  writeHead,
} from './responses.ts'
import { pathFor, type SiteRoute } from './table.ts'
import { Tunnel } from './upgrade.ts'
import { RESPONSE_HEADER_BYTES_MAX, type Upstreams } from './upstreams.ts'

export type ExchangeParts = PickerParts & {
  readonly traffic: InFlight
  readonly upstreams: Upstreams
  readonly connections: Set<Relay>
}

/** A request that has been matched to a site. */
export type Routed = {
  readonly request: WebRequest
  readonly response: WebResponse
  readonly found: SiteRoute
  readonly origin: Origin
  /** The result of the site's rules, or null if no rule applies. */
  readonly passage: Passage | null
  /** The protocols that the pod may switch to, or null if this is not an upgrade request. */
  readonly upgrade: string | null
}

/** Idempotent methods, which are safe to retry (RFC 9110, section 9.2.2). */
const IDEMPOTENT: ReadonlySet<string> = new Set(['GET', 'HEAD', 'OPTIONS', 'PUT', 'DELETE', 'TRACE'])
/** The number of retries after pods accepted the request and then closed the connection without a response. */
const BROKEN_MAX = 2
/** A response body up to this size is sent in one write with its headers. */
const SMALL_BODY_MAX = 16 * 1024
/**
 * How long to wait for the pod's 100 (Continue) before the proxy sends its own. Some servers ignore `Expect`, and some
 * clients would wait forever. Go and curl wait equally long.
 */
const CONTINUE_MS = 1_000
/** Limits 1xx responses, because they have no flow control. */
const INTERIM_MAX = 100

export class Exchange implements Handler {
  readonly #routed: Routed
  readonly #parts: ExchangeParts
  readonly #picker: BackendPicker
  readonly #stickyCookie: string | null
  readonly #body: RequestBody | null
  #brokenCount = 0
  #interimCount = 0
  /** The backend of the current attempt. */
  #target: Target | null = null
  /** Null while no pod is connected. */
  #controller: Controller | null = null
  /** Null unless the client is waiting for a 100 (Continue). */
  #cancelContinue: (() => void) | null = null
  #encoder: Transform | null = null
  /** Whether Node is still buffering the response headers, which it does until the first chunk of the body. */
  #isHeadHeld = false
  /**
   * The response's `Content-Length` until the first chunk arrives. Negative if the length is unknown or the body has
   * started.
   */
  #lengthLeft = -1
  /** A small response body that arrived in a single chunk. */
  #smallBody: Buffer | null = null

  constructor(routed: Routed, parts: ExchangeParts) {
    const { request, response, found, origin, passage } = routed
    this.#routed = routed
    this.#parts = parts
    this.#stickyCookie = found.site.isSticky ? markIn(request.headers.cookie) : null
    this.#body = hasBody(request)
      ? new RequestBody(request, passage?.bodyBytesMax ?? Number.POSITIVE_INFINITY, () => breakOff(response))
      : null
    this.#picker = new BackendPicker(
      found.route,
      {
        client: { remoteAddress: origin.address },
        mark: this.#stickyCookie,
        isWaiting: () => !isGone(response),
      },
      parts,
    )
    const { sleeper } = found.route.policy
    parts.usage.begin(sleeper)
    response.on('close', () => {
      parts.usage.end(sleeper)
      this.#controller?.abort(new Error('the client disconnected'))
      this.#cancelContinue?.()
      this.#encoder?.destroy()
      this.#body?.discard()
      if (found.route.waiting.size > 0) found.route.release(1)
    })
    const target = this.#picker.now()
    if (target === null) this.#awaitBackend()
    else this.#send(target)
  }

  #awaitBackend(): void {
    const { found, response } = this.#routed
    this.#picker
      .next()
      .then(target =>
        target === null
          ? this.#reject(503, `No pod of ${found.route.policy.name.replace(/:.*/, '')} is available.`)
          : this.#send(target),
      )
      .catch(thrown => failRequest(response, thrown))
  }

  #send(target: Target): void {
    const { request, found, origin, passage, upgrade } = this.#routed
    const { method = 'GET', rawHeaders } = request
    const { resolver } = found.route.policy
    const path = passage?.url ?? pathFor(found.site, request.url ?? '/')
    const headers = passage?.headers ?? requestHeaders(rawHeaders, origin)
    const body = this.#body?.open() ?? null
    const isExpecting = body !== null && request.httpVersion !== '1.0' && !!valueIn(rawHeaders, 'expect')
    const hasTrailers = body !== null && valueIn(rawHeaders, 'trailer') !== undefined
    this.#target = target
    this.#parts.traffic.begin(target.name)
    // Uses the connection pool if possible. A retry gets a new connection, because the pod may have closed all idle
    // ones.
    if (upgrade === null && !isExpecting && !hasTrailers && this.#brokenCount === 0) {
      // `blocking` matters only with pipelining, and `servername` only with TLS. undici's defaults for them cost a
      // further pass over its queue and a parse of the host.
      const options = { method, path, headers, body, blocking: false, servername: target.address }
      return void this.#parts.upstreams
        .of(target, resolver)
        .dispatch(options, this as Dispatcher.DispatchHandler)
    }
    const more = upgrade === null ? [] : ['connection', 'upgrade', 'upgrade', upgrade]
    if (isExpecting) {
      more.push('expect', '100-continue')
      this.#cancelContinue ??= this.#parts.clock.after(CONTINUE_MS, () => this.#continue())
    }
    const trailers = () =>
      requestTrailers(passage?.filterTrailers(request.rawTrailers) ?? request.rawTrailers)
    dispatchDirect(target, resolver, { method, path, headers: [...headers, ...more], body, trailers }, this)
  }

  #continue(): void {
    const { response } = this.#routed
    if (this.#cancelContinue === null || response.headersSent || isGone(response)) return
    this.#cancelContinue()
    this.#cancelContinue = null
    response.writeContinue()
  }

  onRequestStart(controller: Controller): void {
    this.#controller = controller
    if (isGone(this.#routed.response)) controller.abort(new Error('the client disconnected'))
  }

  onResponseStart(controller: Controller, status: number, _headers: unknown, reason?: string): void {
    const { request, response, passage } = this.#routed
    const headers = responseHeaders(controller.rawHeaders as readonly Buffer[])
    if (status < 200) return this.#sendInterim(status, headers)
    if (status > 599) return controller.abort(new HttpError(502, INVALID))
    this.#editResponse(headers)
    this.#encoder = passage?.createEncoder(status, headers) ?? null
    // A 204 must have no `Content-Length` (RFC 9110, section 8.6). HTTP/2 clients reject one that does.
    if (status === 204) removeHeader(headers, 'content-length')
    this.#lengthLeft = Number(valueIn(headers, 'content-length') ?? -1)
    // Node throws for a `Trailer` header on a response that is not chunked.
    const isUnchunked = status === 204 || status === 304 || request.method === 'HEAD' || this.#lengthLeft >= 0
    if ((isUnchunked || request.httpVersion === '1.0') && valueIn(headers, 'trailer') !== undefined)
      removeHeader(headers, 'trailer')
    writeHead(response, status, headers, reason)
    this.#encoder?.on('error', () => breakOff(response)).pipe(response)
    this.#isHeadHeld = true
    process.nextTick(Exchange.#flushHead, this)
  }

  /** Sends the headers on their own if no body arrived with them, as with server-sent events. */
  static #flushHead(exchange: Exchange): void {
    if (exchange.#isHeadHeld && !isGone(exchange.#routed.response)) exchange.#routed.response.flushHeaders()
  }

  /** A proxy forwards interim responses, except to HTTP/1.0 clients (RFC 9110, section 15.2). */
  #sendInterim(status: number, headers: readonly string[]): void {
    const { request, response } = this.#routed
    if (status === 100) return this.#continue()
    if (status !== 101 && request.httpVersion !== '1.0' && ++this.#interimCount <= INTERIM_MAX)
      response.writeInformation(status, http2Of(response) === null ? [...headers] : grouped(headers))
  }

  #editResponse(headers: string[]): void {
    const { found, origin, passage } = this.#routed
    const target = this.#target
    if (found.site.isSticky && target !== null && this.#stickyCookie !== markOf(target))
      headers.push('set-cookie', cookieOf(target, found.site.path ?? '/', origin.scheme))
    passage?.editResponse(headers)
  }

  onResponseData(controller: Controller, chunk: Buffer): void {
    this.#isHeadHeld = false
    if (chunk.length === this.#lengthLeft && chunk.length <= SMALL_BODY_MAX) {
      this.#smallBody = chunk
      return
    }
    this.#lengthLeft = -1
    const sink: NodeJS.WritableStream = this.#encoder ?? this.#routed.response
    if (sink.write(chunk)) return
    controller.pause()
    sink.once('drain', () => controller.resume())
  }

  onResponseEnd(controller: Controller): void {
    const { response } = this.#routed
    const trailers = controller.rawTrailers as readonly Buffer[] | null
    this.#leaveTarget()
    if (trailers !== null && trailers.length > 0) response.addTrailers(grouped(responseHeaders(trailers)))
    if (this.#encoder !== null) this.#encoder.end()
    else if (this.#smallBody === null) response.end()
    else if (http2Of(response) !== null) endWith(response, this.#smallBody)
    // Writes the responses of one event loop iteration together, as Node does for HTTP/2. Alternating between parsing
    // and writing costs more CPU time.
    else setImmediate(endWith, response, this.#smallBody)
  }

  onSwitch(rawHeaders: readonly string[], pod: Socket): void {
    const { request, response, found, upgrade } = this.#routed
    const { traffic, connections } = this.#parts
    const target = this.#target
    if (upgrade === null || target === null) throw new HttpError(502, INVALID)
    const headers = responseHeaders(rawHeaders)
    this.#editResponse(headers)
    headers.push('connection', 'Upgrade', 'upgrade', valueIn(rawHeaders, 'upgrade') ?? upgrade)
    writeHead(response, 101, headers)
    response.flushHeaders()
    this.#controller = null
    pod.once('close', () => traffic.end(target.name))
    new Tunnel(target, request.socket, pod, connections)
    found.route.release(1)
  }

  onResponseError(_controller: Controller | undefined, error: Error): void {
    const { request, response } = this.#routed
    const [target, wasSent] = [this.#target, this.#controller !== null]
    this.#leaveTarget()
    // Node emits no `close` for an HTTP/2 response to HEAD before it is ended.
    if (isGone(response)) return void response.end()
    if (response.headersSent || target === null) return breakOff(response)
    const httpError = explainError(error)
    if (httpError !== null) return this.#reject(httpError.status, httpError.message)
    this.#picker.failed(target)
    if (wasSent) this.#brokenCount++
    const isRetryable = !wasSent || (IDEMPOTENT.has(request.method ?? '') && this.#brokenCount <= BROKEN_MAX)
    if (isRetryable && this.#body?.isRead !== true) return this.#awaitBackend()
    this.#reject(502, 'The application closed the connection without a response.')
  }

  #leaveTarget(): void {
    if (this.#target !== null) this.#parts.traffic.end(this.#target.name)
    this.#target = null
    this.#controller = null
    this.#isHeadHeld = false
  }

  #reject(status: number, text: string): void {
    const reply = textReply(status, text)
    this.#routed.passage?.editResponse(reply.headers)
    send(this.#routed.response, reply)
  }
}

const endWith = (response: WebResponse, body: Buffer): void => {
  try {
    // Given a string, Node sends the headers and the body in one system call, without a separate copy.
    if (!isGone(response)) response.end(body.toString('latin1'), 'latin1')
  } catch (thrown) {
    failRequest(response, thrown)
  }
}

const INVALID = 'The response of the application is not valid HTTP.'

/**
 * Maps an error to the response for the client. Returns null for a connection failure, which may be retried on another
 * pod.
 */
const explainError = (error: Error): HttpError | null => {
  if (error instanceof HttpError) return error
  const { code = '', name } = error as NodeJS.ErrnoException
  if (code === 'UND_ERR_HEADERS_OVERFLOW' || code === 'HPE_HEADER_OVERFLOW')
    return new HttpError(
      502,
      `The response headers of the application exceed ${RESPONSE_HEADER_BYTES_MAX / 1024} KiB.`,
    )
  if (code === 'UND_ERR_INVALID_ARG') return new HttpError(400, 'The request is not valid HTTP.')
  return name === 'HTTPParserError' || code.startsWith('HPE_') ? new HttpError(502, INVALID) : null
}
