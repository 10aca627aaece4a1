/**
 * Converts the `rules` of a site in a spec back to the equivalent workload file fields. The input is not validated yet.
 */
import { isMap, omitUndefined } from '../../../api/manifests/json.ts'
import { RULE_FIELDS, type RuleField } from './site-rule-fields.ts'

type Fields = Readonly<Record<string, unknown>>
type RuleFields = { readonly [Name in RuleField]?: unknown }

/** Returns `fields`, or null if the rule has other fields that would be lost. */
const only = (fields: RuleFields, rest: Fields): RuleFields | null =>
  Object.keys(rest).length === 0 ? fields : null

const renamed = (fields: Fields, names: Readonly<Record<string, string>>): Fields =>
  Object.fromEntries(
    Object.entries(fields).map(([name, value]) => [Object.hasOwn(names, name) ? names[name] : name, value]),
  )

/** Returns null if no file field can express the rule. */
const fieldsOfRule = ({ type, ...rule }: Fields): RuleFields | null => {
  switch (type) {
    case 'hsts':
      return {
        hsts: renamed(rule, {
          maxAgeSeconds: 'maxAge',
          includesSubdomains: 'includeSubdomains',
          isPreloaded: 'preload',
        }),
      }
    case 'headers': {
      const { request, response, ...rest } = rule
      return only({ responseHeaders: response, requestHeaders: request }, rest)
    }
    case 'ip-filter': {
      const { allow, deny, ...rest } = rule
      return only({ denyIps: deny, allowIps: allow }, rest)
    }
    case 'rate-limit': {
      const { requests, periodMs, ...rest } = rule
      const period = Number(periodMs) % 1_000 === 0 ? `${Number(periodMs) / 1_000}s` : `${Number(periodMs)}ms`
      return { rateLimit: { rate: `${Number(requests)}/${period}`, ...rest } }
    }
    case 'redirect':
    case 'rewrite':
      return { [type]: [rule] }
    case 'cors':
      return {
        cors: renamed(rule, {
          exposedHeaders: 'exposeHeaders',
          allowsCredentials: 'credentials',
          maxAgeSeconds: 'maxAge',
        }),
      }
    case 'body-limit': {
      const { bytesMax = null, ...rest } = rule
      return only({ bodyLimit: bytesMax }, rest)
    }
    case 'basic-auth': {
      const { secret, ...rest } = renamed(rule, { removesHeader: 'removeHeader' })
      return {
        basicAuth: {
          ...rest,
          ...(isMap(secret) ? renamed(secret, { name: 'secret' }) : omitUndefined({ secret })),
        },
      }
    }
    case 'forward-auth':
      return { forwardAuth: renamed(rule, { signInUrl: 'signIn' }) }
    case 'compress':
      return only({ compress: true }, rule)
    default:
      return null
  }
}

/** Returns the site unchanged if the conversion would reorder or drop a rule. Validation then rejects `rules`. */
export const withRuleFields = (site: Fields): Fields => {
  const { rules, ...others } = site
  if (!Array.isArray(rules)) return site
  const folded: Record<string, unknown> = {}
  let last = -1
  for (const rule of rules) {
    const fields = isMap(rule) ? fieldsOfRule(rule) : null
    if (fields === null) return site
    for (const [name, value] of Object.entries(omitUndefined(fields))) {
      const rank = RULE_FIELDS.indexOf(name as RuleField)
      const continuesList = rank === last && (name === 'redirect' || name === 'rewrite')
      if (name in others || (rank <= last && !continuesList)) return site
      if (continuesList) (folded[name] as unknown[]).push(...(value as readonly unknown[]))
      else folded[name] = value
      last = rank
    }
  }
  return { ...others, ...folded }
}
