/**
 * Translates one Traefik middleware into site rules, the middlewares of Tutti's reverse proxy. Defaults are those of
 * github.com/traefik/traefik, `pkg/middlewares`.
 */
import type { SiteRule } from '../../model/site.ts'
import { findSyntaxProblem } from '../../validate/site-rules.ts'
import { isFalse } from './matchers.ts'
import { escapePattern, escapeReplacement } from './site-rules.ts'
import { isProxyHeader, OWN_HEADER } from './traefik-settings.ts'
import {
  joinLines,
  optional,
  SettingError,
  type SettingsReader,
  type Translated,
  type Translator,
  translate,
  type Unenforced,
} from './translation.ts'

type Read = Translator['read']

const protective = (read: Read): Translator => ({ isProtective: true, read })
const harmless = (read: Read): Translator => ({ isProtective: false, read })

const required = (settings: SettingsReader, name: string): string => {
  const value = settings.text(name)
  if (value === undefined) throw new SettingError(`the middleware requires ${name}`)
  return value
}

const readBasicAuth: Read = settings => [
  {
    type: 'basic-auth',
    users: settings.list('basicauth.users') ?? [],
    realm: settings.text('basicauth.realm') || 'traefik',
    ...optional('userHeader', settings.text('basicauth.headerfield')),
    ...optional('removesHeader', settings.flag('basicauth.removeheader')),
  },
]

const readForwardAuth: Read = settings => {
  const rule: SiteRule = {
    type: 'forward-auth',
    url: settings.text('forwardauth.address') ?? '',
    ...optional('requestHeaders', settings.list('forwardauth.authrequestheaders')),
    ...optional('responseHeaders', settings.list('forwardauth.authresponseheaders')),
  }
  // Accept and ignore this option. In Traefik too, only trusted proxies can supply forwarded headers: its entry points
  // strip those of other clients.
  settings.text('forwardauth.trustforwardheader')
  return [rule]
}

const readAllowList =
  (type: string): Read =>
  settings => [{ type: 'ip-filter', allow: settings.list(`${type}.sourcerange`) ?? [] }]

const readRedirect: Read = settings => {
  const status = settings.flag('redirectregex.permanent') ? 301 : 302
  const replacement = settings.text('redirectregex.replacement')
  const pattern = required(settings, 'redirectregex.regex')
  const to = replacement ?? required(settings, 'redirectregex.replacement')
  return [{ type: 'redirect', pattern, to, status, keepsMethod: true }]
}

const DURATION = /^(?:(\d{1,9})h)?(?:(\d{1,9})m)?(?:(\d{1,9}(?:\.\d{1,3})?)s?)?(?:(\d{1,9})ms)?$/

/** Parses a Go duration such as `1m30s`, or a number of seconds. */
const parsePeriodMs = (text: string): number => {
  const found = /^\d{1,9}ms$/.test(text) ? ['', '0', '0', '0', text.slice(0, -2)] : DURATION.exec(text)
  if (found === null) throw new SettingError('the period must be a duration such as 1s or 1m')
  return Math.round(
    [3_600_000, 60_000, 1_000, 1].reduce((sum, unit, at) => sum + unit * Number(found[at + 1] ?? 0), 0),
  )
}

const readRateLimit: Read = settings => {
  const requests = settings.integer('ratelimit.average') ?? 0
  const periodMs = parsePeriodMs(settings.text('ratelimit.period') ?? '') || 1_000
  const burst = settings.integer('ratelimit.burst') || 1
  return requests === 0 ? [] : [{ type: 'rate-limit', requests, periodMs, burst }]
}

const readBuffering: Read = settings => {
  const bytesMax = settings.integer('buffering.maxrequestbodybytes') ?? 0
  return bytesMax === 0 ? [] : [{ type: 'body-limit', bytesMax }]
}

/** Builds a rule that strips the first of these patterns that matches the start of the path. */
export const stripRuleOf = (patterns: readonly string[]): SiteRule => ({
  type: 'rewrite',
  pattern: patterns.length === 0 ? '' : `^(?:${patterns.join('|')})`,
  to: '',
  forwardsPrefix: true,
})

const readStripPrefix: Read = settings => {
  const prefixes = settings.list('stripprefix.prefixes') ?? []
  return [stripRuleOf(prefixes.map(escapePattern))]
}

const readStripPrefixRegex: Read = settings => [stripRuleOf(settings.list('stripprefixregex.regex') ?? [])]

const readAddPrefix: Read = settings => [
  { type: 'rewrite', pattern: '^/', to: `${escapeReplacement(required(settings, 'addprefix.prefix'))}/` },
]

const readReplacePath: Read = settings => [
  { type: 'rewrite', pattern: '^.+$', to: escapeReplacement(required(settings, 'replacepath.path')) },
]

const readReplacePathRegex: Read = settings => {
  const to = settings.text('replacepathregex.replacement') ?? ''
  return [{ type: 'rewrite', pattern: required(settings, 'replacepathregex.regex'), to }]
}

const REQUEST_HEADERS = 'headers.customrequestheaders.'
const RESPONSE_HEADERS = 'headers.customresponseheaders.'

const readRequestHeaders: Read = settings => {
  const entries = settings.namesBelow(REQUEST_HEADERS).flatMap(option => {
    const name = option.slice(REQUEST_HEADERS.length)
    if (!isProxyHeader(name)) return [[name, joinLines(settings.text(option) ?? '')] as const]
    settings.classify(option, OWN_HEADER)
    return []
  })
  return entries.length === 0 ? [] : [{ type: 'headers', request: Object.fromEntries(entries) }]
}

/**
 * Each row has the option, its header, and the header's value if the option is a boolean. Later rows override earlier
 * ones.
 */
