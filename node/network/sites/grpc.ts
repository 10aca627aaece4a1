/** Proxies gRPC calls. They need HTTP/2 all the way to the pod, because a call's status is sent in trailers. */
import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  type ClientSessionOptions,
  connect,
  constants,
  type ServerOptions,
} from 'node:http2'
import { formatHostPort } from '../../transport/host-port.ts'
import type { Resolver, Target } from '../proxy/balancer.ts'
import { BackendPicker } from './backend-picker.ts'
import type { ExchangeParts, Routed } from './exchange.ts'
import { flatten, grouped, requestHeaders } from './headers.ts'
import { failRequest, http2Of, isGone, refuse, type WebRequest } from './responses.ts'
import { pathFor } from './table.ts'
import { DIAL_MS, sharingKeyOf } from './upstreams.ts'

/**
 * Excludes gRPC-Web (`application/grpc-web`), which works over any HTTP version and is proxied as an ordinary request.
 */
const GRPC_TYPE = /^application\/grpc(?:[+; ]|$)/i

export const isGrpc = (request: WebRequest): boolean =>
  request.httpVersionMajor === 2 && GRPC_TYPE.test(request.headers['content-type'] ?? '')

/**
 * Allows repeated headers, which Node would otherwise refuse to send. Node's type declarations lack this client option.
 */
const REPEATED_HEADERS: ClientSessionOptions & Pick<ServerOptions, 'strictSingleValueFields'> = {
  strictSingleValueFields: false,
}

/** After this idle time, a session accepts no new calls, and closes when its last call ends. */
const IDLE_MS = 60_000

type Dialed = { readonly session: ClientHttp2Session; readonly connected: Promise<void> }

/** Pools one HTTP/2 connection per pod, which multiplexes all calls to that pod. */
export class GrpcSessions {
  readonly #sessions = new Map<string, Dialed>()

  /** Returns the session for a backend. Connecting is single-flight by address. Rejects if the connection fails. */
  async of(
    { address, port }: Pick<Target, 'address' | 'port'>,
    resolver?: Resolver,
  ): Promise<ClientHttp2Session> {
    const authority = formatHostPort({ host: address, port })
    const key = sharingKeyOf(authority, resolver)
    const known = this.#sessions.get(key)
    const isUsable = known !== undefined && !known.session.closed && !known.session.destroyed
    const { session, connected } = isUsable ? known : this.#dial(authority, key, resolver)
    await connected
    return session
  }

  #dial(authority: string, key: string, resolver: Resolver | undefined): Dialed {
    const session = connect(`http://${authority}`, {
      ...REPEATED_HEADERS,
      ...(resolver && { lookup: resolver.lookup }),
    })
    session.setTimeout(DIAL_MS)
    session.on('timeout', () => (session.connecting ? session.destroy() : session.close()))
    const connected = new Promise<void>((resolve, reject) => {
      session.once('connect', () => {
        session.setTimeout(IDLE_MS)
        session.unref()
        resolve()
      })
      session.on('error', reject)
      session.once('close', () => {
        if (this.#sessions.get(key)?.session === session) this.#sessions.delete(key)
        reject(new Error('the connection has closed'))
      })
    })
    this.#sessions.set(key, { session, connected })
    return { session, connected }
  }

