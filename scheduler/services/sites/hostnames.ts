/**
 * Which namespace a hostname belongs to. A hostname belongs to the first namespace with a site for it, for as long as that namespace has one.
 * Sites of earlier versions have no claim, so those that already share a hostname keep working. The API rejects only new ones.
 */
import { namespaceOf } from '../../names/namespace.ts'
import type { State } from '../../state/state.ts'
import { placeKeyOf } from '../proxies/places.ts'
import { restrictsAccess } from '../proxies/site-rules.ts'
import { claimantOf, isHostSharedWith } from './host-claims.ts'
import { type SiteView, sitesOf } from './sites.ts'

/** `*.example.com` for `shop.example.com`. */
export const wildcardOf = (host: string): string => `*${host.slice(Math.max(0, host.indexOf('.')))}`

const indexes = new WeakMap<readonly SiteView[], ReadonlyMap<string, readonly SiteView[]>>()

type Placed = Pick<SiteView, 'host' | 'path' | 'isExact' | 'pathPattern' | 'yields' | 'isForeign'>

/** A rule that Tutti cannot evaluate does not hold the catch-all. */
const holdsHost = ({ host, yields, isForeign }: Placed): boolean => !isForeign && (host !== '' || !yields)

/** The sites that hold each hostname, oldest first. No other site is in the routing table. */
export const sitesByHost = (sites: readonly SiteView[]): ReadonlyMap<string, readonly SiteView[]> => {
  const known = indexes.get(sites)
  if (known !== undefined) return known
  const index = new Map<string, SiteView[]>()
  for (const site of sites.filter(holdsHost)) {
    const same = index.get(site.host) ?? []
    index.set(site.host, same)
    same.push(site)
  }
  indexes.set(sites, index)
  return index
}

/** The namespaces with sites for exactly this hostname. The first is its owner. `all`: pass it in loops, because a draft of the state has no cache. */
export const findHostNamespaces = (state: State, host: string, all = sitesOf(state)): readonly string[] => {
  const sites = sitesByHost(all).get(host) ?? []
  const present = [...new Set(sites.map(({ service }) => namespaceOf(service)))]
  const claimed = present.filter(namespace => namespace === claimantOf(state, host))
  const unshared = present.filter(namespace => !isHostSharedWith(state, host, namespace))
  return [...new Set([...claimed, ...unshared, ...present])]
}

/**
 * The hostname of another namespace that keeps `namespace` from adding a site for `host`, or null. A wildcard conflicts with the names that it
 * matches. The catch-all conflicts only with itself, because it never gets requests for the hostnames of other namespaces.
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

/** Hostnames that several namespaces use without an admin's share. */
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

/** The hostnames of the sites in `after` whose host and path are not in `before`. */
export const findAddedHosts = (before: readonly Placed[], after: readonly Placed[]): readonly string[] => {
  const known = new Set(before.filter(holdsHost).map(placeKeyOf))
  const added = after.filter(site => holdsHost(site) && !known.has(placeKeyOf(site)))
  return [...new Set(added.map(({ host }) => host))]
}

/** For each site that another one with the same host and path keeps from being served, that other site. */
export const findShadowingSites = (sites: readonly SiteView[]): ReadonlyMap<SiteView, SiteView> => {
  const winners = new Map<string, SiteView>()
  const holders = sites.filter(holdsHost)
  for (const site of holders) {
    const known = winners.get(placeKeyOf(site))
    if (known === undefined || takesPrecedence(site, known)) winners.set(placeKeyOf(site), site)
  }
  return new Map(
    holders.flatMap(site => {
      const winner = winners.get(placeKeyOf(site))!
      return winner === site ? [] : [[site, winner] as const]
    }),
  )
}

const strictnessOf = (site: SiteView): number =>
  site.problem !== undefined ? 2 : restrictsAccess(site) ? 1 : 0

/** The older site wins, but a stricter one takes the place of the other sites of its own namespace. */
const takesPrecedence = (younger: SiteView, older: SiteView): boolean =>
  younger.yields === undefined &&
  (older.yields === true ||
    (strictnessOf(younger) > strictnessOf(older) &&
      namespaceOf(younger.service) === namespaceOf(older.service)))
