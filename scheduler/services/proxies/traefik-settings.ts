/**
 * Classifies Traefik's settings (doc.traefik.io/traefik/reference/dynamic-configuration/docker) as supported (null),
 * ignored with a warning (`warned`), or rejected (`refused`). Names are in lower case.
 */
import { classifyUnknown, type UnsupportedSetting } from '../../validate/settings.ts'
import { isFalse, splitList } from './matchers.ts'

type Setting = UnsupportedSetting | null
type Table = ReadonlyMap<string, Setting>

const tableOf = (rows: readonly (readonly [names: string, setting: Setting])[]): Table =>
  new Map(rows.flatMap(([names, setting]) => splitList(names).map(name => [name, setting] as const)))

export const NO_TLS_OPTIONS = { refused: "Tutti's proxy has fixed TLS options and no client certificates" }
export const NO_BACKEND_TLS = { refused: "Tutti's proxy does not use TLS towards pods" }
const NO_AUTHENTICATION = { refused: "Tutti's proxy supports only basic auth and forward auth" }
const UNKNOWN = { refused: 'Tutti does not know this setting, which may restrict access' }
const OWN_BALANCING = { warned: "Tutti's proxy balances and retries by its own rules" }

/** The middleware options that are not translated into rules, keyed by the first one or two segments of their name. */
const MIDDLEWARES = tableOf([
  ['redirectscheme chain.middlewares headers.sslredirect', null],
  ['digestauth passtlsclientcert', NO_AUTHENTICATION],
  ['basicauth.usersfile', { refused: "Tutti's proxy reads no files; put the lines into basicauth.users" }],
  [
    'ipallowlist.ipstrategy ipwhitelist.ipstrategy ratelimit.sourcecriterion',
    {
      refused:
        "Tutti's proxy identifies clients by their IP address, which trusted proxies may supply (tutti help site-rules)",
    },
  ],
  ['inflightreq', { refused: "Tutti's proxy does not limit concurrent requests; use ratelimit" }],
  [
    'forwardauth.authresponseheadersregex',
    { refused: 'clients could forge these headers; name them in authResponseHeaders' },
  ],
  ['headers.allowedhosts', { refused: "Tutti's proxy checks the host only against the router's rule" }],
  ['retry circuitbreaker', OWN_BALANCING],
  ['buffering contenttype errors grpcweb', { warned: "Tutti's proxy streams bodies unchanged" }],
  ['compress', { warned: "Tutti's proxy chooses the encodings, types and sizes that it compresses" }],
  ['ratelimit.redis', { warned: 'each node counts requests separately' }],
  [
    `ipallowlist.rejectstatuscode stripprefix.forceslash forwardauth.addauthcookiestoresponse forwardauth.headerfield forwardauth.maxbodysize
    forwardauth.maxresponsebodysize forwardauth.preservelocationheader headers.accesscontrolalloworigin headers.accesscontrolalloworiginlistregex
    headers.hostsproxyheaders headers.publickey headers.sslforcehost headers.sslhost headers.sslproxyheaders headers.ssltemporaryredirect`,
    { warned: "Tutti's proxy does not support this option" },
  ],
])

/** Tutti's proxy replaces or removes these headers in client requests. */
const PROXY_HEADER = /^(?:x-forwarded-(?:for|host|port|prefix|proto)|x-real-ip|forwarded|connection|upgrade)$/

export const isProxyHeader = (name: string): boolean => PROXY_HEADER.test(name)
export const OWN_HEADER = { warned: "Tutti's proxy sets this header itself" }

