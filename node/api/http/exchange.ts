/** Serves HTTP requests: authenticates the caller, dispatches the request, and sends the reply. */
import type { IncomingMessage } from 'node:http'
import { Failure, hasCode, messageOf } from '../../diagnostics/errors.ts'
import type { Log } from '../../diagnostics/log.ts'
import type { Caller } from '../../peers/caller.ts'
import type { Impersonate } from '../dialect.ts'
import { isStream, isTakeover, type Reply } from '../requests/reply.ts'
import type { Answer } from '../requests/route.ts'
import type { ClientConnection } from './client-connection.ts'
import { clientKeyOf, closeSoon, TAKEOVER_CLOSE_DELAY_MS } from './connections.ts'
import type { Dispatch } from './dispatch.ts'
import type { ErrorReplies } from './errors.ts'
import { buildRequest, type IncomingDeps, parseHead } from './incoming.ts'
import type { PublicHandler } from './public.ts'
import { firstOf } from './send.ts'
import { drainBody } from './unread-body.ts'

/** Streams that may be open at once on one node. Each needs a connection and work behind it. */
export const STREAMS_MAX = 128
/** Of one address, so that others can still open some. */
export const STREAMS_PER_IP_MAX = 96

/** What stands between a request and the routes. It differs between the unix socket and TCP. */
export type ListenerPolicy = {
  /** Throws E_FORBIDDEN for a foreign web page or an unknown host name. */
  check(request: IncomingMessage): void
  /** Null: only known callers get an answer. */
  readonly servePublic: PublicHandler
  /** Finds the caller by the socket and the headers. Throws E_AUTH. */
  authenticate(request: IncomingMessage): Caller | Promise<Caller>
}

export type ExchangeDeps = IncomingDeps & {
  readonly dispatch: Dispatch
  readonly impersonate: Impersonate
  readonly errorReply: ErrorReplies
  readonly log: Log
}

export type Exchanges = {
  /** Serves one request to its end; never throws. */
  serve(client: ClientConnection, policy: ListenerPolicy): Promise<void>
  /** Ends all streams. Other requests may finish. */
  abortStreams(): void
  /** Closes the connections of all requests that are still open. */
  destroyAll(): void
}

/** An open request. Its signal is created on first use, because few requests need one. */
class Open {
  isStream = false
  /** Null: the unix socket. */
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

export const createExchanges = (deps: ExchangeDeps): Exchanges => {
  const { dispatch, impersonate, errorReply, log } = deps
  const open = new Map<Open, ClientConnection>()

  const hasRoom = ({ from }: Open): boolean => {
    const streams = [...open.keys()].filter(exchange => exchange.isStream)
    if (streams.length >= STREAMS_MAX) return false
    return from === null || streams.filter(stream => stream.from === from).length < STREAMS_PER_IP_MAX
  }

  const answerTo = async (
    client: ClientConnection,
    policy: ListenerPolicy,
    exchange: Open,
  ): Promise<Answer> => {
    const { message, body } = client
    policy.check(message)
    const open = await policy.servePublic(message, body)
    if (open !== null) return open
    const caller = impersonate(await policy.authenticate(message), message)
    const answer = await dispatch(buildRequest(message, body, caller, exchange, deps))
    if (!isStream(answer)) return answer
    if (!hasRoom(exchange)) {
      exchange.abort()
      throw tooManyStreams()
    }
    exchange.isStream = true
    return answer
  }

  /** Errors before the dispatcher lack the headers about the cluster's state: the caller may be unknown. */
  const attempt = async (message: IncomingMessage, answer: () => Promise<Answer>): Promise<Answer> => {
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
      const exchange = new Open(clientKeyOf(message.socket))
      open.set(exchange, client)
      // The client has gone, so its work is aborted.
      response.once('close', () => response.writableFinished || exchange.abort())
      try {
        const answer = await attempt(message, () => answerTo(client, policy, exchange))
        if (isTakeover(answer)) {
          const connection = await client.takeOver(answer.status, answer.headers)
          // A client that leaves is an error of its connection, at any time. The end of the connection follows.
          connection.on('error', () => undefined).once('close', () => exchange.abort())
          if (connection.destroyed) exchange.abort()
          await answer.connect(connection)
          // It no longer counts as a stream, but `destroyAll` must still find it.
          exchange.isStream = false
          await closeSoon(connection, deps.clock, TAKEOVER_CLOSE_DELAY_MS)
        } else {
          // A reply in pieces may be made of the body.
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
    try: 'ask another node with --connect, or end some of them',
  })

/** No faster than the client reads. */
const writeReply = async (client: ClientConnection, { status, headers, body }: Reply): Promise<void> => {
  const { message, response } = client
  if (response.destroyed) return
  // A connection with an unread body cannot carry another request.
  const ending = client.isReusable() ? {} : { connection: 'close' }
  const [, idleSeconds] = /^timeout=(\d+)$/.exec(headers['keep-alive'] ?? '') ?? []
  // After Node has set its own time.
  if (idleSeconds !== undefined)
    response.once('finish', () => message.socket.setTimeout(Number(idleSeconds) * 1_000))
  if (typeof body === 'string' || body instanceof Uint8Array) {
    // With a length, head and body are sent together and without chunks.
    response.writeHead(status, { 'content-length': Buffer.byteLength(body), ...headers, ...ending })
    return void response.end(message.method === 'HEAD' ? undefined : body)
  }
  response.writeHead(status, { ...headers, ...ending })
  if (message.method === 'HEAD') return void response.end()
  response.flushHeaders()
  for await (const piece of body) {
    if (response.destroyed) return
    if (piece.length > 0 && !response.write(piece)) await firstOf(response, 'drain', 'close')
  }
  response.end()
}
