/** One request to a site: finds a pod that answers it, and carries what both sides say. */
import type { Socket } from 'node:net'
import type { Transform } from 'node:stream'
import type { Dispatcher } from 'undici'
import type { Relay } from '../proxy/connection.ts'
import type { Target } from '../proxy/route.ts'
import type { Traffic } from '../proxy/traffic.ts'
import { hasBody, RequestBody } from './body.ts'
import { Choice, type ChoiceParts, cookieOf, markIn, markOf } from './choice.ts'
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
  http2Of,
  isGone,
  Refusal,
  send,
  textReply,
  type WebRequest,
  type WebResponse,
  writeHead,
} from './refusal.ts'
import { pathFor, type SiteRoute } from './table.ts'
import { Tunnel } from './upgrade.ts'
import { RESPONSE_HEADER_BYTES_MAX, type Upstreams } from './upstreams.ts'

export type ExchangeParts = ChoiceParts & {
  readonly traffic: Traffic
  readonly upstreams: Upstreams
  readonly connections: Set<Relay>
}

/** A request that has found its site. */
export type Routed = {
  readonly request: WebRequest
  readonly response: WebResponse
  readonly found: SiteRoute
  readonly origin: Origin
  /** Null: no rule applies. */
  readonly passage: Passage | null
  /** The protocols that the pod may switch to. Null: none. */
  readonly upgrade: string | null
}

/** Repeating them changes nothing (RFC 9110, section 9.2.2). */
const REPEATABLE: ReadonlySet<string> = new Set(['GET', 'HEAD', 'OPTIONS', 'PUT', 'DELETE', 'TRACE'])
/** Of pods that took the request and closed their connection without an answer. */
const BROKEN_MAX = 2
/** Of an answer that is sent at once. */
const WHOLE_BYTES_MAX = 16 * 1024
/** Some servers ignore `Expect`, and some clients wait for ever. Go and curl wait as long. */
const CONTINUE_MS = 1_000
/** Interim responses have no flow control. */
const INTERIM_MAX = 100

export class Exchange implements Handler {
  readonly #routed: Routed
  readonly #parts: ExchangeParts
  readonly #choice: Choice
  readonly #mark: string | null
  readonly #body: RequestBody | null
  #brokenCount = 0
  #interimCount = 0
  /** The pod that is asked now. */
  #target: Target | null = null
  /** Null: no pod is connected. */
  #controller: Controller | null = null
  /** Null: the client waits for no 100 (Continue). */
  #cancelContinue: (() => void) | null = null
  #encoder: Transform | null = null
  /** Node holds the head back until the first part of the body. */
  #isHeadHeld = false
  /** Of the body, before its first part. Negative: unknown, or begun. */
  #lengthLeft = -1
  /** A short answer in one part. */
  #whole: Buffer | null = null

  constructor(routed: Routed, parts: ExchangeParts) {
    const { request, response, found, origin, passage } = routed
    this.#routed = routed
    this.#parts = parts
    this.#mark = found.site.isSticky ? markIn(request.headers.cookie) : null
    this.#body = hasBody(request)
      ? new RequestBody(request, passage?.bodyBytesMax ?? Number.POSITIVE_INFINITY, () => breakOff(response))
      : null
    this.#choice = new Choice(
      found.route,
      { client: { remoteAddress: origin.address }, mark: this.#mark, isWaiting: () => !isGone(response) },
      parts,
    )
    const { sleeper } = found.route.policy
    parts.usage.begin(sleeper)
    response.on('close', () => {
      parts.usage.end(sleeper)
      this.#controller?.abort(new Error('the client has gone'))
      this.#cancelContinue?.()
      this.#encoder?.destroy()
      this.#body?.discard()
      if (found.route.waiting.size > 0) found.route.release(1)
    })
    const target = this.#choice.now()
    if (target === null) this.#later()
    else this.#ask(target)
  }

