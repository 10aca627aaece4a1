/** Answers requests to sites, on two ports of every node, and hands them to pods. Loaded with the first site. */
import { createServer, type IncomingMessage, type ServerOptions } from 'node:http'
import { createSecureServer } from 'node:http2'
import type { Socket } from 'node:net'
import { portOfSite } from '../../../scheduler/index.ts'
import type { Clock } from '../../clock.ts'
import { Connection, type ConnectionParts } from '../proxy/connection.ts'
import type { Firewall } from '../proxy/firewall.ts'
import { Route } from '../proxy/route.ts'
import { destinationsOf, policyOf } from '../proxy/service-routes.ts'
import type { NetworkView } from '../view.ts'
import type { Certificates } from './certificates.ts'
import { Exchange, refuse, type WebRequest, type WebResponse } from './exchange.ts'
import { forwardCall, GrpcSessions, isGrpc } from './grpc.ts'
import { type Origin, valueIn } from './headers.ts'
import { Room } from './room.ts'
import { hostOf, plainUrl, type SiteEntry, type SiteRoute, SiteTable } from './table.ts'
import { isSwitching, upgradeText } from './upgrade.ts'
import { Upstreams } from './upstreams.ts'

export type WebParts = Omit<ConnectionParts, 'connections'> & {
  readonly clock: Clock
  readonly certificates: () => Certificates
  readonly connections: Set<Connection>
  readonly connectionsMax: number
  readonly firewall: Firewall
  /** Of HTTPS, for those who came without it. */
  readonly securePort: number
}

export type Web = {
  update(view: NetworkView): void
  /** Takes a connection to one of the ports. */
  serve(socket: Socket, scheme: Scheme): void
  /** Takes a connection of a proxy on this machine, which tells in its headers who asks. */
  serveProxy(socket: Socket): void
  table(): SiteTable
  /** Requests that are under way have a moment to end. */
  stop(): Promise<void>
}

type Scheme = Origin['scheme']

const CHALLENGE = '/.well-known/acme-challenge/'
/** The reason is for the site's owner, who finds it in `tutti sites`. */
const DENIED = 'This site is closed, because the proxy cannot enforce its settings.'
/** How long requests that are under way may take when this node's program ends. */
const END_MS = 3_000
const END_CHECK_MS = 50

const LIMITS: ServerOptions = {
  maxHeaderSize: 32 * 1024,
  headersTimeout: 10_000,
  // Uploads have no fixed duration.
  requestTimeout: 0,
  keepAliveTimeout: 60_000,
  connectionsCheckingInterval: 5_000,
}
const STREAMS_MAX = 250

