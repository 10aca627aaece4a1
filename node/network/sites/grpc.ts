/** Calls of gRPC, which need HTTP/2 all the way to the pod: the outcome of a call stands behind its answer. */
import {
  type ClientHttp2Session,
  type ClientSessionOptions,
  connect,
  type IncomingHttpHeaders,
  type ServerOptions,
} from 'node:http2'
import { textOf } from '../../transport/host-port.ts'
import type { Resolver, Target } from '../proxy/route.ts'
import { Choice } from './choice.ts'
import { type ExchangeParts, grouped, refuse, type WebRequest, type WebResponse } from './exchange.ts'
import { type Origin, requestHeaders } from './headers.ts'
import { pathFor, type SiteRoute } from './table.ts'
import { sharingKeyOf } from './upstreams.ts'

export const isGrpc = ({ httpVersionMajor, headers }: WebRequest): boolean =>
  httpVersionMajor === 2 && headers['content-type']?.startsWith('application/grpc') === true

/** Headers that clients say twice, which Node refuses to send otherwise. Its types lack the option. */
const AS_THEY_ARE: ClientSessionOptions & Pick<ServerOptions, 'strictSingleValueFields'> = {
  strictSingleValueFields: false,
}

/** One connection to each pod carries all of its calls. */
export class GrpcSessions {
  readonly #sessions = new Map<string, ClientHttp2Session>()

  /** Rejects when the pod does not answer. */
  async of(
    { address, port }: Pick<Target, 'address' | 'port'>,
    resolver?: Resolver,
  ): Promise<ClientHttp2Session> {
    const place = textOf({ host: address, port })
    const key = sharingKeyOf(place, resolver)
    const known = this.#sessions.get(key)
    if (known !== undefined && !known.closed && !known.destroyed) return known
    const session = connect(`http://${place}`, {
      ...AS_THEY_ARE,
      ...(resolver && { lookup: resolver.lookup }),
    })
    await new Promise<void>((resolve, reject) => {
      session.once('connect', () => resolve())
      session.once('error', reject)
    })
    session.on('error', () => undefined)
    session.unref()
    this.#sessions.set(key, session)
    session.once('close', () => {
      if (this.#sessions.get(key) === session) this.#sessions.delete(key)
    })
    return session
  }

  stop(): void {
    for (const session of this.#sessions.values()) session.destroy()
  }
}

export const forwardCall = async (
  [request, response]: readonly [WebRequest, WebResponse],
  { site, route }: SiteRoute,
  origin: Origin,
  { sessions, ...parts }: ExchangeParts & { readonly sessions: GrpcSessions },
): Promise<void> => {
  const { traffic, usage } = parts
  const asked = {
    client: { remoteAddress: origin.address },
    mark: null,
    isWaiting: () => !response.destroyed,
  }
  const choice = new Choice(route, asked, parts)
  usage.begin(route.policy.sleeper)
  response.on('close', () => usage.end(route.policy.sleeper))
  for (;;) {
    const target = await choice.next()
    if (target === null) return refuse(response, 503, 'No pod answers at the moment.')
    let session: ClientHttp2Session
    try {
      session = await sessions.of(target, route.policy.resolver)
    } catch {
      choice.failed(target)
      continue
    }
    traffic.begin(target.name)
    const call = session.request({
      ...grouped(requestHeaders(request.rawHeaders, origin).slice(2)),
      ':method': request.method ?? 'POST',
      ':path': pathFor(site, request.url ?? '/'),
      ':scheme': 'http',
      ':authority': origin.host,
      te: 'trailers',
    })
    call.on('response', headers => response.writeHead(headers[':status'] ?? 502, plain(headers)))
    call.on('trailers', trailers => response.addTrailers(plain(trailers) as Record<string, string>))
    call.on('error', () => response.destroy())
    call.on('close', () => traffic.end(target.name))
    response.on('close', () => call.close())
    request.pipe(call).pipe(response)
    return
  }
}

const plain = (headers: IncomingHttpHeaders): IncomingHttpHeaders =>
  Object.fromEntries(Object.entries(headers).filter(([name]) => !name.startsWith(':')))
