/**
 * Translates the annotations of ingress-nginx into site rules, the middlewares of Tutti's reverse proxy. Source:
 * `docs/user-guide/nginx-configuration/annotations.md` in the ingress-nginx repository.
 */
import type { Labels } from '../../model/meta.ts'
import type { SiteRule } from '../../model/site.ts'
import { escapeReplacement, groupReference, URL_PATTERN } from './site-rules.ts'
import {
  optional,
  SettingError,
  type SettingsReader,
  type Translated,
  type Translator,
  translate,
  type Unenforced,
} from './translation.ts'

export const NGINX = 'nginx.ingress.kubernetes.io/'
/** The placeholder for the site's hostname in forward auth URLs. */
export const HOST_VARIABLE = '$host'

type Read = Translator['read']

const readAppRoot: Read = settings => {
  const root = settings.text('app-root') ?? '/'
  if (!root.startsWith('/')) throw new SettingError('the root must be a path')
  const to = groupReference(1) + escapeReplacement(root)
  return root === '/' ? [] : [{ type: 'redirect', pattern: '^(https?://[^/]*)/(?:\\?.*)?$', to, status: 302 }]
}

const URL_GROUPS: ReadonlyMap<string, number> = new Map([
  ['$scheme', 1],
  ['$host', 2],
  ['$request_uri', 3],
  ['$uri', 4],
])

const readRedirect: Read = settings => {
  // `temporal-redirect` takes precedence over `permanent-redirect`.
  const redirects = Object.entries({ temporal: 302, permanent: 301 }).flatMap(([kind, fallback]) => {
    const target = settings.text(`${kind}-redirect`)
    const status = settings.integer(`${kind}-redirect-code`) ?? fallback
    return target === undefined ? [] : [{ target, status }]
  })
  return redirects.slice(0, 1).map(({ target, status }): SiteRule => {
    if (!/^https?:\/\/|^\$scheme:/.test(target)) throw new SettingError('the target must be an absolute URL')
    if (!target.includes('$')) return { type: 'redirect', to: target, status }
    const to = target.replace(/\$\w*/g, variable => {
      const group = URL_GROUPS.get(variable)
      if (group === undefined)
        throw new SettingError('Tutti supports only the variables $scheme, $host, $request_uri and $uri')
      return groupReference(group)
    })
    return { type: 'redirect', pattern: URL_PATTERN, to, status }
  })
}

const CORS_METHODS = ['GET', 'PUT', 'POST', 'DELETE', 'PATCH', 'OPTIONS']
const CORS_HEADERS =
  'DNT Keep-Alive User-Agent X-Requested-With If-Modified-Since Cache-Control Content-Type Range Authorization'.split(
    ' ',
  )

const readCors: Read = settings => {
  if (!settings.flag('enable-cors')) return []
  return [
    {
      type: 'cors',
      origins: settings.list('cors-allow-origin') ?? ['*'],
      methods: settings.list('cors-allow-methods') ?? CORS_METHODS,
      headers: settings.list('cors-allow-headers') ?? CORS_HEADERS,
      ...optional('exposedHeaders', settings.list('cors-expose-headers')),
      ...optional(
        'allowsCredentials',
        settings.text('cors-allow-credentials') === undefined || settings.flag('cors-allow-credentials'),
      ),
      maxAgeSeconds: settings.integer('cors-max-age') ?? 1_728_000,
    },
  ]
}

const readBodyLimit: Read = settings => {
  const [, count, unit = ''] = /^(\d{1,15})([kmg]?)$/i.exec(settings.text('proxy-body-size') ?? '0') ?? []
  if (count === undefined) throw new SettingError('the size must be a number of bytes, or end in k, m or g')
  const bytesMax = Number(count) * 1_024 ** ' kmg'.indexOf(unit.toLowerCase() || ' ')
  return bytesMax === 0 ? [] : [{ type: 'body-limit', bytesMax }]
}

const readRateLimits: Read = settings => {
  const limits = [
    ['limit-rpm', 60_000],
    ['limit-rps', 1_000],
  ] as const
  const rates = limits.map(([name, periodMs]) => ({ requests: settings.integer(name) ?? 0, periodMs }))
  const multiplier = settings.integer('limit-burst-multiplier') || 5
  for (const name of ['limit-whitelist', 'limit-allowlist'])
    settings.classify(name, { warned: 'rate limits apply to all clients' })
  return rates
    .filter(({ requests }) => requests > 0)
    .map(rate => ({ type: 'rate-limit', ...rate, burst: rate.requests * multiplier }))
}

const readAllowed = (settings: SettingsReader): readonly string[] | undefined => {
  const [current, legacy] = [settings.list('allowlist-source-range'), settings.list('whitelist-source-range')]
  if (current !== undefined && legacy !== undefined && current.join() !== legacy.join())
    throw new SettingError(
      'whitelist-source-range is its deprecated name, and has different ranges; remove one of them',
    )
  return current ?? legacy
}

