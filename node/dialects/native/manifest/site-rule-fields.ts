/**
 * The site fields that become HTTP middleware rules. Their order in the file is irrelevant: they apply in the order of
 * `ruleShape`.
 */

import { z } from 'zod'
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

const redirect = mapOr('to', { to: loose, pattern: loose.optional(), status: int(301, 308).optional() })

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
  users: texts.optional(),
  secret: loose.optional(),
  key: loose.optional(),
  realm: loose.optional(),
  userHeader: loose.optional(),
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
  hsts: asRules(
    mapOr('maxAge', { maxAge: read(parseHstsAge).optional(), includeSubdomains: flag, preload: flag }),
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
  responseHeaders: headers('response'),
  denyIps: asRules(texts, deny => (deny.length === 0 ? [] : [{ type: 'ip-filter', deny }])),
  allowIps: asRules(texts, allow => [{ type: 'ip-filter', allow }]),
  rateLimit: asRules(
    mapOr('rate', { rate: read(parseRate), burst: int(1, 1_000_000_000).optional() }),
    ({ rate, burst = rate.requests }) => [{ type: 'rate-limit', ...rate, burst }],
  ),
  redirect: asRules(oneOrList(redirect), value => [value].flat().map(buildRedirect)),
  cors: asRules(
    mapOr('origins', {
      origins: texts,
      methods: texts.optional(),
      headers: texts.optional(),
      exposeHeaders: texts.optional(),
      credentials: flag,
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
  bodyLimit: asRules(read(parseMemory), bytesMax => [{ type: 'body-limit', bytesMax }]),
  basicAuth: asRules(basicAuth, fields => [buildBasicAuth(fields)]),
  forwardAuth: asRules(
    mapOr('url', {
      url: loose,
      requestHeaders: texts.optional(),
      responseHeaders: texts.optional(),
      signIn: loose.optional(),
    }),
    ({ signIn, ...same }) => [{ type: 'forward-auth', ...omitUndefined({ ...same, signInUrl: signIn }) }],
  ),
  rewrite: asRules(oneOrList(z.strictObject({ pattern: loose, to: loose })), value =>
    [value].flat().map(step => ({ type: 'rewrite', ...step })),
  ),
  requestHeaders: headers('request'),
  compress: asRules(flag, isOn => (isOn ? [{ type: 'compress' }] : [])),
}

export type RuleField = keyof typeof ruleShape
export const RULE_FIELDS = Object.keys(ruleShape) as readonly RuleField[]

export const rulesOf = (
  site: { readonly [Name in RuleField]?: readonly SiteRule[] | undefined },
): readonly SiteRule[] => RULE_FIELDS.flatMap(name => site[name] ?? [])
