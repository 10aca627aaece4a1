/**
 * Predicates on site rules, the middlewares of Tutti's reverse proxy, and builders for the RE2 patterns that translated
 * rules use.
 */
import type { Site, SiteRule } from '../../model/site.ts'
import { literalPrefixOf } from './matchers.ts'

type Ruled = Pick<Site, 'rules'>

/** Whether the site admits only some clients. */
export const restrictsAccess = ({ rules = [] }: Ruled): boolean =>
  rules.some(({ type }) => type === 'basic-auth' || type === 'forward-auth' || type === 'ip-filter')

/** Matches the scheme, as group 1, and the authority of every URL. Replacing it keeps the path and the query. */
export const ORIGIN_PATTERN = '^(https?)://[^/]*'
/** Matches every URL. Groups: 1 scheme, 2 host, 3 path and query, 4 path. */
export const URL_PATTERN = '^(https?)://([^/:]*)[^/]*(([^?]*).*)$'

/**
 * Returns the target if the site redirects every request, and therefore needs no pods. Null if requests may reach pods.
 */
export const findRedirectTarget = ({ rules = [] }: Ruled): string | null => {
  for (const rule of rules)
    if (
      rule.type === 'redirect' &&
      [undefined, ORIGIN_PATTERN, `${ORIGIN_PATTERN}.*`, URL_PATTERN].includes(rule.pattern)
    )
      return rule.to
  return null
}

export const escapePattern = (text: string): string => text.replace(/[.()[\]{}*+?|^$\\]/g, '\\$&')

export const escapeReplacement = (text: string): string => text.replaceAll('$', '$$$$')

/** Formats a capture group reference, in braces so that a letter may follow it. */
export const groupReference = (group: number | string): string => `\${${group}}`

export const stringPrefixOf = (path: string): Pick<Site, 'path' | 'isStringPrefix'> =>
  path === '' || path === '/' ? {} : { path, isStringPrefix: true }

/**
 * Builds the matcher for a path that ingress-nginx reads as a regular expression: anchored at the start, and
 * case-insensitive.
 */
export const ingressPatternOf = (path: string): Pick<Site, 'path' | 'isStringPrefix' | 'pathPattern'> => ({
  ...stringPrefixOf(literalPrefixOf(path)),
  pathPattern: `(?i)^(?:${path})`,
})

/** Builds a site's `rules` field, which is omitted if there are no rules. */
export const withRules = (rules: readonly SiteRule[]): Ruled => (rules.length === 0 ? {} : { rules })

/**
 * Limits the total JSON length of the rules of all sites of a workload or Ingress. One setting may apply to hundreds of
 * sites, and nodes compile it for each.
 */
export const SITE_RULES_LENGTH_MAX = 2 * 1024 * 1024

export const exceedsRulesLength = (sites: readonly Ruled[]): boolean => {
  const all = sites.flatMap(({ rules = [] }) => rules)
  const lengths = new Map([...new Set(all)].map(rule => [rule, JSON.stringify(rule).length]))
  return all.reduce((sum, rule) => sum + lengths.get(rule)!, 0) > SITE_RULES_LENGTH_MAX
}
