/**
 * The built-in HTTP reverse proxy, loaded lazily with the first site. A request passes through these stages:
 * validation, the cluster's own ACME challenges, the routing table, the redirect to HTTPS, the site's rules, and the
 * exchange with a pod. For speed, a request to a site without rules allocates no promise.
 */
import type { Socket } from 'node:net'
import type { SiteView } from '../../../scheduler/index.ts'
import { messageOf } from '../../diagnostics/errors.ts'
import type { Log } from '../../diagnostics/log.ts'
import type { ConnectionParts } from '../proxy/connection.ts'
import type { Firewall } from '../proxy/firewall.ts'
import type { NetworkView } from '../view.ts'
import type { Certificates } from './certificates.ts'
import { ConnectionLimiter } from './connection-limiter.ts'
import { Exchange, type Routed } from './exchange.ts'
import { forwardCall, GrpcSessions, isGrpc } from './grpc.ts'
import { findAuthority, listIn, type Origin, PEER_HEADER, SCHEME_HEADER, valueIn } from './headers.ts'
import type { SiteRequestCounts } from './request-counts.ts'
import {
  failRequest,
  isGone,
  redirectReply,
  refuse,
  send,
  type WebRequest,
  type WebResponse,
} from './responses.ts'
import { SiteRoutes } from './routes.ts'
import type { Rules } from './rules/rules.ts'
import type { SiteSecrets } from './secrets.ts'
import { createServers, type Listener } from './servers.ts'
import { hostOf, pathOf, plainUrl, type SiteRoute, SiteTable } from './table.ts'
import { upgradeOf } from './upgrade.ts'
import { Upstreams } from './upstreams.ts'

export type WebParts = ConnectionParts & {
  readonly log: Log
  readonly certificates: () => Certificates
  readonly secrets: SiteSecrets
  /** The default for sites that specify no trusted proxies. */
  readonly trustedProxies: readonly string[]
  readonly connectionsMax: number
  readonly firewall: Firewall
  readonly requests: SiteRequestCounts
  /** The HTTPS port, to which plain HTTP requests are redirected. */
  readonly securePort: number
  /** Called when the result of `table` has changed without a new view. */
  onTable(): void
}

export type Web = {
  update(view: NetworkView): void
  serve(socket: Socket, listener: Listener): void
  table(): SiteTable
  /** Shuts down, with a short grace period for requests in flight. */
  stop(): Promise<void>
}

const CHALLENGE = '/.well-known/acme-challenge/'
/** Deliberately omits the reason, which only the site's owner sees, in `tutti sites`. */
const DENIED = 'This site is unavailable, because the proxy cannot enforce its settings.'
const NO_SITE = 'There is no site here.'
/** The grace period for requests in flight when the daemon shuts down. */
const GRACE_MS = 3_000
const IDLE_CHECK_MS = 50

const needsRules = ({ rules, pathPattern, trustedProxies }: SiteView): boolean =>
  rules !== undefined || pathPattern !== undefined || trustedProxies !== undefined

const denyRules = (site: SiteView): SiteView =>
  needsRules(site) ? { problem: 'its rules are not loaded', ...site } : site

