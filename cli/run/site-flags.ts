/** Flags of `tutti run` for sites and their rules, as the `sites` of a workload file. */
import { omitEmpty } from '../../node/api/manifests/json.ts'
import { type Flags, type OptionSpec, option, usage } from '../command.ts'

const REPEATABLE = { isRepeatable: true }

export const SITE_OPTIONS: readonly OptionSpec[] = [
  option('--site <host>', 'answer shop.example.com, or example.com/shop, on every node', REPEATABLE),
  option('--redirect <pair>', 'a site that only redirects: www.example.com=example.com', REPEATABLE),
  option('--basic-auth <line>', 'sites ask for a password: NAME:HASH, from htpasswd -nB NAME', REPEATABLE),
  option(
    '--basic-auth-secret <name>',
    'the same from a secret with a key for each user, or NAME/KEY with htpasswd lines',
    { completes: 'secret' },
  ),
  option('--forward-auth <url>', 'sites admit a request if this URL answers 2xx'),
  option('--forward-auth-header <name>', 'a header of its answer that pods get', REPEATABLE),
  option('--allow-ip <range>', 'sites admit only these addresses or CIDR ranges', REPEATABLE),
  option('--deny-ip <range>', 'sites reject these addresses or CIDR ranges', REPEATABLE),
  option('--trusted-proxy <range>', 'a proxy in front, whose X-Forwarded-For counts', REPEATABLE),
  option('--request-header <pair>', 'NAME=VALUE in requests to pods; NAME= removes it', REPEATABLE),
  option('--response-header <pair>', 'NAME=VALUE in responses; NAME= removes it', REPEATABLE),
  option('--hsts', 'browsers use only HTTPS for the sites, for a year'),
  option('--compress', 'compress the responses of the sites'),
  option('--rate-limit <rate>', 'requests of one client to a site: 100/s, 5/10m'),
  option('--body-limit <bytes>', 'the largest request body: 10M'),
  option('--path-pattern <regex>', 'sites answer only paths that match'),
]

type Fields = Readonly<Record<string, unknown>>

/** `example.com/shop`. */
const placeOf = (site: string): Fields => {
  const slash = site.indexOf('/')
  if (slash === 0 || site === '') throw usage(`a site must begin with a hostname, got "${site}"`)
  return slash < 0 ? { host: site } : { host: site.slice(0, slash), path: site.slice(slash) }
}

/** An empty value stays, so that an unset shell variable is an error and not an open site. */
const basicAuthOf = (flags: Flags): Fields => {
  const [secret, ...keys] = flags.text('basicAuthSecret')?.split('/') ?? []
  return omitEmpty<unknown>({
    users: flags.list('basicAuth'),
    secret,
    key: keys.length === 0 ? null : keys.join('/'),
  })
}

/** The rules apply to each `--site`. A `--redirect` has only HSTS and the trusted proxies. Throws E_USAGE. */
export const sitesOfFlags = (flags: Flags): readonly unknown[] => {
  const common = omitEmpty<unknown>({
    hsts: flags.is('hsts') || null,
    trustedProxies: flags.list('trustedProxy'),
  })
  const rules = omitEmpty<unknown>({
    basicAuth: basicAuthOf(flags),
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
    ...placeOf(site),
    ...common,
    redirect,
  }))
  const sites = flags.list('site')
  if (sites.length === 0 && Object.keys(redirects.length === 0 ? fields : rules).length > 0)
    throw usage('the rules of sites need --site', {
      why: 'they apply to the requests that the proxy answers, and not to published ports',
      try: 'tutti run --site shop.example.com …',
    })
  const isPlain = Object.keys(fields).length === 0
  return [...sites.map(site => (isPlain ? site : { ...placeOf(site), ...fields })), ...redirects]
}
