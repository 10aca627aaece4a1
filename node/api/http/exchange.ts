/** Serves HTTP requests: authenticates the caller, dispatches the request, and sends the reply. */
import type { IncomingMessage } from 'node:http'
import { Failure, hasCode, messageOf } from '../../diagnostics/errors.ts'
import type { Log } from '../../diagnostics/log.ts'
import type { Caller } from '../../peers/caller.ts'
import type { Impersonate } from '../dialect.ts'
import { isStream, isTakeover, type Reply } from '../requests/reply.ts'
import type { RouteResult } from '../requests/route.ts'
import type { ClientConnection } from './client-connection.ts'
import { clientKeyOf, closeSoon, TAKEOVER_CLOSE_DELAY_MS } from './connections.ts'
import type { Dispatch } from './dispatch.ts'
import type { ErrorReplies } from './errors.ts'
import { buildRequest, type IncomingDeps, parseHead } from './incoming.ts'
import type { PublicHandler } from './public.ts'
import { firstOf } from './send.ts'
import { drainBody } from './unread-body.ts'

/** The maximum number of concurrent streaming responses on one node. Each holds a connection and ongoing work. */
export const STREAMS_MAX = 128
/** The limit per client IP address. It is lower than the total, so that other clients can still open streams. */
export const STREAMS_PER_IP_MAX = 96

/** The checks that a request passes before it is routed. They differ between the unix socket and TCP. */
export type ListenerPolicy = {
  /** Throws E_FORBIDDEN for a cross-origin request or an unknown hostname. */
  check(request: IncomingMessage): void
  /** Serves requests that need no credentials. Returns null if the request requires authentication. */
  readonly servePublic: PublicHandler
  /** Identifies the caller from the socket and the headers. Throws E_AUTH. */
  authenticate(request: IncomingMessage): Caller | Promise<Caller>
}

export type ExchangeDeps = IncomingDeps & {
  readonly dispatch: Dispatch
  readonly impersonate: Impersonate
  readonly errorReply: ErrorReplies
  readonly log: Log
}

export type Exchanges = {
  /** Serves one request to completion. Never throws. */
  serve(client: ClientConnection, policy: ListenerPolicy): Promise<void>
  /** Aborts all streaming responses. Other requests may finish. */
  abortStreams(): void
  /** Closes the connections of all requests that are still open. */
  destroyAll(): void
}

/** A request in flight. Its abort signal is created lazily, because few requests need one. */
class InFlight {
  isStream = false
  /** The client's key for per-IP limits. Null for the unix socket. */
  readonly from: string | null
  #controller: AbortController | null = null
  #isAborted = false

  constructor(from: string | null) {
    this.from = from
  }