  #later(): void {
    const { found, response } = this.#routed
    this.#choice
      .next()
      .then(target =>
        target === null
          ? this.#refuse(
              503,
              `No pod of ${found.route.policy.name.replace(/:.*/, '')} answers at the moment.`,
            )
          : this.#ask(target),
      )
      .catch(thrown => failRequest(response, thrown))
  }

  #ask(target: Target): void {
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
    // A repeated request gets a new connection, because the pod may have closed all idle ones.
    if (upgrade === null && !isExpecting && !hasTrailers && this.#brokenCount === 0)
      return void this.#parts.upstreams
        .of(target, resolver)
        .dispatch({ method, path, headers, body }, this as Dispatcher.DispatchHandler)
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
    if (isGone(this.#routed.response)) controller.abort(new Error('the client has gone'))
  }

  onResponseStart(controller: Controller, status: number, _headers: unknown, reason?: string): void {
    const { request, response, passage } = this.#routed
    const headers = responseHeaders(controller.rawHeaders as readonly Buffer[])
    if (status < 200) return this.#inform(status, headers)
    if (status > 599) return controller.abort(new Refusal(502, INVALID))
    this.#editResponse(headers)
    this.#encoder = passage?.createEncoder(status, headers) ?? null
    // RFC 9110, section 8.6. HTTP/2 clients reject such a response.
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

  /** The body did not arrive with the head, as in an event stream. */
  static #flushHead(exchange: Exchange): void {
    if (exchange.#isHeadHeld && !isGone(exchange.#routed.response)) exchange.#routed.response.flushHeaders()
  }

  /** A proxy forwards interim responses, except to HTTP/1.0 clients (RFC 9110, section 15.2). */
  #inform(status: number, headers: readonly string[]): void {
    const { request, response } = this.#routed
    if (status === 100) return this.#continue()
    if (status !== 101 && request.httpVersion !== '1.0' && ++this.#interimCount <= INTERIM_MAX)
      response.writeInformation(status, http2Of(response) === null ? [...headers] : grouped(headers))
  }

  #editResponse(headers: string[]): void {
    const { found, origin, passage } = this.#routed
    const target = this.#target
    if (found.site.isSticky && target !== null && this.#mark !== markOf(target))
      headers.push('set-cookie', cookieOf(target, found.site.path ?? '/', origin.scheme))
    passage?.editResponse(headers)
  }

  onResponseData(controller: Controller, chunk: Buffer): void {
    this.#isHeadHeld = false
    if (chunk.length === this.#lengthLeft && chunk.length <= WHOLE_BYTES_MAX) {
      this.#whole = chunk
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
    else if (this.#whole === null) response.end()
    // With a text, the head and the body leave in one system call without a copy of their own.
    else response.end(this.#whole.toString('latin1'), 'latin1')
  }

  onSwitch(rawHeaders: readonly string[], pod: Socket): void {
    const { request, response, found, upgrade } = this.#routed
    const { traffic, connections } = this.#parts
    const target = this.#target
    if (upgrade === null || target === null) throw new Refusal(502, INVALID)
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
    const [target, wasTaken] = [this.#target, this.#controller !== null]
    this.#leaveTarget()
    // Node emits no `close` for an HTTP/2 response to HEAD before it is ended.
    if (isGone(response)) return void response.end()
    if (response.headersSent || target === null) return breakOff(response)
    const refusal = explainError(error)
    if (refusal !== null) return this.#refuse(refusal.status, refusal.message)
    this.#choice.failed(target)
    if (wasTaken) this.#brokenCount++
    const isHarmless = !wasTaken || (REPEATABLE.has(request.method ?? '') && this.#brokenCount <= BROKEN_MAX)
    if (isHarmless && this.#body?.isRead !== true) return this.#later()
    this.#refuse(502, 'The application closed the connection without an answer.')
  }

  #leaveTarget(): void {
    if (this.#target !== null) this.#parts.traffic.end(this.#target.name)
    this.#target = null
    this.#controller = null
    this.#isHeadHeld = false
  }

  #refuse(status: number, text: string): void {
    const reply = textReply(status, text)
    this.#routed.passage?.editResponse(reply.headers)
    send(this.#routed.response, reply)
  }
}

const INVALID = 'The response of the application is not valid HTTP.'

/** Null: the connection has failed, and another pod may do better. */
const explainError = (error: Error): Refusal | null => {
  if (error instanceof Refusal) return error
  const { code = '', name } = error as NodeJS.ErrnoException
  if (code === 'UND_ERR_HEADERS_OVERFLOW' || code === 'HPE_HEADER_OVERFLOW')
    return new Refusal(
      502,
      `The response headers of the application exceed ${RESPONSE_HEADER_BYTES_MAX / 1024} KiB.`,
    )
  if (code === 'UND_ERR_INVALID_ARG') return new Refusal(400, 'The request is not valid HTTP.')
  return name === 'HTTPParserError' || code.startsWith('HPE_') ? new Refusal(502, INVALID) : null
}
