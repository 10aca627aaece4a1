/**
 * The reverse proxy for sites, loaded with the first one. A request passes these steps: validation, the cluster's own ACME challenges, the
 * routing table, the redirect to HTTPS, the rules of its site, and an exchange with a pod. A site without rules is answered without a promise.
 */
import type { Socket } from 'node:net'
import type { SiteView } from '../../../scheduler/index.ts'
import { messageOf } from '../../diagnostics/errors.ts'
import type { Log } from '../../diagnostics/log.ts'
import type { ConnectionParts } from '../proxy/connection.ts'
import type { Firewall } from '../proxy/firewall.ts'
import type { NetworkView } from '../view.ts'
import type { Certificates } from './certificates.ts'
import { Exchange, type Routed } from './exchange.ts'
import { forwardCall, GrpcSessions, isGrpc } from './grpc.ts'
import { findAuthority, listIn, type Origin, PEER_HEADER, SCHEME_HEADER, valueIn } from './headers.ts'
import {
  failRequest,
  isGone,
  redirectReply,
  refuse,
  send,
  type WebRequest,
  type WebResponse,
} from './refusal.ts'
import { Room } from './room.ts'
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
  /** For sites that name none of their own. */
  readonly trustedProxies: readonly string[]
  readonly connectionsMax: number
  readonly firewall: Firewall
  /** Of HTTPS, for those who came without it. */
  readonly securePort: number
  /** `table` has another answer, although the view is the same. */
  onTable(): void
}

export type Web = {
  update(view: NetworkView): void
  serve(socket: Socket, listener: Listener): void
  table(): SiteTable
  /** Requests that are under way have a moment to end. */
  stop(): Promise<void>
}

const CHALLENGE = '/.well-known/acme-challenge/'
/** The reason is for the site's owner, who finds it in `tutti sites`. */
const DENIED = 'This site is closed, because the proxy cannot enforce its settings.'
const NO_SITE = 'There is no site here.'
/** How long requests that are under way may take when this node's program ends. */
const END_MS = 3_000
const END_CHECK_MS = 50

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
  const room = new Room(connectionsMax)
  let table = new SiteTable([])
  let latest: NetworkView | null = null
  /** Null: no site has needed them, or they have failed to load. */
  let rules: Rules | null = null
  /** Requests wait for it. Null: nothing is being loaded. */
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

  const answer = (request: WebRequest, response: WebResponse, listener: Listener): void => {
    const visitor = room.find(request.socket)
    visitor.requests++
    response.on('close', () => {
      visitor.requests--
    })
    const { rawHeaders, url: target = '/' } = request
    const authority = findAuthority(rawHeaders, target)
    if (authority === null) return refuse(response, 400, 'The request needs exactly one valid host.')
    // `OPTIONS *` asks about the server, not about a site (RFC 9110, section 9.3.7).
    if (target === '*')
      return send(response, { status: request.method === 'OPTIONS' ? 200 : 400, headers: [], body: '' })
    // The pod would get the body without the name of its coding (RFC 9112, section 6.1).
    if (valueIn(rawHeaders, 'transfer-encoding') && listIn(rawHeaders, 'transfer-encoding').length > 1)
      return refuse(response, 501, 'The only supported transfer coding is chunked.')
    request.url = plainUrl(target)
    if (loading === null && !request.url.startsWith(CHALLENGE)) route(request, response, listener, authority)
    else routeLater(request, response, listener, authority).catch(thrown => failRequest(response, thrown))
  }

  /** Pods get the ACME challenges that are not the cluster's own, because they may order certificates themselves. */
  const routeLater: (...asked: Parameters<typeof route>) => Promise<void> = async (...asked) => {
    const [request, response] = asked
    const path = pathOf(request.url ?? '/')
    try {
      const body = path.startsWith(CHALLENGE)
        ? await certificates().answerTo(path.slice(CHALLENGE.length))
        : null
      if (body !== null)
        return send(response, { status: 200, headers: ['content-type', 'application/octet-stream'], body })
    } catch {
      return refuse(response, 503, 'This node cannot answer yet.')
    }
    await loading
    if (isGone(response)) response.end()
    else route(...asked)
  }

  const route = (request: WebRequest, response: WebResponse, listener: Listener, authority: string): void => {
    const { url = '/' } = request
    const host = hostOf(authority)
    const found = table.find(host, pathOf(url))
    if (found === null) return refuse(response, 404, NO_SITE)
    if (found.route === null) return refuse(response, 403, DENIED)
    const { site } = found
    // The wildcard of another namespace could get a certificate for this hostname.
    if (url.startsWith(CHALLENGE) && !table.holds(site, host)) return refuse(response, 404, NO_SITE)
    const peer = originOf(request, listener, authority, site)
    const origin = rules?.findClient(site, peer, request.rawHeaders) ?? peer
    if (origin.scheme === 'http' && site.https === undefined && certificates().has(host)) {
      // The ports of a proxy in front are not those of this node.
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

  /** A tunnel of an unknown protocol could carry requests for a neighbouring site that is denied or protected. */
  const findUpgrade = (request: WebRequest, { site }: SiteRoute): string | null => {
    const upgrade = upgradeOf(request)
    if (upgrade === null || upgrade.toLowerCase() === 'websocket') return upgrade
    return table.denials.isNear(site) || rules?.hasProtectedNeighbour(site) ? null : upgrade
  }

  const forward = (routed: Routed): void => {
    if (!isGrpc(routed.request)) new Exchange(routed, exchangeParts)
    else forwardCall(routed, exchangeParts).catch(thrown => failRequest(routed.response, thrown))
  }

  const servers = createServers(certificates, answer)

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
      if (!room.enter(socket)) return void socket.destroy()
      servers.accept(socket, listener)
      socket.resume()
    },
    async stop() {
      const untilMs = clock.monotonicMs() + END_MS
      while (room.size > 0 && clock.monotonicMs() < untilMs) {
        room.close({ isAll: false })
        await new Promise<void>(resolve => void clock.after(END_CHECK_MS, resolve))
      }
      room.close({ isAll: true })
      servers.close()
      upstreams.stop()
      sessions.stop()
      rules?.stop()
    },
  }
}

const isHaproxy = (listener: Listener): boolean => listener === 'haproxy' || listener === 'haproxy-grpc'

/** Who has connected to this node. Only HAProxy's headers are believed: a visitor could write anything into them. */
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
