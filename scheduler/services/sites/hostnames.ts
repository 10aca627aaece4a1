/**
 * Hostname ownership. A hostname belongs to the first namespace with a site (an HTTP route) for it, for as long as that
 * namespace has one. Sites from earlier versions have no claim, so those that already share a hostname keep working.
 * The API rejects only new conflicts.
 */
import { namespaceOf } from '../../names/namespace.ts'
import type { State } from '../../state/state.ts'
import { routeKeyOf } from '../proxies/matchers.ts'
import { restrictsAccess } from '../proxies/site-rules.ts'
import { claimantOf, isHostSharedWith } from './host-claims.ts'
import { type SiteView, sitesOf } from './sites.ts'

/** Returns the wildcard that matches a host: `*.example.com` for `shop.example.com`. */
export const wildcardOf = (host: string): string => `*${host.slice(Math.max(0, host.indexOf('.')))}`

const indexes = new WeakMap<readonly SiteView[], ReadonlyMap<string, readonly SiteView[]>>()

type Placed = Pick<SiteView, 'host' | 'path' | 'isExact' | 'pathPattern' | 'yields' | 'isForeign'>

/**
 * Whether a site occupies its hostname. A site whose hostname belongs to another namespace does not. Nor does a
 * catch-all (empty host) that stands in for a rule that Tutti cannot evaluate.
 */
const holdsHost = ({ host, yields, isForeign }: Placed): boolean => !isForeign && (host !== '' || !yields)

/** Groups the sites that occupy a hostname by host, oldest first. No other site is in the routing table. */
export const sitesByHost = (sites: readonly SiteView[]): ReadonlyMap<string, readonly SiteView[]> => {
  const index = indexes.get(sites) ?? Map.groupBy(sites.filter(holdsHost), ({ host }) => host)
  indexes.set(sites, index)
  return index
}

/**
 * Lists the namespaces with sites for exactly this hostname, owner first. Pass `all` when calling in a loop, because
 * `sitesOf` is not cached for a draft of the state.
 */
export const findHostNamespaces = (state: State, host: string, all = sitesOf(state)): readonly string[] => {
  const sites = sitesByHost(all).get(host) ?? []
  const using = [...new Set(sites.map(({ service }) => namespaceOf(service)))]
  const claimed = using.filter(namespace => namespace === claimantOf(state, host))
  const unshared = using.filter(namespace => !isHostSharedWith(state, host, namespace))
  return [...new Set([...claimed, ...unshared, ...using])]
}

/**
 * Returns the hostname of another namespace that prevents `namespace` from adding a site for `host`, or null. A
 * wildcard conflicts with the names that it matches. The catch-all conflicts only with itself, because it never gets
 * requests for the hostnames of other namespaces.
 */
export const findHostConflict = (
  state: State,
  host: string,
  namespace: string,
  all: readonly SiteView[],
): string | null => {
  if (isHostSharedWith(state, host, namespace)) return null
  const [owner] = findHostNamespaces(state, host, all)
  if (owner !== undefined) return owner === namespace ? null : host
  if (host === '') return null
  const overlapping = host.startsWith('*.')
    ? [...sitesByHost(all).keys()].filter(other => other !== '' && wildcardOf(other) === host)
    : [wildcardOf(host)]
  const isForeign = (other: string): boolean =>
    (findHostNamespaces(state, other, all)[0] ?? namespace) !== namespace &&
    !isHostSharedWith(state, other, namespace)
  return overlapping.find(isForeign) ?? null
}

export type HostOverlap = { readonly host: string; readonly namespaces: readonly string[] }

/** Lists the hostnames that several namespaces use although no admin has shared them. */
export const findHostOverlaps = (state: State): readonly HostOverlap[] =>
  [...sitesByHost(sitesOf(state)).keys()].flatMap(host => {
    const [owner = '', ...others] = findHostNamespaces(state, host)
    const unshared = others.filter(namespace => !isHostSharedWith(state, host, namespace))
    const wildcard = wildcardOf(host)
    const [above = owner] = host === '' ? [] : findHostNamespaces(state, wildcard)
    const isAdmitted =
      above === owner ||
      isHostSharedWith(state, wildcard, owner) ||
      [owner, above].some(namespace => isHostSharedWith(state, host, namespace)) ||
      isHostSharedWith(state, wildcard, above)
    return [
      ...(unshared.length === 0 ? [] : [{ host, namespaces: [owner, ...unshared] }]),
      ...(isAdmitted ? [] : [{ host: `${host} (${wildcard})`, namespaces: [owner, above] }]),
    ]
  })

/** Lists the hostnames of the sites in `after` whose host and path are not in `before`. */
export const findAddedHosts = (before: readonly Placed[], after: readonly Placed[]): readonly string[] => {
  const known = new Set(before.filter(holdsHost).map(routeKeyOf))
  const added = after.filter(site => holdsHost(site) && !known.has(routeKeyOf(site)))
  return [...new Set(added.map(({ host }) => host))]
}

/** Maps each shadowed site to the site with the same host and path that is served instead. */
export const findShadowingSites = (sites: readonly SiteView[]): ReadonlyMap<SiteView, SiteView> => {
  const winners = new Map<string, SiteView>()
  const holders = sites.filter(holdsHost)
  for (const site of holders) {
    const known = winners.get(routeKeyOf(site))
    if (known === undefined || takesPrecedence(site, known)) winners.set(routeKeyOf(site), site)
  }
  return new Map(
    holders.flatMap(site => {
      const winner = winners.get(routeKeyOf(site))!
      return winner === site ? [] : [[site, winner] as const]
    }),
  )
}

const strictnessOf = (site: SiteView): number =>
  site.problem !== undefined ? 2 : restrictsAccess(site) ? 1 : 0

/** The older site wins, unless it yields, or the younger site is stricter and in the same namespace. */
const takesPrecedence = (younger: SiteView, older: SiteView): boolean =>
  younger.yields === undefined &&
  (older.yields === true ||
    (strictnessOf(younger) > strictnessOf(older) &&
      namespaceOf(younger.service) === namespaceOf(older.service)))
