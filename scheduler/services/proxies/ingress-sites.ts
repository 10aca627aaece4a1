/**
 * Applies the annotations of an Ingress to its sites, the HTTP routes of Tutti's reverse proxy. Annotations are read
 * from the stored manifest, which also covers an Ingress that an earlier version accepted without validating them.
 */
import type { Labels } from '../../model/meta.ts'
import type { Stored } from '../../model/object.ts'
import type { ServedSite, SiteRule } from '../../model/site.ts'
import { namespaceOf } from '../../names/namespace.ts'
import { reviewSettings, type SettingsReview, type UnsupportedSetting } from '../../validate/settings.ts'
import { SITE_PATTERN_LENGTH_MAX } from '../../validate/site-rules.ts'
import { classifyIngress, requiresHttps } from './ingress-annotations.ts'
import { HOST_VARIABLE, NGINX, translateAnnotations } from './ingress-rules.ts'
import { type LabelSite, literalPrefixOf, trimSlashes } from './matchers.ts'
import { exceedsRulesLength, ingressPatternOf, restrictsAccess, withRules } from './site-rules.ts'
import { OLDER_NODES } from './translation.ts'

export type IngressSite = ServedSite & LabelSite
type IngressReading = SettingsReview & { readonly sites: readonly IngressSite[] }

type Manifest = {
  readonly metadata?: { readonly annotations?: Labels }
  readonly spec?: {
    readonly rules?: readonly { readonly http?: { readonly paths?: readonly { readonly path?: string }[] } }[]
  }
}

/** Matches regular expression metacharacters. The dot is excluded, because it is common in literal paths. */
const PATTERN = /[()[\]{}*+?|^$\\]/

/** Whether ingress-nginx reads the paths as regular expressions. */
export const hasPathPatterns = (annotations: Labels): boolean =>
  /^(?:true|t|1)$/i.test(String(annotations[`${NGINX}use-regex`])) ||
  Boolean(annotations[`${NGINX}rewrite-target`])

/** Maps the stored form of each path, which has no trailing slash, to the path as written in the manifest. */
const readPaths = ({ spec }: Manifest): ReadonlyMap<string, string> => {
  const listOf = <Item>(value: readonly Item[] | undefined): readonly Item[] =>
    Array.isArray(value) ? value : []
  const paths = listOf(spec?.rules).flatMap(rule => listOf(rule?.http?.paths))
  return new Map(paths.map(one => String(one?.path ?? '/')).map(path => [trimSlashes(path), path]))
}

/**
 * `manifest` is the parsed document, which `apply` has not validated. With `hasOlderNodes`, annotations that restrict
 * access are rejected, because older nodes would not enforce them.
 */
export const readIngress = (
  { name, sites = [], siteClass }: Pick<Stored, 'sites' | 'siteClass'> & { readonly name: string },
  manifest: unknown,
  { hasOlderNodes = false }: { readonly hasOlderNodes?: boolean } = {},
): IngressReading => {
  const document = (manifest ?? {}) as Manifest
  const annotations = document.metadata?.annotations ?? {}
  const { rules, settings } = translateAnnotations(
    annotations,
    namespaceOf(name),
    hasOlderNodes ? OLDER_NODES : null,
  )
  // Another Ingress for the same host can make ingress-nginx read every path as a regular expression. So an access
  // restriction must cover everything that the path would then match.
  const readsPatterns = hasPathPatterns(annotations) || restrictsAccess({ rules })
  const paths = readPaths(document)
  const secured = requiresHttps(annotations) ? sites.map(({ https: _https, ...site }) => site) : sites
  const served = secured.map((site): IngressSite => {
    const written = paths.get(trimSlashes(site.path ?? ''))
    const { path = '', ...rest } = site
    const isPattern = readsPatterns && !site.isExact && site.pathPattern === undefined && PATTERN.test(path)
    const placed = isPattern ? { ...rest, ...ingressPatternOf(written ?? path) } : site
    return { ...placed, ...withRules(rules.flatMap(rule => adaptRule(rule, placed, written))) }
  })
  const review = reviewSettings([
    ...classifyIngress(annotations, siteClass, settings),
    ...served.flatMap(classifySite),
    [
      'the size of the annotations',
      exceedsRulesLength(served) ? { refused: 'they apply to too many paths; split the Ingress' } : null,
    ],
  ])
  const [problem] = review.rejections
  return {
    // ingress-nginx tries the longest pattern first.
    sites:
      problem === undefined
        ? served.sort((a, b) => (b.pathPattern?.length ?? 0) - (a.pathPattern?.length ?? 0))
        : secured.map(site => ({ ...widenPattern(site), problem })),
    warnings: [...new Set(review.warnings)],
    rejections: [...new Set(review.rejections)],
  }
}

/**
 * Specializes a rule for one site. `written` is the site's path in the manifest. It is undefined if the site is the
 * default backend, or if its path was translated when it was stored.
 */
const adaptRule = (rule: SiteRule, site: ServedSite, written: string | undefined): readonly SiteRule[] => {
  if (rule.type === 'forward-auth' && site.host !== '' && !site.host.startsWith('*')) {
    const fill = (url: string): string => url.replaceAll(HOST_VARIABLE, site.host)
    const signIn = rule.signInUrl === undefined ? {} : { signInUrl: fill(rule.signInUrl) }
    return [{ ...rule, url: fill(rule.url), ...signIn }]
  }
  if (rule.type !== 'rewrite') return [rule]
  if (site.pathPattern !== undefined) return [{ ...rule, pattern: `${site.pathPattern}.*` }]
  // ingress-nginx does not rewrite a path that equals the target.
  return site.stripsPath || written === undefined || written === rule.to ? [] : [rule]
}

const classifySite = ({
  path = '',
  pathPattern,
  rules = [],
}: IngressSite): readonly (readonly [string, UnsupportedSetting])[] => {
  if (
    rules.some(
      rule => rule.type === 'forward-auth' && `${rule.url} ${rule.signInUrl}`.includes(HOST_VARIABLE),
    )
  )
    return [
      [
        `${HOST_VARIABLE} in auth-url and auth-signin`,
        { refused: 'a rule of the Ingress has a wildcard or no host' },
      ],
    ]
  if ((pathPattern?.length ?? 0) + '.*'.length > SITE_PATTERN_LENGTH_MAX)
    return [
      [
        `the path ${path.slice(0, 80)}`,
        { refused: `a pattern has at most ${SITE_PATTERN_LENGTH_MAX} characters` },
      ],
    ]
  return looksLikePattern(path)
    ? [[`the pattern in the path ${path.slice(0, 80)}`, { warned: LITERAL_PATH }]]
    : []
}

export const LITERAL_PATH = `the path is matched literally; a pattern needs pathType ImplementationSpecific and the annotation ${NGINX}use-regex`

export const looksLikePattern = (path: string): boolean => /[()[\]*^$|]/.test(path)

/**
 * Widens a denied site to the literal prefix of its path, so that the denial covers everything that the path could
 * match as a regular expression.
 */
const widenPattern = (site: ServedSite): ServedSite => {
  const { path = '', isExact: _isExact, isStringPrefix: _isStringPrefix, pathPattern, ...rest } = site
  if (pathPattern === undefined && !PATTERN.test(path)) return site
  const prefix = trimSlashes(literalPrefixOf(path))
  return prefix === '' ? rest : { ...rest, path: prefix }
}
