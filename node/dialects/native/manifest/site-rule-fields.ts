/**
 * The site fields that become HTTP middleware rules. Their order in the file is irrelevant: they apply in the order of
 * `ruleShape`.
 */

import * as z from 'zod'
import {
  escapeReplacement,
  findSyntaxProblem,
  groupReference,
  ORIGIN_PATTERN,
  type SiteRule,
} from '../../../../scheduler/index.ts'
import { omitUndefined } from '../../../api/manifests/json.ts'
import { formatValue, type Parsed, parseMemory, toMillis } from '../../../api/manifests/quantities.ts'
import { filled, flag, int, loose, read, wrapString } from './readers.ts'

const ITEMS_MAX = 1_000
/**
 * The maximum number of redirects, and separately of rewrites. With one rule for each other field, a site stays within
 * SITE_RULES_MAX.
 */
const STEPS_MAX = 16
const YEAR_SECONDS = 365 * 86_400
/** 308 is a permanent redirect that preserves the method. */
const REDIRECT_STATUS_DEFAULT = 308

export const texts = z.preprocess(wrapString, z.array(loose).max(ITEMS_MAX))

/** Accepts a map, or as shorthand just the value of its field `main`. */
const mapOr = <Shape extends z.ZodRawShape>(main: keyof Shape & string, shape: Shape) =>
  z.preprocess(
    value =>
      typeof value === 'object' && value !== null && !Array.isArray(value) ? value : { [main]: value },
    z.strictObject(shape),
  )

const oneOrList = <Item extends z.ZodType>(item: Item) => z.union([item, z.array(item).max(STEPS_MAX)])

const asRules = <Schema extends z.ZodType>(
  schema: Schema,
  build: (value: z.output<Schema>) => readonly SiteRule[],
) =>
  schema
    .transform((value, context): readonly SiteRule[] => {
      const rules = build(value)
      for (const message of rules.flatMap(rule => findSyntaxProblem(rule) ?? []))
        context.addIssue({ code: 'custom', message })
      return rules
    })
    .optional()

const parseSeconds = (value: unknown): Parsed<number> => {
  const text = typeof value === 'number' || typeof value === 'string' ? String(value) : ''
  const ms = /^\d{1,10}$/.test(text) ? Number(text) * 1_000 : toMillis(text)
  if (ms !== null) return { ok: true, value: Math.round(ms / 1_000) }
  return { ok: false, message: `must be a duration such as 1h or 365d, got ${formatValue(value)}` }
}

/** A null value turns HSTS off. */
const parseHstsAge = (value: unknown): Parsed<number | null> => {
  if (value === true || value === 'true') return { ok: true, value: YEAR_SECONDS }
  return value === false || value === 'false' ? { ok: true, value: null } : parseSeconds(value)
}

/** Parses a rate such as `100/s`, `600/m` or `5/10m`. */
const parseRate = (value: unknown): Parsed<{ readonly requests: number; readonly periodMs: number }> => {
  const [, requests, period = ''] =
    /^(\d{1,10})\/(.{1,32})$/.exec(typeof value === 'string' ? value : '') ?? []
  const periodMs = toMillis(/^\d/.test(period) ? period : `1${period}`)
  if (requests !== undefined && periodMs !== null)
    return { ok: true, value: { requests: Number(requests), periodMs } }
  return { ok: false, message: `must be a rate such as 100/s or 5/10m, got ${formatValue(value)}` }
}

const redirect = mapOr('to', {
  /** The target, such as `example.com` or `https://example.com/`. */
  to: loose,
  /** An RE2 expression for the whole URL. `to` may refer to its groups. */
  pattern: loose.optional(),
  /** The HTTP status. Default: 308. */
  status: int(301, 308).optional(),
})

