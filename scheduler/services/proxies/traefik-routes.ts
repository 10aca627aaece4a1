/**
 * Merges the routes of a workload's Traefik routers into sites, the HTTP routes of Tutti's reverse proxy. Traefik has
 * one router per scheme, and picks by priority. Tutti has one site for both schemes, and picks the most specific host
 * and then the longest path. Where the two would differ, the stricter result applies.
 */

import type { SiteRule } from '../../model/site.ts'
import { isSame } from '../../primitives/canonical.ts'
import { coversPath, type LabelSite, routeKeyOf } from './matchers.ts'
import { escapePattern, restrictsAccess, withRules } from './site-rules.ts'
import { stripRuleOf } from './traefik-middlewares.ts'

export type Route = {
  readonly site: LabelSite
  /** Traefik's priority: the explicit value, or else the length of the rule. */
  readonly priority: number
  readonly isSecure: boolean
  /** The router redirects HTTP to HTTPS. */
  readonly redirects: boolean
}

export const ROUTES_MAX = 500

const isDenied = ({ site }: Route): boolean => site.problem !== undefined && site.yields === undefined
const isOpen = ({ site }: Route): boolean => site.problem === undefined
const redirectsHttp = (route: Route): boolean => route.redirects && !route.isSecure && isOpen(route)
const isRedirectOnly = (route: Route): boolean =>
  !restrictsAccess(route.site) &&
  (redirectsHttp(route) || (!route.isSecure && route.site.rules?.some(redirectsAllHttp) === true))

/**
 * Whether a rule redirects all plain HTTP requests and no HTTPS request, as `^http://(.*)` and
 * `^http://example.com/(.*)` do.
 */
export const redirectsAllHttp = (rule: SiteRule): boolean =>
  rule.type === 'redirect' &&
  /^\^?http:(?:\\?\/){2}(?:\[\^\/\]|[^/])*\/?\(\.[*+]\)\$?$/.test(rule.pattern ?? '')

/** Whether the rule changes which requests reach the pods, or modifies those requests. */
const isProtective = (rule: SiteRule): boolean =>
  rule.type === 'headers'
    ? rule.request !== undefined
    : !['hsts', 'compress', 'cors', 'body-limit'].includes(rule.type)

const coversHost = (outer: string, inner: string): boolean =>
  outer === '' || outer === inner || (outer.startsWith('*.') && inner.endsWith(outer.slice(1)))

/** Whether `outer` matches every request that `inner` matches, ignoring path patterns. */
const covers = ({ site: outer }: Route, { site: inner }: Route): boolean =>
  coversHost(outer.host, inner.host) && coversPath(outer, inner)

/**
 * Returns a copy of `winner` for the requests that both routes match, if Tutti would otherwise route them to `loser`.
 * Null if it would not.
 */
const findOverlap = (winner: Route, loser: Route): Route | null => {
  const [high, low] = [winner.site, loser.site]
  if (!coversHost(high.host, low.host)) return null
  const narrow = coversPath(high, low) ? low : high.host !== low.host && coversPath(low, high) ? high : null
  if (narrow === null) return null
  const { path: _path, isExact: _isExact, isStringPrefix: _isStringPrefix, ...rest } = high
  const { path, isExact, isStringPrefix } = narrow
  const pathPattern = high.pathPattern ?? low.pathPattern
  const place = Object.entries({ path, isExact, isStringPrefix, pathPattern }).filter(
    ([, value]) => value !== undefined,
  )
  return { ...winner, site: { ...rest, host: low.host, ...Object.fromEntries(place) } }
}

/**
 * Adds a route wherever a router with a protective rule or a pattern has priority over a more specific router. Returns
 * null if that exceeds `ROUTES_MAX`.
 */