export const createWeb = (parts: WebParts): Web => {
  const { clock, certificates, usage, traffic, connections, connectionsMax, securePort } = parts
  const upstreams = new Upstreams()
  const sessions = new GrpcSessions()
  const exchangeParts = { clock, usage, traffic, upstreams }
  let routes: ReadonlyMap<string, Route> = new Map()
  let table = new SiteTable([])
  const room = new Room(connectionsMax)
  /** Of the proxy on this machine. Only its headers tell who asks: a visitor could write anything into them. */
  const ofProxy = new WeakSet<object>()

  const schemeOf = ({ socket, rawHeaders }: IncomingMessage, own: Scheme): Scheme =>
    ofProxy.has(socket) && valueIn(rawHeaders, 'x-forwarded-proto') === 'https' ? 'https' : own

  const findRoutes = (view: NetworkView): readonly SiteEntry[] => {
    const services = new Map(view.services.map(service => [service.name, service]))
    const addresses = new Map([view.self, ...view.others].map(({ id, address }) => [id, address]))
    const current = new Map<string, Route>()
    const found = view.sites.map((site): SiteEntry => {
      const service = services.get(site.service)
      const port = portOfSite(service, site, node => addresses.get(node))
      if (service === undefined || port === null || site.problem !== undefined) return { site, route: null }
      const policy = { ...policyOf(view, service, port), ...parts.firewall.forSite(service, port) }
      const find = () => destinationsOf(view, service, port)
      const route = current.get(policy.name) ?? routes.get(policy.name) ?? new Route(traffic, policy, find)
      if (!current.has(policy.name)) route.update(policy, find)
      current.set(policy.name, route)
      return { site, route }
    })
    for (const [name, route] of routes) if (!current.has(name)) route.close()
    routes = current
    return found
  }

  const addressOf = ({ socket, rawHeaders }: WebRequest): string =>
    (ofProxy.has(socket) ? valueIn(rawHeaders, 'x-real-ip') : socket.remoteAddress) ?? ''

  const originOf = (request: WebRequest, scheme: Scheme, { site }: SiteRoute): Origin => ({
    address: addressOf(request).replace(/^::ffff:/, ''),
    host: hostIn(request) ?? '',
    scheme,
    prefix: site.stripsPath ? (site.path ?? null) : null,
  })

  const isRedirected = ({ site }: SiteRoute, host: string, scheme: Scheme): boolean =>
    scheme === 'http' && site.https === undefined && certificates().has(host)

  const answer = (request: WebRequest, response: WebResponse, own: Scheme): void => {
    const scheme = schemeOf(request, own)
    const visitor = room.find(request.socket)
    visitor.requests++
    response.on('close', () => {
      visitor.requests--
    })
    const host = hostOf(hostIn(request))
    const url = plainUrl(request.url ?? '/')
    request.url = url
    const [path = '/'] = url.split('?', 1)
    if (scheme === 'http' && path.startsWith(CHALLENGE)) {
      const token = path.slice(CHALLENGE.length)
      return void certificates()
        .answerTo(token)
        .then(
          text =>
            text === null ? refuse(response, 404, 'Nobody has asked for this.') : sendText(response, text),
          () => refuse(response, 503, 'This node cannot answer yet.'),
        )
    }
    const found = table.find(host, path)
    if (found === null) return refuse(response, 404, 'There is no site here.')
    if (found.route === null) return refuse(response, 403, DENIED)
    if (isRedirected(found, host, scheme)) {
      const port = securePort === 443 ? '' : `:${securePort}`
      response.writeHead(308, { location: `https://${host}${port}${url}`, 'content-length': 0 })
      return void response.end()
    }
    const origin = originOf(request, scheme, found)
    if (isGrpc(request))
      forwardCall([request, response], found, origin, { ...exchangeParts, sessions }).catch(() =>
        response.destroy(),
      )
    else new Exchange([request, response], found, origin, exchangeParts)
  }

  /** Null: the request is answered like one without `Upgrade`. A tunnel of another protocol, such as h2c, could carry denied requests. */
  const findTunnel = (request: IncomingMessage, own: Scheme): SiteRoute | null => {
    const host = hostOf(hostIn(request))
    const found = table.find(host, plainUrl(request.url ?? '/').split('?', 1)[0] ?? '/')
    if (found === null || found.route === null || isRedirected(found, host, schemeOf(request, own)))
      return null
    const isWebSocket = request.headers.upgrade?.toLowerCase() === 'websocket'
    return isWebSocket || !table.denials.isNear(found.site) ? found : null
  }

  /** Node's servers ask it before they hand a socket to `upgrade`. */
  const upgradeOptions = (own: Scheme) => ({
    shouldUpgradeCallback(request: IncomingMessage): boolean {
      try {
        return findTunnel(request, own) !== null
      } catch {
        return false
      }
    },
  })

  const upgrade = (request: IncomingMessage, socket: Socket, head: Buffer, own: Scheme): void => {
    const scheme = schemeOf(request, own)
    const found = findTunnel(request, own)
    if (found === null) return void socket.end('HTTP/1.1 404 Not Found\r\ncontent-length: 0\r\n\r\n')
    request.url = plainUrl(request.url ?? '/')
    socket.setTimeout(0)
    // From now on it may be silent for long.
    room.find(socket).requests++
    socket.pause()
    const text = upgradeText(request, originOf(request, scheme, found), found.site)
    // A pod that declines the upgrade would read further requests from the tunnel, which nobody has checked.
    const handshake = table.denials.isNear(found.site) ? { request: text, isAccepted: isSwitching } : null
    socket.unshift(handshake === null ? Buffer.concat([text, head]) : head)
    // Only plain sockets can be reset.
    if (own === 'https' || ofProxy.has(socket)) socket.resetAndDestroy = () => socket.destroy()
    new Connection(socket, found.route, { clock, usage, traffic, connections }, handshake)
  }

  const plain = createServer(LIMITS, (request, response) =>
    guarded(response, () => answer(request, response, 'http')),
  )
  Object.assign(plain, upgradeOptions('http'))
  plain.on('upgrade', (request, socket, head) =>
    guarded(socket, () => upgrade(request, socket as Socket, head, 'http')),
  )
  const secure = createSecureServer(
    {
      ...LIMITS,
      allowHTTP1: true,
      // Pods may say what they like, as over HTTP/1.
      strictSingleValueFields: false,
      minVersion: 'TLSv1.2',
      handshakeTimeout: 10_000,
      settings: { maxConcurrentStreams: STREAMS_MAX },
      SNICallback: (name, done) => {
        certificates()
          .contextFor(name.toLowerCase())
          .then(
            context =>
              context === null
                ? done(new Error('there is no certificate for this name'))
                : done(null, context),
            done,
          )
      },
    },
    (request, response) =>
      guarded(response as unknown as WebResponse, () =>
        answer(request as unknown as WebRequest, response as unknown as WebResponse, 'https'),
      ),
  )
  Object.assign(secure, upgradeOptions('https'))
  secure.on('upgrade', (request, socket, head) =>
    guarded(socket, () => upgrade(request, socket as Socket, head, 'https')),
  )
  secure.on('tlsClientError', (_error, socket) => socket.destroy())
  secure.on('session', session => session.setTimeout(LIMITS.keepAliveTimeout!, () => session.close()))
  // They get their connections from here, and only watch for slow clients once they believe that they listen.
  plain.emit('listening')
  secure.emit('listening')

  return {
    update(view) {
      table = new SiteTable(findRoutes(view))
      upstreams.keepOnly([...routes.values()].flatMap(route => route.targets))
    },
    table: () => table,
    serveProxy(socket) {
      ofProxy.add(socket)
      socket.on('error', () => undefined)
      plain.emit('connection', socket)
    },
    serve(socket, scheme) {
      socket.on('error', () => undefined)
      if (!room.enter(socket)) return void socket.destroy()
      ;(scheme === 'http' ? plain : secure).emit('connection', socket)
      socket.resume()
    },
    async stop() {
      const untilMs = clock.monotonicMs() + END_MS
      while (room.size > 0 && clock.monotonicMs() < untilMs) {
        room.close({ isAll: false })
        await new Promise<void>(resolve => void clock.after(END_CHECK_MS, resolve))
      }
      room.close({ isAll: true })
      plain.close(() => undefined)
      secure.close(() => undefined)
      upstreams.stop()
      sessions.stop()
    },
  }
}

/** What is wrong with one request concerns no other one. An exception that nobody catches would stop the node. */
const guarded = (answered: { destroy(): unknown }, act: () => void): void => {
  try {
    act()
  } catch {
    answered.destroy()
  }
}

const hostIn = ({ rawHeaders }: Pick<IncomingMessage, 'rawHeaders'>): string | undefined =>
  valueIn(rawHeaders, 'host') ?? valueIn(rawHeaders, ':authority')

const sendText = (response: WebResponse, text: string): void => {
  response.writeHead(200, {
    'content-type': 'application/octet-stream',
    'content-length': Buffer.byteLength(text),
  })
  response.end(text)
}
