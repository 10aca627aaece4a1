/**
 * Generates the HAProxy configuration for the cluster's sites. Pure. Hosts, paths and addresses are user input, and
 * stored entries may never have been validated. To prevent injection, a value is written only if it has no characters
 * that are special to HAProxy. All other sites are passed to the daemon's built-in proxy.
 */
import { isIP } from 'node:net'
import type { SiteView } from '../../../../scheduler/index.ts'
import { formatHostPort } from '../../../transport/host-port.ts'
import type { Target } from '../../proxy/balancer.ts'
import { markOf } from '../backend-picker.ts'
import { hostRankOf } from '../denials.ts'
import { PEER_HEADER, SCHEME_HEADER } from '../headers.ts'

export type HaproxySite = {
  readonly site: SiteView
  /**
   * Null if the built-in proxy must serve the site, for example because its pods are scaled to zero or still starting.
   */
  readonly targets: readonly Target[] | null
  readonly isLeastConnections: boolean
  /** Whether plain HTTP is redirected to HTTPS. */
  readonly isRedirected: boolean
}

export type HaproxySettings = {
  /** The bind addresses, such as `10.0.0.1:80`. */
  readonly http: string
  readonly https: string
  /** The directory that holds the `certificateFiles`, or null if there are no certificates. */
  readonly certificates: string | null
  /** The Unix socket of the built-in proxy, which gets all requests that HAProxy cannot handle. */
  readonly own: string
  readonly connectionsMax: number
  /** Whether HAProxy also listens on all IPv6 addresses. */
  readonly hasIpv6?: boolean
  /** The service CIDR. Connections to virtual IPs are meant for services, so the frontend for sites rejects them. */
  readonly services?: string
  /** Requests from these addresses and CIDRs go to the built-in proxy, which evaluates their forwarding headers. */
  readonly trustedProxies?: readonly string[]
}

/** The built-in proxy's second Unix socket, which speaks HTTP/2 for gRPC. */
export const grpcSocketOf = (own: string): string => `${own}.grpc`

const LIST = 'list'
const RANGE = /^[\da-f:.]+(?:\/\d{1,3})?$/i

/** Matches gRPC but not gRPC-Web, which is ordinary HTTP. */
const GRPC_ACL = '  acl is_grpc req.hdr(content-type) -m reg -i ^application/grpc([+;[:space:]]|$)\n'

/**
 * HAProxy 2.6 stops reading an HTTP/2 connection while the buffer of one stream is full (head-of-line blocking). If
 * clients shared a connection to a backend, one slow client would stall the calls of all others.
 */
const PRIVATE_CONNECTIONS = '  http-reuse never\n'

/** Routes the requests that match a condition to a backend, and gRPC calls to its HTTP/2 counterpart. */
const route = (backend: string, condition: string): string =>
  `  use_backend ${backend}-grpc if is_grpc { fc_http_major 2 } ${condition}\n  use_backend ${backend} if ${condition}\n`

/** Tells the built-in proxy about the client's connection. */
const PEER_HEADERS = `  http-request set-header ${PEER_HEADER} %[src]
  http-request set-header ${SCHEME_HEADER} %[ssl_fc,iif(https,http)]
`

/**
 * Passes requests to the built-in proxy if HAProxy would forward them unchanged although RFC 9110 and 9112 require a
 * change or a rejection: requests without a valid host, with an absolute target, with hop-by-hop headers named in
 * `Connection`, or with an upgrade that could smuggle further requests.
 */
const UNUSUAL_RULES = `${route('own', '!{ req.fhdr(host) -m reg -i ^[a-z0-9_.-]+(:[0-9]+)?$ }')}  use_backend own if { fc_http_major 1 } !{ url -m beg / }
  use_backend own if { req.hdr_cnt(connection) gt 1 } !{ req.fhdr(connection) -m reg -i ^keep-alive,.?upgrade$ }
  use_backend own if { req.hdr_cnt(connection) 1 } !{ req.hdr(connection) -i close keep-alive upgrade }
  use_backend own if { req.hdr_cnt(upgrade) gt 1 }
  use_backend own if { req.hdr_cnt(upgrade) 1 } !{ req.hdr(upgrade) -i websocket }
`