const withOverlaps = (routes: readonly Route[]): readonly Route[] | null => {
  const open = routes.filter(isOpen)
  const winners = open.filter(({ site }) => site.pathPattern !== undefined || site.rules?.some(isProtective))
  const places = new Map(winners.map(winner => [winner, new Set([routeKeyOf(winner.site)])]))
  const added: Route[] = []
  // The loop also visits the routes that it appends.
  for (const loser of open)
    for (const [winner, known] of places) {
      if (winner.priority < loser.priority) continue
      if (winner.isSecure !== loser.isSecure && !restrictsAccess(winner.site)) continue
      const overlap = findOverlap(winner, loser)
      if (overlap === null || known.has(routeKeyOf(overlap.site))) continue
      known.add(routeKeyOf(overlap.site))
      open.push(overlap)
      if (routes.length + added.push(overlap) > ROUTES_MAX) return null
    }
  return [...routes, ...added]
}

/**
 * Ranks routes with the same host and path. The first criterion in which they differ decides, and the higher value
 * wins.
 */
const PREFERENCES: readonly ((route: Route) => boolean | number)[] = [
  isDenied,
  isOpen,
  ({ site }) => restrictsAccess(site),
  route => !isRedirectOnly(route),
  ({ isSecure }) => isSecure,
  ({ priority }) => priority,
  ({ site }) => site.rules?.length ?? 0,
]

const compareRoutes = (a: Route, b: Route): number =>
  PREFERENCES.map(rank => Number(rank(b)) - Number(rank(a))).find(difference => difference !== 0) ?? 0

/**
 * Whether the chosen site (the second argument) may be served over plain HTTP: `route` serves HTTP, and has no
 * protective rule that the site lacks.
 */
const servesHttpAs = (route: Route, { site }: Route): boolean =>
  !route.isSecure &&
  !route.redirects &&
  (route.site.rules ?? []).every(
    rule => !isProtective(rule) || site.rules?.some(other => isSame(rule, other)),
  )

/**
 * Replaces a rule that only strips the site's own path with the `stripsPath` flag, so that HAProxy can serve the site.
 */
const withStrippedPath = (site: LabelSite): LabelSite => {
  const { rules = [], ...rest } = site
  const strip = stripRuleOf([escapePattern(site.path ?? '')])
  const others = rules.filter(rule => !isSame(rule, strip))
  const seesPath = others.some(
    ({ type }) => type === 'rewrite' || type === 'redirect' || type === 'forward-auth',
  )
  return others.length !== rules.length - 1 || seesPath
    ? site
    : { ...rest, stripsPath: true, ...withRules(others) }
}

/** Returns null if the routers produce more than `ROUTES_MAX` routes. */
export const mergeRoutes = (routes: readonly Route[]): readonly LabelSite[] | null => {
  const denied = routes.filter(isDenied)
  const redirecting = routes.filter(redirectsHttp)
  const secureHosts = new Set(routes.filter(({ isSecure }) => isSecure).map(({ site }) => site.host))
  // Drop redirect-only routes for hosts that have TLS routers, because they would expose further paths over HTTPS.
  const serving = withOverlaps(
    routes.filter(route => !isRedirectOnly(route) || !secureHosts.has(route.site.host)),
  )
  if (serving === null) return null
  const places = [...Map.groupBy(serving, ({ site }) => routeKeyOf(site)).values()].map(same =>
    same.toSorted(compareRoutes),
  )
  // Sort patterns by priority, because among the patterns for one path the first match wins.
  const patternRankOf = ([route]: readonly Route[]): number =>
    route!.site.pathPattern === undefined ? 0 : route!.priority
  return places
    .sort((a, b) => patternRankOf(b) - patternRankOf(a))
    .map(same => {
      const route = same[0]!
      const outranks = (other: Route): boolean => other.priority >= route.priority && covers(other, route)
      const outranking = isDenied(route) ? undefined : denied.find(outranks)
      const { yields: _yields, rules: _rules, ...unyielding } = route.site
      const site =
        outranking === undefined
          ? withStrippedPath(route.site)
          : { ...unyielding, problem: outranking.site.problem! }
      const open = same.filter(isOpen)
      const allowsHttp =
        (open.length > 0 ? open : same).some(one => servesHttpAs(one, route)) && !redirecting.some(outranks)
      return allowsHttp ? { ...site, https: 'optional' } : site
    })
}
