/**
 * Merges the routes of a workload's Traefik routers into sites. Traefik has a router for each scheme and chooses by priority. Tutti has one
 * site for both schemes, and chooses the most exact host and then the longest path. Where the two differ, the stricter result counts.
 */

import type { SiteRule } from '../../model/site.ts'
import { isSame } from '../../primitives/canonical.ts'
import { type LabelSite, placeKeyOf } from './places.ts'
import { escapePattern, restrictsAccess, withRules } from './site-rules.ts'
import { stripRuleOf } from './traefik-middlewares.ts'

export type Route = {
  readonly site: LabelSite
  /** Traefik's: the explicit one, or the length of the rule. */
  readonly priority: number
  readonly isSecure: boolean
  /** From HTTP to HTTPS. */
  readonly redirects: boolean
}

export const ROUTES_MAX = 500

const isDenied = ({ site }: Route): boolean => site.problem !== undefined && site.yields === undefined
const isOpen = ({ site }: Route): boolean => site.problem === undefined
const redirectsHttp = (route: Route): boolean => route.redirects && !route.isSecure && isOpen(route)
const isRedirectOnly = (route: Route): boolean =>
  !restrictsAccess(route.site) &&
  (redirectsHttp(route) || (!route.isSecure && route.site.rules?.some(redirectsAllHttp) === true))

/** Such as `^http://(.*)` and `^http://example.com/(.*)`, which would let requests over HTTPS pass. */
export const redirectsAllHttp = (rule: SiteRule): boolean =>
  rule.type === 'redirect' &&
  /^\^?http:(?:\\?\/){2}(?:\[\^\/\]|[^/])*\/?\(\.[*+]\)\$?$/.test(rule.pattern ?? '')

/** Whether the rule changes which requests reach the pods, or what they ask for. */
const isProtective = (rule: SiteRule): boolean =>
  rule.type === 'headers'
    ? rule.request !== undefined
    : !['hsts', 'compress', 'cors', 'body-limit'].includes(rule.type)

const coversHost = (outer: string, inner: string): boolean =>
  outer === '' || outer === inner || (outer.startsWith('*.') && inner.endsWith(outer.slice(1)))

const coversPath = (outer: LabelSite, inner: LabelSite): boolean =>
  outer.isExact
    ? inner.isExact === true && outer.path === inner.path
    : (inner.path ?? '').startsWith(outer.path ?? '')

/** Whether `outer` matches every request of `inner`, apart from its pattern. */
const covers = ({ site: outer }: Route, { site: inner }: Route): boolean =>
  coversHost(outer.host, inner.host) && coversPath(outer, inner)

/** The route of `winner` for the requests that both match, if Tutti would give those to `loser`. Null: it would not. */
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

/** Adds a route wherever a router with a protection or a pattern outranks a more specific one. Null: there would be too many. */
const withOverlaps = (routes: readonly Route[]): readonly Route[] | null => {
  const open = routes.filter(isOpen)
  const winners = open.filter(({ site }) => site.pathPattern !== undefined || site.rules?.some(isProtective))
  const places = new Map(winners.map(winner => [winner, new Set([placeKeyOf(winner.site)])]))
  const added: Route[] = []
  // The loop also visits the routes that it appends.
  for (const loser of open)
    for (const [winner, known] of places) {
      if (winner.priority < loser.priority) continue
      if (winner.isSecure !== loser.isSecure && !restrictsAccess(winner.site)) continue
      const overlap = findOverlap(winner, loser)
      if (overlap === null || known.has(placeKeyOf(overlap.site))) continue
      known.add(placeKeyOf(overlap.site))
      open.push(overlap)
      if (routes.length + added.push(overlap) > ROUTES_MAX) return null
    }
  return [...routes, ...added]
}

/** Of several routes for one place, the first difference decides. */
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

/** Whether plain HTTP may get the site of `winner`, because `route` serves it with no further protection. */
const servesHttpAs = (route: Route, { site }: Route): boolean =>
  !route.isSecure &&
  !route.redirects &&
  (route.site.rules ?? []).every(
    rule => !isProtective(rule) || site.rules?.some(other => isSame(rule, other)),
  )

/** A site that only strips its own path needs no rule for that, so HAProxy can serve it. */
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

/** Null: the routers make more than ROUTES_MAX routes. */
export const mergeRoutes = (routes: readonly Route[]): readonly LabelSite[] | null => {
  const denied = routes.filter(isDenied)
  const redirecting = routes.filter(redirectsHttp)
  const secureHosts = new Set(routes.filter(({ isSecure }) => isSecure).map(({ site }) => site.host))
  // Beside routers with TLS, a redirect must not expose further paths over HTTPS.
  const serving = withOverlaps(
    routes.filter(route => !isRedirectOnly(route) || !secureHosts.has(route.site.host)),
  )
  if (serving === null) return null
  const places = [...Map.groupBy(serving, ({ site }) => placeKeyOf(site)).values()].map(same =>
    same.toSorted(compareRoutes),
  )
  // Of the patterns at one path, the first that matches counts.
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