  stop(): void {
    for (const { session } of this.#sessions.values()) session.destroy()
  }
}

export const forwardCall = async (
  routed: Routed,
  { sessions, ...parts }: ExchangeParts & { readonly sessions: GrpcSessions },
): Promise<void> => {
  const { request, response, found, origin, passage } = routed
  const { traffic, usage } = parts
  const { sleeper, resolver } = found.route.policy
  const pick = { client: { remoteAddress: origin.address }, mark: null, isWaiting: () => !isGone(response) }
  const picker = new BackendPicker(found.route, pick, parts)
  // Aborting resets the pod's stream with CANCEL. Closing would first end the stream normally, as if the client had
  // sent everything.
  const cancel = new AbortController()
  usage.begin(sleeper)
  response.on('close', () => {
    usage.end(sleeper)
    cancel.abort()
  })
  for (;;) {
    const target = await picker.next()
    if (target === null) return refuse(response, 503, 'No pod is available.')
    const session = await sessions.of(target, resolver).catch(() => null)
    if (isGone(response)) return
    if (session === null) {
      picker.failed(target)
      continue
    }
    const { host, ...headers } = grouped(passage?.headers ?? requestHeaders(request.rawHeaders, origin))
    const call = session.request(
      {
        ...headers,
        ':method': request.method ?? 'POST',
        ':path': passage?.url ?? pathFor(found.site, request.url ?? '/'),
        ':scheme': 'http',
        ':authority': `${host}`,
        te: 'trailers',
      },
      { signal: cancel.signal, endStream: false },
    )
    traffic.begin(target.name)
    call.on('close', () => traffic.end(target.name))
    relayRequest(routed, call, cancel)
    relayResponse(routed, call)
    return
  }
}

const relayRequest = (routed: Routed, call: ClientHttp2Stream, cancel: AbortController): void => {
  const { stream } = http2Of(routed.response)!
  let bytesLeft = routed.passage?.bodyBytesMax ?? Number.POSITIVE_INFINITY
  stream.on('data', (chunk: Buffer) => {
    bytesLeft -= chunk.length
    if (bytesLeft < 0) {
      // Clients report this code as RESOURCE_EXHAUSTED.
      stream.close(constants.NGHTTP2_ENHANCE_YOUR_CALM)
      cancel.abort()
    } else if (call.writable && !call.write(chunk)) stream.pause()
  })
  // Node also emits `end` for a stream that the client has reset.
  stream.on('end', () => stream.aborted || !call.writable || call.end())
  // A stream without any message may have ended before the listeners were attached.
  if (stream.readableEnded) call.end()
  call.on('drain', () => stream.resume())
  call.on('close', () => stream.resume())
}

const relayResponse = ({ response, passage }: Routed, call: ClientHttp2Stream): void => {
  const { stream } = http2Of(response)!
  let isComplete = false
  /** Wraps an event listener's work, because an uncaught exception would crash the daemon. */
  const guard = (act: () => void): void => {
    try {
      if (!stream.closed && !stream.destroyed) act()
    } catch (thrown) {
      failRequest(response, thrown)
    }
  }
  call.on('response', (head, flags) =>
    guard(() => {
      const headers = flatten(head)
      passage?.editResponse(headers)
      // A call that fails at once has its status in one HEADERS frame that ends the stream ("Trailers-Only").
      isComplete = (flags & constants.NGHTTP2_FLAG_END_STREAM) !== 0
      stream.respond(
        { ...grouped(headers), ':status': head[':status'] },
        {
          endStream: isComplete,
          waitForTrailers: !isComplete,
        },
      )
    }),
  )
  call.on('trailers', trailers =>
    guard(() => {
      response.addTrailers(grouped(flatten(trailers)))
      isComplete = true
    }),
  )
  call.on('data', chunk => guard(() => void (stream.write(chunk) || call.pause())))
  stream.on('drain', () => call.resume())
  call.on('end', () => {
    isComplete ||= stream.headersSent && !call.rstCode
    if (isComplete) guard(() => void (stream.writableEnded || stream.end()))
  })
  // Errors reach the client as a reset code, in the `close` listener below.
  call.on('error', () => undefined)
  call.on('close', () =>
    guard(() => {
      if (stream.writableEnded) return
      if (!stream.headersSent)
        return refuse(response, 502, 'The application ended the call without a response.')
      // A broken connection has the code CANCEL, which clients would report as their own cancellation.
      const isOwnCode = call.rstCode !== 0 && call.rstCode !== constants.NGHTTP2_CANCEL
      stream.close(isOwnCode ? call.rstCode : constants.NGHTTP2_INTERNAL_ERROR)
    }),
  )
}