export const createWeb = (parts: WebParts): Web => {
  const { clock, certificates, usage, traffic, connections, connectionsMax, securePort } = parts
  const upstreams = new Upstreams()
  const sessions = new GrpcSessions()
  const exchangeParts = { clock, usage, traffic, upstreams, connections, sessions }
  const routes = new SiteRoutes(traffic, parts.firewall)
  const limiter = new ConnectionLimiter(connectionsMax)
  let table = new SiteTable([])
  let latest: NetworkView | null = null
  /** Null until a site needs the rules module, or if the module failed to load. */
  let rules: Rules | null = null
  /** Set while the rules module is loading. Requests wait for it. */
  let loading: Promise<void> | null = null

  const buildTable = (view: NetworkView): void => {
    const sites = rules?.update(view.sites) ?? view.sites.map(denyRules)
    table = new SiteTable(routes.update(view, sites), rules?.patternOf)
    const targets = routes.targets()
    upstreams.keepOnly(targets)
    rules?.keepOnly(targets)
  }

  const loadRules = async (): Promise<void> => {
    try {
      const { createRules } = await import('./rules/rules.ts')
      rules = createRules({ ...parts, findAuthRoute: (site, url) => routes.findAuthRoute(site, url) })
      if (latest !== null) buildTable(latest)
      parts.onTable()
    } catch (thrown) {
      parts.log.error('sites with rules deny requests', { error: messageOf(thrown) })
    }
    loading = null
  }

  const handle = (request: WebRequest, response: WebResponse, listener: Listener): void => {
    const connection = limiter.find(request.socket)
    connection.requests++
    response.on('close', () => {
      connection.requests--
    })
    const { rawHeaders, url: target = '/' } = request
    const authority = findAuthority(rawHeaders, target)
    if (authority === null) return refuse(response, 400, 'The request must have exactly one valid host.')
    // `OPTIONS *` addresses the server, not a site (RFC 9110, section 9.3.7).
    if (target === '*')
      return send(response, { status: request.method === 'OPTIONS' ? 200 : 400, headers: [], body: '' })
    // With a further transfer coding, the pod would get an encoded body without the coding's name (RFC 9112, section
    // 6.1).
    if (valueIn(rawHeaders, 'transfer-encoding') && listIn(rawHeaders, 'transfer-encoding').length > 1)
      return refuse(response, 501, 'The only supported transfer coding is chunked.')
    request.url = plainUrl(target)
    if (loading === null && !request.url.startsWith(CHALLENGE)) route(request, response, listener, authority)
    else routeLater(request, response, listener, authority).catch(thrown => failRequest(response, thrown))
  }

  /**
   * The asynchronous path: serves the cluster's own ACME challenges, and waits for the rules module. Other ACME
   * challenges go to the pods, which may order certificates themselves.
   */
  const routeLater: (...args: Parameters<typeof route>) => Promise<void> = async (...args) => {
    const [request, response] = args
    const path = pathOf(request.url ?? '/')
    try {
      const body = path.startsWith(CHALLENGE)
        ? await certificates().answerTo(path.slice(CHALLENGE.length))
        : null
      if (body !== null)
        return send(response, { status: 200, headers: ['content-type', 'application/octet-stream'], body })
    } catch {
      return refuse(response, 503, 'This node is not ready yet.')
    }
    await loading
    if (isGone(response)) response.end()
    else route(...args)
  }

  const route = (request: WebRequest, response: WebResponse, listener: Listener, authority: string): void => {
    const { url = '/' } = request
    const host = hostOf(authority)
    const found = table.find(host, pathOf(url))
    if (found === null) return refuse(response, 404, NO_SITE)
    const { site } = found
    response.on('close', () => parts.requests.add(site, 1, response.statusCode >= 500 ? 1 : 0))
    if (found.route === null) return refuse(response, 403, DENIED)
    // Otherwise another namespace's wildcard site could obtain a certificate for this hostname.
    if (url.startsWith(CHALLENGE) && !table.holds(site, host)) return refuse(response, 404, NO_SITE)
    const peer = originOf(request, listener, authority, site)
    const origin = rules?.findClient(site, peer, request.rawHeaders) ?? peer
    if (origin.scheme === 'http' && site.https === undefined && certificates().has(host)) {
      // A proxy in front of this node has its own ports, so its clients are redirected to the default port.
      const port = securePort === 443 || origin.isRelayed ? '' : `:${securePort}`
      return send(response, redirectReply(308, `https://${host}${port}${url}`))
    }
    const routed = { request, response, found, origin, passage: null, upgrade: findUpgrade(request, found) }
    if (rules === null || !rules.concerns(site)) return forward(routed)
    rules
      .apply({ request, site, peer, origin })
      .then(verdict => {
        if ('status' in verdict) send(response, verdict)
        else if (isGone(response)) response.end()
        else forward({ ...routed, passage: verdict })
      })
      .catch(thrown => failRequest(response, thrown))
  }

  /**
   * Near a denied or protected site, only WebSocket upgrades are allowed. A tunnel with an unknown protocol could
   * smuggle requests to that site.
   */
  const findUpgrade = (request: WebRequest, { site }: SiteRoute): string | null => {
    const upgrade = upgradeOf(request)
    if (upgrade === null || upgrade.toLowerCase() === 'websocket') return upgrade
    return table.denials.isNear(site) || rules?.hasProtectedNeighbour(site) ? null : upgrade
  }

  const forward = (routed: Routed): void => {
    if (!isGrpc(routed.request)) new Exchange(routed, exchangeParts)
    else forwardCall(routed, exchangeParts).catch(thrown => failRequest(routed.response, thrown))
  }

  const servers = createServers(certificates, handle)

  return {
    update(view) {
      latest = view
      if (rules === null && (parts.trustedProxies.length > 0 || view.sites.some(needsRules)))
        loading ??= loadRules()
      buildTable(view)
    },
    table: () => table,
    serve(socket, listener) {
      socket.on('error', () => undefined)
      if (isHaproxy(listener)) return servers.accept(socket, listener)
      if (!limiter.enter(socket)) return void socket.destroy()
      servers.accept(socket, listener)
      socket.resume()
    },
    async stop() {
      const untilMs = clock.monotonicMs() + GRACE_MS
      while (limiter.size > 0 && clock.monotonicMs() < untilMs) {
        limiter.close({ isAll: false })
        await new Promise<void>(resolve => void clock.after(IDLE_CHECK_MS, resolve))
      }
      limiter.close({ isAll: true })
      servers.close()
      upstreams.stop()
      sessions.stop()
      rules?.stop()
    },
  }
}

const isHaproxy = (listener: Listener): boolean => listener === 'haproxy' || listener === 'haproxy-grpc'

/**
 * Describes the immediate peer. The peer and scheme headers are trusted only on connections from HAProxy, because a
 * client could forge them.
 */
const originOf = (request: WebRequest, listener: Listener, host: string, site: SiteView): Origin => {
  const isBehind = isHaproxy(listener)
  const address = isBehind ? valueIn(request.rawHeaders, PEER_HEADER) : request.socket.remoteAddress
  const scheme = isBehind ? valueIn(request.rawHeaders, SCHEME_HEADER) : listener
  return {
    address: (address ?? '').replace(/^::ffff:/, ''),
    host,
    scheme: scheme === 'https' ? 'https' : 'http',
    prefix: site.stripsPath ? (site.path ?? null) : null,
  }
}