/**
 * Replaces the forwarding headers. Only pod backends do this, because the built-in proxy needs the client's original
 * headers.
 */
const FORWARDING = `  http-request del-header ^(forwarded|x[-_]forwarded[-_].*|x[-_]real[-_]ip|x-tutti-(peer|scheme)|keep-alive|proxy-connection)$ -m reg
  http-request set-header x-forwarded-for %[src]
  http-request set-header x-real-ip %[src]
  http-request set-header x-forwarded-host %[req.hdr(host)]
  http-request set-header x-forwarded-proto %[ssl_fc,iif(https,http)]
`

/**
 * Returns the contents of the certificate directory by file name. `pems` is keyed by server name (SNI). A crt-list
 * binds each certificate to that name only. Otherwise HAProxy would select by the names inside the certificates, which
 * any tenant can choose.
 */
export const certificateFiles = (
  directory: string,
  pems: ReadonlyMap<string, string>,
): ReadonlyMap<string, string> => {
  const named = [...pems].filter(([name]) => name !== '' && isPlainHost(name))
  const list = named.map(([name], number) => `${directory}/${number}.pem ${name}\n`).join('')
  return new Map([[LIST, list], ...named.map(([, pem], number) => [`${number}.pem`, pem] as const)])
}

/**
 * Returns the sites in the order of their backends. HAProxy uses the first matching rule, so they are sorted by
 * specificity: by hostname, then by path length.
 */
export const orderSites = (sites: readonly HaproxySite[]): readonly HaproxySite[] =>
  sites
    .flatMap(sanitize)
    .sort((a, b) => hostRankOf(b.site) - hostRankOf(a.site) || lengthOf(b.site) - lengthOf(a.site))

export const haproxyText = (sites: readonly HaproxySite[], settings: HaproxySettings): string => {
  const { http, https, certificates, own, connectionsMax, hasIpv6, services, trustedProxies = [] } = settings
  const ordered = orderSites(sites)
  const rules = ordered.map(({ site, targets }, at) =>
    route(targets === null ? 'own' : `site-${at}`, conditionOf(site)),
  )
  const port = portOf(https)
  const bind = (address: string, options: string): string =>
    `  bind ${address}${options}\n${hasIpv6 ? `  bind ::${portOf(address)} v6only${options}\n` : ''}`
  const tls = ` ssl crt-list ${certificates}/${LIST} strict-sni alpn h2,http/1.1`
  const virtual = RANGE.test(services ?? '') ? `  tcp-request connection reject if { dst ${services} }\n` : ''
  const trusted = trustedProxies
    .filter(range => RANGE.test(range))
    .map(range => route('own', `{ src ${range} }`))
  const secure = `https://%[var(txn.host)]${port === ':443' ? '' : port}`
  return `global
  expose-experimental-directives
  maxconn ${connectionsMax}
  hard-stop-after 60s
  tune.maxrewrite 2048
  tune.bufsize 36864
  tune.http.maxhdr 1000
  ssl-default-bind-options ssl-min-ver TLSv1.2
defaults
  mode http
  timeout http-request 10s
  timeout http-keep-alive 60s
  timeout client 60s
  timeout server 24h
  timeout tunnel 24h
  timeout connect 2s
  http-reuse always
  retries 3
  retry-on conn-failure
  option redispatch 1
  option abortonclose
frontend sites
${bind(http, '')}${certificates === null ? '' : bind(https, tls)}${virtual}  acl is_odd path_sub /. %
  http-request normalize-uri percent-decode-unreserved if is_odd
  http-request normalize-uri path-strip-dot if is_odd
  http-request normalize-uri path-strip-dotdot full if is_odd
  http-request set-var(txn.host) req.hdr(host),field(1,:),lower,rtrim(.)
  http-response del-header content-length if { status 204 }
  acl challenge path_beg /.well-known/acme-challenge/
${GRPC_ACL}${route('own', 'challenge')}${UNUSUAL_RULES}${trusted.join('')}${rules.join('')}  use_backend own-grpc if is_grpc { fc_http_major 2 }
  default_backend own
backend own
${PEER_HEADERS}  server own unix@${own}
backend own-grpc
${PRIVATE_CONNECTIONS}${PEER_HEADERS}  server grpc unix@${grpcSocketOf(own)} proto h2
${ordered.map((site, at) => backendText(site, at, secure)).join('')}`
}