  get signal(): AbortSignal {
    this.#controller ??= new AbortController()
    if (this.#isAborted) this.#controller.abort()
    return this.#controller.signal
  }

  abort(): void {
    this.#isAborted = true
    this.#controller?.abort()
  }
}

/**
 * Returns a function that waits until all requests of this event loop iteration have been read. They then pass each
 * asynchronous step together, while its code is in the CPU's caches.
 */
const createGathering = (): (() => Promise<void>) => {
  let gathered: Promise<void> | null = null
  return () =>
    (gathered ??= new Promise(resolve =>
      setImmediate(() => {
        gathered = null
        resolve()
      }),
    ))
}

export const createExchanges = (deps: ExchangeDeps): Exchanges => {
  const { dispatch, impersonate, errorReply, log } = deps
  const open = new Map<InFlight, ClientConnection>()

  const gather = createGathering()

  const canOpenStream = ({ from }: InFlight): boolean => {
    const streams = [...open.keys()].filter(exchange => exchange.isStream)
    if (streams.length >= STREAMS_MAX) return false
    return from === null || streams.filter(stream => stream.from === from).length < STREAMS_PER_IP_MAX
  }

  const handle = async (
    client: ClientConnection,
    policy: ListenerPolicy,
    exchange: InFlight,
  ): Promise<RouteResult> => {
    const { message, body } = client
    policy.check(message)
    const publicReply = await policy.servePublic(message, body)
    if (publicReply !== null) return publicReply
    const caller = impersonate(await policy.authenticate(message), message)
    const answer = await dispatch(buildRequest(message, body, caller, exchange, deps))
    if (!isStream(answer)) return answer
    if (!canOpenStream(exchange)) {
      exchange.abort()
      throw tooManyStreams()
    }
    exchange.isStream = true
    return answer
  }

  /**
   * Converts errors raised before dispatch into replies. These omit the cluster status headers, because the caller may
   * be unauthenticated.
   */
  const attempt = async (
    message: IncomingMessage,
    answer: () => Promise<RouteResult>,
  ): Promise<RouteResult> => {
    try {
      return await answer()
    } catch (thrown) {
      const isUnknown = hasCode(thrown, 'E_AUTH')
      const headers = isUnknown ? { 'www-authenticate': 'Bearer realm="tutti"' } : {}
      return errorReply(thrown, parseHead(message), { headers })
    }
  }

  return {
    async serve(client, policy) {
      const { message, response } = client
      const exchange = new InFlight(clientKeyOf(message.socket))
      open.set(exchange, client)
      // Aborts the request's work if the client disconnects before the response is complete.
      response.once('close', () => response.writableFinished || exchange.abort())
      try {
        await gather()
        const answer = await attempt(message, () => handle(client, policy, exchange))
        if (isTakeover(answer)) {
          const connection = await client.takeOver(answer.status, answer.headers)
          // A client may disconnect at any time, which emits an error. The error is ignored, because `close` follows.
          connection.on('error', () => undefined).once('close', () => exchange.abort())
          if (connection.destroyed) exchange.abort()
          await answer.connect(connection)
          // The exchange no longer counts against the stream limit, but stays in `open` for `destroyAll`.
          exchange.isStream = false
          await closeSoon(connection, deps.clock, TAKEOVER_CLOSE_DELAY_MS)
        } else {
          // A streaming reply may still read the request body, so that body is not drained.
          if (!isStream(answer)) await drainBody(client, deps.clock)
          await writeReply(client, answer)
        }
        if (message.method === 'HEAD') exchange.abort()
      } catch (thrown) {
        log.debug('response aborted', { url: message.url, error: messageOf(thrown) })
        message.socket.destroy()
      } finally {
        open.delete(exchange)
      }
    },
    abortStreams() {
      for (const exchange of open.keys()) if (exchange.isStream) exchange.abort()
    },
    destroyAll() {
      for (const { message } of open.values()) message.socket.destroy()
    },
  }
}

const tooManyStreams = (): Failure =>
  new Failure('E_BUSY', {
    message: 'this node has too many open streams',
    why: `at most ${STREAMS_MAX} streams may be open at once, ${STREAMS_PER_IP_MAX} of them from one address`,
    try: 'use another node with --connect, or close some streams',
  })

/** Writes the reply with backpressure. */
const writeReply = async (client: ClientConnection, { status, headers, body }: Reply): Promise<void> => {
  const { message, response } = client
  if (response.destroyed) return
  // A connection with an unread body cannot carry another request.
  const closing = client.isReusable() ? {} : { connection: 'close' }
  const [, idleSeconds] = /^timeout=(\d+)$/.exec(headers['keep-alive'] ?? '') ?? []
  // Overrides the keep-alive timeout, after Node has set its default on `finish`.
  if (idleSeconds !== undefined)
    response.once('finish', () => message.socket.setTimeout(Number(idleSeconds) * 1_000))
  if (typeof body === 'string' || body instanceof Uint8Array) {
    // With a content-length, the head and body are sent together and without chunked encoding.
    response.writeHead(status, { 'content-length': Buffer.byteLength(body), ...headers, ...closing })
    return void response.end(message.method === 'HEAD' ? undefined : body)
  }
  response.writeHead(status, { ...headers, ...closing })
  if (message.method === 'HEAD') return void response.end()
  response.flushHeaders()
  for await (const chunk of body) {
    if (response.destroyed) return
    if (chunk.length > 0 && !response.write(chunk)) await firstOf(response, 'drain', 'close')
  }
  response.end()
}
