/**
 * Site rules (HTTP middleware such as basic auth and rate limits): validates that every node can enforce them, and
 * describes them for `tutti sites`.
 */
import {
  canonicalText,
  findConfig,
  inNamespace,
  namespaceOf,
  type Site,
  type SiteRule,
  type SiteView,
  type State,
} from '../../../../scheduler/index.ts'
import { invalid } from '../../../diagnostics/errors.ts'

/** The limit on regular expressions per workload or Ingress, because every node compiles them. */
const PATTERNS_MAX = 500

type Ruled = Pick<Site, 'pathPattern' | 'trustedProxies' | 'rules'>

const hasRules = ({ pathPattern, trustedProxies, rules }: Ruled): boolean =>
  (pathPattern ?? trustedProxies ?? rules) !== undefined

/** Lazily loads the libraries for patterns and CIDR ranges, which a cluster without rules does not need. */
const loadValidator = async (): Promise<(site: Ruled) => string | null> =>
  (await import('../../../network/sites/rules/validate.ts')).findRuleProblem

type Part = { readonly part: Ruled; readonly site: Site }

/**
 * Returns each distinct pattern, proxy list and rule, keyed by its canonical text. Traefik routers share middlewares,
 * so there are far fewer than sites × rules.
 */
const listParts = (sites: readonly Site[]): ReadonlyMap<string, Part> => {
  const parts = new Map<string, Part>()
  const seen = new Set<SiteRule>()
  for (const site of sites.filter(hasRules)) {
    const { pathPattern, trustedProxies, rules = [] } = site
    const headerRules = rules.filter(({ type }) => type === 'headers')
    const own: readonly Ruled[] = [
      // A site's header rules are also validated together, because nodes limit their total.
      ...(headerRules.length > 1 ? [{ rules: headerRules }] : []),
      ...(pathPattern === undefined ? [] : [{ pathPattern }]),
      ...(trustedProxies === undefined ? [] : [{ trustedProxies }]),
      ...rules.filter(rule => !seen.has(rule)).map(rule => ({ rules: [rule] })),
    ]
    for (const rule of rules) seen.add(rule)
    for (const part of own) parts.set(canonicalText(part), { part, site })
  }
  return parts
}

const hasPattern = ({ part: { pathPattern, rules = [] } }: Part): boolean =>
  pathPattern !== undefined || rules.some(rule => 'pattern' in rule)

/** `before` has the stored sites, whose rules never block a write. Throws E_INVALID. */
export const checkSiteRules = async (before: readonly Site[], after: readonly Site[]): Promise<void> => {
  if (!after.some(hasRules)) return
  const [stored, parts] = [listParts(before), listParts(after)]
  const added = [...parts].flatMap(([text, part]) => (stored.has(text) ? [] : [part]))
  if (added.length === 0) return
  if (added.some(hasPattern) && [...parts.values()].filter(hasPattern).length > PATTERNS_MAX)
    throw invalid(`the sites of a workload or Ingress have at most ${PATTERNS_MAX} different patterns`)
  const findProblem = await loadValidator()
  for (const { part, site } of added) {
    const problem = findProblem(part)
    if (problem === null) continue
    throw invalid({
      message: `the site ${`${site.host || '*'}${site.path ?? ''}`.slice(0, 300)}: ${problem}`,
      why: 'nodes deny all requests of a site whose rules they cannot evaluate, so Tutti has changed nothing',
      try: 'tutti help site-rules',
    })
  }
}

/** Caches the validation result per site. Sites are immutable, and `tutti sites --watch` polls. */
const problems = new WeakMap<SiteView, string | null>()

/** Returns why the site's rules deny every request, or null if no problem is known. */
export const findRulesProblem = async (
  state: Pick<State, 'objects'>,
  site: SiteView,
): Promise<string | null> => {
  if (!hasRules(site)) return null
  if (!problems.has(site)) problems.set(site, (await loadValidator())(site))
  return problems.get(site) ?? findMissingSecret(state, site)
}

const findMissingSecret = (
  state: Pick<State, 'objects'>,
  { rules = [], service }: SiteView,
): string | null => {
  for (const rule of rules) {
    if (rule.type !== 'basic-auth' || rule.secret === undefined) continue
    const { name, key } = rule.secret
    const whole = inNamespace(namespaceOf(service), name)
    const row = findConfig(state, whole, 'secret') ?? findConfig(state, whole)
    if (row === null) return `the secret ${name} with the users of basic auth does not exist`
    if (key !== undefined && !Object.hasOwn(row.spec.data, key))
      return `the secret ${name} has no key ${key} with the users of basic auth`
  }
  return null
}

/** Summarises a rule. Every viewer may read the summary, so it has no user names, hashes, header values or queries. */
export const describeRule = (rule: SiteRule): string => {
  switch (rule.type) {
    case 'ip-filter':
      return rule.allow === undefined ? 'deny-ips' : 'allow-ips'
    case 'headers':
      return rule.request === undefined ? 'response-headers' : 'request-headers'
    case 'rate-limit':
      return `rate-limit ${rule.requests}/${rule.periodMs / 1_000}s`
    case 'body-limit':
      return `body-limit ${rule.bytesMax}`
    default:
      return rule.type
  }
}