/** The port of an address, including the colon. */
const portOf = (address: string): string => address.slice(address.lastIndexOf(':'))

const HOST = /^(?:(?:\*\.)?[a-z0-9_][a-z0-9_.-]{0,252})?$/
const PATH = /^\/[A-Za-z0-9._~/*%@+=:,-]{0,1023}$/

export const isPlainHost = (host: string): boolean => HOST.test(host)
export const isPlainPath = (path: string | undefined): boolean => path === undefined || PATH.test(path)

/**
 * Accepts only specific IP literals. HAProxy fails to start if a hostname does not resolve, and it treats an
 * unspecified address as the address that the client connected to.
 */
const isPlainTarget = ({ address, port }: Target): boolean =>
  isIP(address) !== 0 &&
  /^[\da-f:.]+$/i.test(address) &&
  /[1-9a-f]/i.test(address) &&
  Number.isInteger(port) &&
  port > 0 &&
  port <= 65_535

const sanitize = (entry: HaproxySite): readonly HaproxySite[] => {
  const { path, isExact: _isExact, ...wholeHost } = entry.site
  if (!isPlainHost(wholeHost.host)) return []
  if (!isPlainPath(path)) return [{ ...entry, site: wholeHost, targets: null }]
  return [entry.targets?.every(isPlainTarget) ? entry : { ...entry, targets: null }]
}

const lengthOf = ({ path = '', isExact }: SiteView): number => 2 * path.length + (isExact ? 1 : 0)

const conditionOf = ({ host, path, isExact }: SiteView): string => {
  const isHost =
    host === ''
      ? ''
      : host.startsWith('*.')
        ? `{ var(txn.host) -m reg ^[^.]+${host.slice(1).replaceAll('.', '\\.')}$ }`
        : `{ var(txn.host) -m str ${host} }`
  const isPath = path === undefined ? '' : isExact ? `{ path ${path} }` : `{ path,concat(/) -m beg ${path}/ }`
  return [isHost, isPath].filter(text => text !== '').join(' ') || 'TRUE'
}

const backendText = (
  { site, targets, isLeastConnections, isRedirected }: HaproxySite,
  at: number,
  secure: string,
): string => {
  if (targets === null) return ''
  const { path, stripsPath, isSticky } = site
  // The redirect is in the backend. In the frontend, a wildcard site's redirect would also match requests for more
  // specific sites.
  const redirect = isRedirected ? `  http-request redirect prefix ${secure} code 308 if !{ ssl_fc }\n` : ''
  // HAProxy parses a header value as a log format, in which `%` starts a variable.
  const strip =
    stripsPath && path !== undefined
      ? `  http-request set-header x-forwarded-prefix ${path.replaceAll('%', '%%')}\n  http-request replace-path ^${escaped(path)}/?(.*)$ /\\1\n`
      : ''
  const cookie = isSticky ? '  cookie tutti_pod insert indirect nocache httponly attr SameSite=Lax\n' : ''
  const serversFor = (more: string): string =>
    targets
      .map(
        (target, number) =>
          `  server pod-${number} ${formatHostPort({ host: target.address, port: target.port })}${isSticky ? ` cookie ${markOf(target)}` : ''}${more}\n`,
      )
      .join('')
  const head = `  balance ${isLeastConnections ? 'leastconn' : 'roundrobin'}\n${redirect}${FORWARDING}${strip}${cookie}`
  return `backend site-${at}\n${head}${serversFor('')}backend site-${at}-grpc\n${PRIVATE_CONNECTIONS}${head}${serversFor(' proto h2')}`
}

const escaped = (text: string): string => text.replace(/[.+*]/g, '\\$&')
