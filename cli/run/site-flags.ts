/** The reverse proxy flags of `tutti run`, and their conversion to the `sites` of a workload file. */
import { omitEmpty } from '../../node/api/manifests/json.ts'
import { type Flags, type OptionSpec, option, usage } from '../command.ts'

const REPEATABLE = { isRepeatable: true }

export const SITE_OPTIONS: readonly OptionSpec[] = [
  option('--site <host>', 'serve shop.example.com or example.com/shop on every node', REPEATABLE),
  option('--redirect <pair>', 'redirect a host: www.example.com=example.com', REPEATABLE),
  option('--basic-auth <line>', 'require basic auth: NAME:HASH, from htpasswd -nB NAME', REPEATABLE),
  option(
    '--basic-auth-secret <name>',
    'basic auth from a secret: NAME (a key per user) or NAME/KEY (htpasswd)',
    { completes: 'secret' },
  ),
  option('--forward-auth <url>', 'allow a request only if this URL responds with 2xx'),
  option('--forward-auth-header <name>', 'copy this auth response header to pods', REPEATABLE),
  option('--allow-ip <range>', 'allow only these IP addresses or CIDR ranges', REPEATABLE),
  option('--deny-ip <range>', 'deny these IP addresses or CIDR ranges', REPEATABLE),
  option('--trusted-proxy <range>', 'trust X-Forwarded-For from these proxies', REPEATABLE),
  option('--request-header <pair>', 'set a request header: NAME=VALUE; NAME= removes it', REPEATABLE),
  option('--response-header <pair>', 'set a response header: NAME=VALUE; NAME= removes it', REPEATABLE),
  option('--hsts', 'enable HSTS: browsers use only HTTPS for a year'),
  option('--compress', 'compress responses'),
  option('--rate-limit <rate>', 'request rate limit per client and site: 100/s, 5/10m'),
  option('--body-limit <bytes>', 'maximum size of a request body: 10M'),
  option('--path-pattern <regex>', 'serve only paths that match'),
]

type Fields = Readonly<Record<string, unknown>>

/** Splits `example.com/shop` into host and path. */
const parseSite = (site: string): Fields => {
  const slash = site.indexOf('/')
  if (slash === 0 || site === '') throw usage(`a site must begin with a hostname, got "${site}"`)
  return slash < 0 ? { host: site } : { host: site.slice(0, slash), path: site.slice(slash) }
}

/** Keeps an empty value, so that an unset shell variable causes an error instead of an unprotected site. */
const readBasicAuth = (flags: Flags): Fields => {
  const [secret, ...keys] = flags.text('basicAuthSecret')?.split('/') ?? []
  return omitEmpty<unknown>({
    users: flags.list('basicAuth'),
    secret,
    key: keys.length === 0 ? null : keys.join('/'),
  })
}

/** The rules apply to each `--site`. A `--redirect` gets only HSTS and the trusted proxies. Throws E_USAGE. */
export const readSites = (flags: Flags): readonly unknown[] => {
  const common = omitEmpty<unknown>({
    hsts: flags.is('hsts') || null,
    trustedProxies: flags.list('trustedProxy'),
  })
  const rules = omitEmpty<unknown>({
    basicAuth: readBasicAuth(flags),
    forwardAuth: omitEmpty<unknown>({
      url: flags.text('forwardAuth'),
      responseHeaders: flags.list('forwardAuthHeader'),
    }),
    allowIps: flags.list('allowIp'),
    denyIps: flags.list('denyIp'),
    requestHeaders: flags.pairs('requestHeader'),
    responseHeaders: flags.pairs('responseHeader'),
    compress: flags.is('compress') || null,
    rateLimit: flags.text('rateLimit'),
    bodyLimit: flags.text('bodyLimit'),
    pathPattern: flags.text('pathPattern'),
  })
  const fields = { ...common, ...rules }
  const redirects = Object.entries(flags.pairs('redirect')).map(([site, redirect]) => ({
    ...parseSite(site),
    ...common,
    redirect,
  }))
  const sites = flags.list('site')
  if (sites.length === 0 && Object.keys(redirects.length === 0 ? fields : rules).length > 0)
    throw usage('the rules of sites need --site', {
      why: 'they apply to requests through the reverse proxy, not to published ports',
      try: 'tutti run --site shop.example.com …',
    })
  const isPlain = Object.keys(fields).length === 0
  return [...sites.map(site => (isPlain ? site : { ...parseSite(site), ...fields })), ...redirects]
}