const readAllowList: Read = settings => {
  const allow = readAllowed(settings)
  return allow === undefined ? [] : [{ type: 'ip-filter', allow }]
}

const readBasicAuth =
  (namespace: string): Read =>
  settings => {
    const type = settings.text('auth-type')
    const reference = settings.text('auth-secret') ?? ''
    const form = settings.text('auth-secret-type') ?? 'auth-file'
    const realm = settings.text('auth-realm')
    if (type !== 'basic') throw new SettingError("Tutti's proxy supports only auth-type: basic")
    if (form !== 'auth-file' && form !== 'auth-map')
      throw new SettingError('auth-secret-type must be auth-file or auth-map')
    const name = reference.startsWith(`${namespace}/`) ? reference.slice(namespace.length + 1) : reference
    const secret = name === '' ? undefined : { name, ...optional('key', form === 'auth-file' && 'auth') }
    return [{ type: 'basic-auth', ...optional('secret', secret), ...optional('realm', realm) }]
  }

/**
 * Matches the `rd` (return URL) parameter of a sign-in URL. It is stripped, because the proxy adds the original URL as
 * `rd` itself.
 */
const RETURN_PARAMETER =
  /[?&]rd=(?:(?:\$scheme|https?)(?::\/\/|%3A%2F%2F)\$(?:best_http_|http_)?host)?\$(?:escaped_)?request_uri$/

const parseAuthUrl = (text: string): string => {
  const url = text.replace(/\$(?:best_http_|http_)host\b/g, () => HOST_VARIABLE)
  if (/\$(?!host\b)/.test(url))
    throw new SettingError('Tutti supports only the nginx variable $host in this URL')
  return url
}

const readForwardAuth: Read = settings => {
  const url = settings.text('auth-url') ?? ''
  const signIn = settings.text('auth-signin')?.replace(RETURN_PARAMETER, '')
  const responseHeaders = settings.list('auth-response-headers')
  if ((settings.text('auth-method') ?? 'GET') !== 'GET')
    throw new SettingError("Tutti's proxy sends auth requests only with GET")
  for (const name of [...settings.namesBelow('auth-cache-'), ...settings.namesBelow('auth-keepalive')])
    settings.classify(name, {
      warned: "Tutti's proxy authenticates every request, and manages its own connections",
    })
  return [
    {
      type: 'forward-auth',
      url: parseAuthUrl(url),
      ...optional('responseHeaders', responseHeaders),
      ...optional('signInUrl', signIn && parseAuthUrl(signIn)),
    },
  ]
}

/**
 * Builds a rule that replaces the whole path. If a site has a path pattern, that pattern later replaces this rule's,
 * and supplies the capture groups.
 */
const readRewrite: Read = settings => {
  const target = settings.text('rewrite-target') ?? ''
  if (/\$(?!\d)|^https?:/.test(target))
    throw new SettingError('the target must be a path, in which only $1 to $9 are variables')
  const to = target.replace(/\$(\d)/g, (_, group: string) => groupReference(group))
  return [{ type: 'rewrite', pattern: '^.+$', to }]
}

/** The translators, in the order of nginx's request phases. If a protective one fails, the Ingress is rejected. */
const translatorsOf = (namespace: string): readonly Translator[] => [
  { isProtective: false, read: readAppRoot },
  { isProtective: false, read: readCors },
  { isProtective: false, read: readBodyLimit },
  { isProtective: true, read: readRedirect },
  { isProtective: true, read: readRateLimits },
  {
    isProtective: true,
    read: settings => [{ type: 'ip-filter', deny: settings.list('denylist-source-range') ?? [] }],
  },
  // Allowing `0.0.0.0/0` restricts nothing on older nodes, which listen only on IPv4.
  {
    isProtective: settings =>
      settings.list('whitelist-source-range')?.join() !== '0.0.0.0/0' ||
      settings.text('allowlist-source-range') !== undefined,
    read: readAllowList,
  },
  { isProtective: true, read: readBasicAuth(namespace) },
  { isProtective: true, read: readForwardAuth },
  // A target with its own path prefix confines clients to a part of the application.
  {
    isProtective: settings => !/^\/?(?:\$\d)?$/.test(settings.text('rewrite-target') ?? ''),
    read: readRewrite,
  },
]

/** The returned `settings` are keyed by annotation name without the prefix. */
export const translateAnnotations = (
  annotations: Labels,
  namespace: string,
  unenforced: Unenforced,
): Translated => {
  const own = Object.entries(annotations).flatMap(([name, value]) => {
    const text = String(value ?? '')
    return name.startsWith(NGINX) && text.trim() !== '' ? [[name.slice(NGINX.length), text] as const] : []
  })
  return translate(new Map(own), translatorsOf(namespace), unenforced)
}