const SECURITY_HEADERS: readonly (readonly [option: string, header: string, value?: string])[] = [
  ['framedeny', 'x-frame-options', 'DENY'],
  ['customframeoptionsvalue', 'x-frame-options'],
  ['contenttypenosniff', 'x-content-type-options', 'nosniff'],
  ['browserxssfilter', 'x-xss-protection', '1; mode=block'],
  ['custombrowserxssvalue', 'x-xss-protection'],
  ['contentsecuritypolicy', 'content-security-policy'],
  ['contentsecuritypolicyreportonly', 'content-security-policy-report-only'],
  ['referrerpolicy', 'referrer-policy'],
  ['featurepolicy', 'feature-policy'],
  ['permissionspolicy', 'permissions-policy'],
]

/** An invalid header produces a warning, and the other headers are still set. */
const readResponseHeaders: Read = settings => {
  const headers = new Map<string, string>()
  const set = (option: string, name: string, text: string): void => {
    const value = joinLines(text)
    const problem = findSyntaxProblem({ type: 'headers', response: { [name]: value } })
    if (problem === null) headers.set(name, value)
    else settings.classify(option, { warned: problem })
  }
  for (const [name, header, fixed] of SECURITY_HEADERS) {
    const option = `headers.${name}`
    const value = fixed === undefined ? settings.text(option) : settings.flag(option) && fixed
    if (value) set(option, header, value)
  }
  for (const option of settings.namesBelow(RESPONSE_HEADERS))
    set(option, option.slice(RESPONSE_HEADERS.length), settings.text(option) ?? '')
  return headers.size === 0 ? [] : [{ type: 'headers', response: Object.fromEntries(headers) }]
}

const readHsts: Read = settings => {
  const maxAgeSeconds = settings.integer('headers.stsseconds') ?? 0
  const includesSubdomains = settings.flag('headers.stsincludesubdomains')
  const isPreloaded = settings.flag('headers.stspreload')
  const isForced = settings.flag('headers.forcestsheader')
  if (settings.flag('headers.isdevelopment') || maxAgeSeconds === 0) return []
  if (!isForced)
    return [
      {
        type: 'hsts',
        maxAgeSeconds,
        ...optional('includesSubdomains', includesSubdomains),
        ...optional('isPreloaded', isPreloaded),
      },
    ]
  const value = `max-age=${maxAgeSeconds}${includesSubdomains ? '; includeSubDomains' : ''}${isPreloaded ? '; preload' : ''}`
  return [{ type: 'headers', response: { 'strict-transport-security': value } }]
}

const readCors: Read = settings => {
  const rule: SiteRule = {
    type: 'cors',
    origins: settings.list('headers.accesscontrolalloworiginlist') ?? [],
    ...optional('methods', settings.list('headers.accesscontrolallowmethods')),
    ...optional('headers', settings.list('headers.accesscontrolallowheaders')),
    ...optional('exposedHeaders', settings.list('headers.accesscontrolexposeheaders')),
    ...optional('allowsCredentials', settings.flag('headers.accesscontrolallowcredentials')),
    maxAgeSeconds: settings.integer('headers.accesscontrolmaxage') ?? 0,
  }
  // Accept and ignore this option: the proxy adds `Vary` whenever the response depends on the origin.
  settings.text('headers.addvaryheader')
  return [rule]
}

/**
 * The translators by middleware type. `translateMiddleware` handles `compress`, which has no required option, and the
 * special case of `stripprefix`.
 */
const TRANSLATORS: ReadonlyMap<string, readonly Translator[]> = new Map([
  ['basicauth', [protective(readBasicAuth)]],
  ['forwardauth', [protective(readForwardAuth)]],
  ['ipallowlist', [protective(readAllowList('ipallowlist'))]],
  ['ipwhitelist', [protective(readAllowList('ipwhitelist'))]],
  ['redirectregex', [protective(readRedirect)]],
  ['ratelimit', [protective(readRateLimit)]],
  ['buffering', [harmless(readBuffering)]],
  ['stripprefix', [protective(readStripPrefix)]],
  ['stripprefixregex', [protective(readStripPrefixRegex)]],
  ['addprefix', [protective(readAddPrefix)]],
  ['replacepath', [protective(readReplacePath)]],
  ['replacepathregex', [protective(readReplacePathRegex)]],
  [
    'headers',
    [harmless(readHsts), harmless(readResponseHeaders), harmless(readCors), protective(readRequestHeaders)],
  ],
])

/** `options` is keyed by lower-case name, such as `basicauth.users`. */
export const translateMiddleware = (
  options: ReadonlyMap<string, string>,
  unenforced: Unenforced,
): Translated => {
  const types = new Set([...options.keys()].map(option => option.split('.', 1)[0]!))
  const translators = [...types].flatMap(type => TRANSLATORS.get(type) ?? [])
  // While the cluster has nodes of an older Tutti version, middlewares that those nodes cannot enforce are rejected.
  // `stripprefix` is exempt here, because older nodes support it if the prefix equals the router's path.
  // traefik-labels.ts checks that for each router.
  const isOnlyStrip = types.size === 1 && types.has('stripprefix')
  const { rules, settings } = translate(options, translators, isOnlyStrip ? null : unenforced)
  const [first = ''] = options.keys()
  const guards = ['forwardauth', 'ipallowlist'].some(type => types.has(type))
  if (guards && settings.size === 0)
    return {
      rules,
      settings: new Map([[first, { refused: 'the middleware needs its address or sourceRange' }]]),
    }
  const compresses = types.has('compress') && !isFalse(options.get('compress'))
  return { rules: compresses ? [...rules, { type: 'compress' }] : rules, settings }
}