const headOf = (option: string): string => option.split(/[.[]/, 1)[0]!
const lookUp = (table: Table, name: string, otherwise: Setting): Setting =>
  table.has(name) ? (table.get(name) ?? null) : otherwise

/**
 * Classifies an untranslated option. `option` is the part of the label after the middleware's name. Plugins and other
 * unknown options are rejected, because they may restrict access.
 */
export const classifyMiddleware = (option: string, value: string): Setting => {
  const [type = '', field = ''] = option.split('.', 2)
  if (option === 'compress') return null
  if (option === 'redirectscheme.scheme' && value.toLowerCase() !== 'https')
    return { refused: "Tutti's proxy redirects only to the scheme https, so the page would be served" }
  if (option === 'redirectscheme.port' && value !== '443')
    return { warned: "Tutti's proxy redirects to its own HTTPS port" }
  if (option === 'forwardauth.tls.insecureskipverify')
    return { warned: "Tutti's proxy always verifies the certificate" }
  if (/^forwardauth\.(?:forwardbody|preserverequestmethod)$/.test(option) && isFalse(value)) return null
  return lookUp(MIDDLEWARES, `${type}.${headOf(field)}`, lookUp(MIDDLEWARES, type, UNKNOWN))
}

const PLAIN_ENTRY_POINT = /^(?:web|http|(?:web[-_]?)?insecure|(?:web|http|port)?[-_]?80)$/
const SECURE_ENTRY_POINT = /^(?:https|(?:web[-_]?)?secured?|web[-_]?(?:ssl|tls)|(?:web|https|port)?[-_]?443)$/
const PUBLIC_ENTRY_POINT = /^(?:public|external)(?:[-_]?(?:web|websecure|https?|secure))?$/

const entryPointsIn = (value: string | undefined): readonly string[] => splitList(value?.toLowerCase())
const isPublic = (name: string): boolean =>
  [PLAIN_ENTRY_POINT, SECURE_ENTRY_POINT, PUBLIC_ENTRY_POINT].some(pattern => pattern.test(name))

/** Whether the public entry points of a router all have TLS, going by their names. */
export const hasOnlySecureEntryPoints = (value: string | undefined): boolean => {
  const names = entryPointsIn(value).filter(isPublic)
  return names.length > 0 && names.every(name => SECURE_ENTRY_POINT.test(name))
}

const ROUTER_OPTIONS = tableOf([
  ['rule rulesyntax service middlewares tls tls.certresolver', null],
  [
    'priority',
    {
      warned:
        'the most specific host wins, then the longest path; priority applies only to the protections and patterns of this workload',
    },
  ],
])

/**
 * Entry points are defined in Traefik's static configuration, which Tutti cannot see. So only conventional names, such
 * as `web` and `websecure`, count as public.
 */
export const classifyRouterOption = (option: string, value: string): Setting => {
  if (option === 'entrypoints') {
    const names = entryPointsIn(value)
    if (names.length === 0 || names.some(isPublic)) return null
    return {
      refused: 'Tutti serves routes publicly on every node; if this route is public, name web or websecure',
    }
  }
  if (option === 'tls.options') return value === 'default' ? null : NO_TLS_OPTIONS
  if (option.startsWith('tls.domains')) return { warned: 'Tutti orders one certificate for each host' }
  if (['observability', 'respondingtimeouts'].includes(headOf(option)))
    return { warned: "Tutti's proxy has its own metrics and timeouts" }
  return lookUp(ROUTER_OPTIONS, option, UNKNOWN)
}

export const classifyServiceOption = (option: string, value: string): Setting => {
  if (option === 'loadbalancer.server.port' || option === 'loadbalancer.sticky.cookie') return null
  if (option.startsWith('loadbalancer.sticky.')) return { warned: "Tutti's proxy sets its own sticky cookie" }
  if (option === 'loadbalancer.server.scheme' && value.toLowerCase() === 'http') return null
  if (option === 'loadbalancer.server.scheme' && value.toLowerCase() === 'https') return NO_BACKEND_TLS
  return option.startsWith('loadbalancer.healthcheck.') || 'warned' in classifyUnknown(option)
    ? OWN_BALANCING
    : UNKNOWN
}

/**
 * Classifies a label outside of HTTP routers, middlewares and services, including the labels of Traefik 1. `label` is
 * the part after `traefik.`.
 */
export const classifyOtherLabel = (label: string): Setting => {
  if (label === 'enable') return null
  const head = headOf(label)
  if (head === 'tcp' || head === 'udp') return { warned: "Tutti's proxy routes only HTTP; publish the port" }
  if (head === 'docker' || head === 'swarm') return { warned: "Tutti's proxy finds the pods itself" }
  return label.startsWith('tls.options.') ? NO_TLS_OPTIONS : classifyUnknown(label)
}