/** A target without a path keeps the request's path and query. A target without a scheme keeps the request's scheme. */
const buildRedirect = ({
  to,
  pattern,
  status = REDIRECT_STATUS_DEFAULT,
}: z.output<typeof redirect>): SiteRule => {
  if (pattern !== undefined) return { type: 'redirect', pattern, to, status }
  const [, scheme, host, rest] = /^(https?:\/\/)?([^/?#]+)(.*)$/is.exec(to) ?? []
  if (host === undefined || (rest !== '' && (scheme !== undefined || rest!.startsWith('//'))))
    return { type: 'redirect', to, status }
  const target = `${scheme ?? `${groupReference(1)}://`}${escapeReplacement(host + rest)}`
  return {
    type: 'redirect',
    pattern: rest === '' ? ORIGIN_PATTERN : `${ORIGIN_PATTERN}.*`,
    to: target,
    status,
  }
}

const headers = (side: 'request' | 'response') =>
  asRules(z.record(z.string(), loose), values =>
    filled(values) ? [{ type: 'headers', [side]: values }] : [],
  )

const basicAuth = mapOr('users', {
  /** Lines in htpasswd format. */
  users: texts.optional(),
  /** A secret with the users. */
  secret: loose.optional(),
  /** The secret's key with htpasswd lines. Without it, each key is a user. */
  key: loose.optional(),
  /** The name that browsers show. */
  realm: loose.optional(),
  /** A header in which pods get the user's name. */
  userHeader: loose.optional(),
  /** If true, pods do not get the `Authorization` header. */
  removeHeader: flag,
})

const buildBasicAuth = ({
  users = [],
  secret,
  key,
  removeHeader,
  ...same
}: z.output<typeof basicAuth>): SiteRule => ({
  type: 'basic-auth',
  ...omitUndefined({
    users: filled(
      users
        .flatMap(text => text.split('\n'))
        .map(line => line.trim())
        .filter(line => line !== '' && !line.startsWith('#')),
    ),
    secret: (secret ?? key) === undefined ? undefined : { name: secret ?? '', ...omitUndefined({ key }) },
    removesHeader: removeHeader,
    ...same,
  }),
})

/**
 * Response headers come first, so that rejections and redirects include them. Request headers come after the access
 * checks, so that they cannot satisfy those checks.
 */
export const ruleShape = {
  /** HTTP Strict Transport Security: `true` for a year, a duration, or a map. */
  hsts: asRules(
    mapOr('maxAge', {
      /** How long browsers insist on HTTPS. Default: a year. */
      maxAge: read(parseHstsAge).optional(),
      /** If true, the policy also covers subdomains. */
      includeSubdomains: flag,
      /** If true, sends the `preload` directive. */
      preload: flag,
    }),
    ({ maxAge = YEAR_SECONDS, includeSubdomains, preload }) =>
      maxAge === null
        ? []
        : [
            {
              type: 'hsts',
              maxAgeSeconds: maxAge,
              ...omitUndefined({ includesSubdomains: includeSubdomains, isPreloaded: preload }),
            },
          ],
  ),
  /** Headers to set on responses. An empty string removes a header. */
  responseHeaders: headers('response'),
  /** Addresses or CIDR ranges whose clients get 403. */
  denyIps: asRules(texts, deny => (deny.length === 0 ? [] : [{ type: 'ip-filter', deny }])),
  /** Addresses or CIDR ranges. All other clients get 403. */
  allowIps: asRules(texts, allow => [{ type: 'ip-filter', allow }]),
  /** The request rate limit of each client, such as `100/s`, or a map. */
  rateLimit: asRules(
    mapOr('rate', {
      /** A rate such as `100/s` or `5/10m`. */
      rate: read(parseRate),
      /** The number of requests allowed at once. Default: the rate's number. */
      burst: int(1, 1_000_000_000).optional(),
    }),
    ({ rate, burst = rate.requests }) => [{ type: 'rate-limit', ...rate, burst }],
  ),
  /** Redirects requests: a target, a map, or a list. */
  redirect: asRules(oneOrList(redirect), value => [value].flat().map(buildRedirect)),
  /** Cross-origin resource sharing: the allowed origins, or a map. */
  cors: asRules(
    mapOr('origins', {
      /** The allowed origins, or `*`. */
      origins: texts,
      /** The allowed methods. */
      methods: texts.optional(),
      /** The allowed request headers. */
      headers: texts.optional(),
      /** The response headers that scripts may read. */
      exposeHeaders: texts.optional(),
      /** If true, requests may carry credentials. */
      credentials: flag,
      /** How long browsers may cache a preflight response. */
      maxAge: read(parseSeconds).optional(),
    }),
    ({ exposeHeaders, credentials, maxAge, ...same }) => [
      {
        type: 'cors',
        ...omitUndefined({
          ...same,
          exposedHeaders: exposeHeaders,
          allowsCredentials: credentials,
          maxAgeSeconds: maxAge,
        }),
      },
    ],
  ),
  /** The largest request body, such as `10M`. */
  bodyLimit: asRules(read(parseMemory), bytesMax => [{ type: 'body-limit', bytesMax }]),
  /** HTTP basic authentication: htpasswd lines, or a map. */
  basicAuth: asRules(basicAuth, fields => [buildBasicAuth(fields)]),
  /** Lets another service authorise each request: its URL, or a map. */
  forwardAuth: asRules(
    mapOr('url', {
      /** The URL of the authentication service. A 2xx status admits the request. */
      url: loose,
      /** The client's headers that the service gets. Default: all. */
      requestHeaders: texts.optional(),
      /** The headers of the service's response that pods get. */
      responseHeaders: texts.optional(),
      /** The URL to which a 401 redirects. */
      signIn: loose.optional(),
    }),
    ({ signIn, ...same }) => [{ type: 'forward-auth', ...omitUndefined({ ...same, signInUrl: signIn }) }],
  ),
  /** Rewrites the path that pods get: a map, or a list. */
  rewrite: asRules(
    oneOrList(
      z.strictObject({
        /** An RE2 expression for the path. */
        pattern: loose,
        /** The replacement. It may refer to groups, as in `$1`. */
        to: loose,
      }),
    ),
    value => [value].flat().map(step => ({ type: 'rewrite', ...step })),
  ),
  /** Headers to set on requests to the pods. An empty string removes a header. */
  requestHeaders: headers('request'),
  /** If true, compresses text responses with Brotli or gzip. */
  compress: asRules(flag, isOn => (isOn ? [{ type: 'compress' }] : [])),
}

export type RuleField = keyof typeof ruleShape
export const RULE_FIELDS = Object.keys(ruleShape) as readonly RuleField[]

export const rulesOf = (
  site: { readonly [Name in RuleField]?: readonly SiteRule[] | undefined },
): readonly SiteRule[] => RULE_FIELDS.flatMap(name => site[name] ?? [])
