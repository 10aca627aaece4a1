/**
 * The sites of an Ingress with the effect of its annotations. Only the manifest has those, also of an Ingress that an earlier version accepted
 * without checking them.
 */
import type { Labels } from '../../model/meta.ts'
import type { Stored } from '../../model/object.ts'
import type { ServedSite, SiteRule } from '../../model/site.ts'
import { namespaceOf } from '../../names/namespace.ts'
import { reviewSettings, type SettingsReview, type UnsupportedSetting } from '../../validate/settings.ts'
import { SITE_PATTERN_LENGTH_MAX } from '../../validate/site-rules.ts'
import { classifyIngress, requiresHttps } from './ingress-annotations.ts'
import { HOST_VARIABLE, NGINX, translateAnnotations } from './ingress-rules.ts'
import { type LabelSite, literalPrefixOf, trimSlashes } from './places.ts'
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

/** A dot alone does not make a path a pattern. */
const PATTERN = /[()[\]{}*+?|^$\\]/

/** Whether ingress-nginx reads the paths as regular expressions. */
export const hasPathPatterns = (annotations: Labels): boolean =>
  /^(?:true|t|1)$/i.test(String(annotations[`${NGINX}use-regex`])) ||
  Boolean(annotations[`${NGINX}rewrite-target`])

/** The paths as they were written, by their stored form, which has no trailing slash. */
const readPaths = ({ spec }: Manifest): ReadonlyMap<string, string> => {
  const listOf = <Item>(value: readonly Item[] | undefined): readonly Item[] =>
    Array.isArray(value) ? value : []
  const paths = listOf(spec?.rules).flatMap(rule => listOf(rule?.http?.paths))
  return new Map(paths.map(one => String(one?.path ?? '/')).map(path => [trimSlashes(path), path]))
}

/** `manifest`: the parsed document, which the log has not checked. `hasOlderNodes`: protective annotations are rejections. */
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
  // Another Ingress of the host can make ingress-nginx read every path as a pattern, so a protection covers what the pattern matches.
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

/** `written`: the site's path in the manifest. Undefined: the site is the default backend, or its path was translated when it was stored. */
const adaptRule = (rule: SiteRule, site: ServedSite, written: string | undefined): readonly SiteRule[] => {
  if (rule.type === 'forward-auth' && site.host !== '' && !site.host.startsWith('*')) {
    const fill = (url: string): string => url.replaceAll(HOST_VARIABLE, site.host)
    return [
      {
        ...rule,
        url: fill(rule.url),
        ...(rule.signInUrl === undefined ? {} : { signInUrl: fill(rule.signInUrl) }),
      },
    ]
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

/** A denial covers everything that the path could match as a regular expression. */
const widenPattern = (site: ServedSite): ServedSite => {
  const { path = '', isExact: _isExact, isStringPrefix: _isStringPrefix, pathPattern, ...rest } = site
  if (pathPattern === undefined && !PATTERN.test(path)) return site
  const prefix = trimSlashes(literalPrefixOf(path))
  return prefix === '' ? rest : { ...rest, path: prefix }
}
