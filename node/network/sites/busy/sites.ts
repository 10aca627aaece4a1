/** What HAProxy is told of the sites. Every request that needs a decision beyond host and path goes to the node's own proxy. */
import { type SiteView, wildcardOf } from '../../../../scheduler/index.ts'
import type { Certificates } from '../certificates.ts'
import type { SiteEntry, SiteTable } from '../table.ts'
import type { BusyInput } from './haproxy.ts'
import { type BusySite, isPlainHost, isPlainPath } from './haproxy-text.ts'
import { type CheckedPem, checkPem } from './pem.ts'

const isPlainPlace = ({ path, pathPattern, isStringPrefix }: SiteView): boolean =>
  isPlainPath(path) && pathPattern === undefined && !isStringPrefix

/** `isInternal`: whether the firewall has a say about an address. */
export const busyInput = async (
  table: SiteTable,
  certificates: Certificates,
  isInternal: (address: string) => boolean = () => true,
): Promise<BusyInput> => {
  const { entries, denials } = table
  const hosts = new Map(entries.map(({ site }) => [site.host, site]))
  const certified = new Map<string, CheckedPem>()
  for (const host of [...hosts.keys()].filter(isPlainHost)) {
    // One that can't be read concerns no other site.
    const text = await certificates.textFor(host).catch(() => null)
    const pem = text === null ? null : checkPem(text)
    if (pem !== null) certified.set(host, pem)
  }
  // All sites of a host are answered by the same program, or a less exact one would win.
  const odd = new Set(entries.flatMap(({ site, route }) => (route && isPlainPlace(site) ? [] : [site.host])))
  // Other spellings of a protected path lead to its neighbours.
  const protectedHosts = new Set(table.protectedSites.map(({ host }) => host))
  const protectedServices = new Set(table.protectedSites.map(({ service }) => service))
  const describe = ({ site, route }: SiteEntry): readonly BusySite[] => {
    if (route === null || odd.has(site.host)) return []
    const { policy, targets } = route
    // HAProxy does not follow network policies, which decide whether a hand-written endpoint may be used.
    const isGuarded = targets.some(({ node, address }) => node === null && isInternal(address))
    const isOwn =
      policy.sleeper !== null ||
      policy.resolver !== undefined ||
      targets.length === 0 ||
      isGuarded ||
      site.rules !== undefined ||
      site.trustedProxies !== undefined ||
      denials.isNear(site) ||
      protectedHosts.has(site.host) ||
      protectedServices.has(site.service)
    return [
      {
        site,
        targets: isOwn ? null : targets,
        isLeastBusyFirst: policy.isLeastBusyFirst,
        isRedirected: site.https === undefined && certified.has(site.host),
      },
    ]
  }
  // The node's own proxy decides whether the catch-all may have the remaining paths of a host.
  const rests = [...hosts.values()]
    .filter(({ host }) => odd.has(host) || (host !== '' && hosts.has('')))
    .map(({ path: _path, isExact: _isExact, ...site }) => ({
      site,
      targets: null,
      isLeastBusyFirst: false,
      isRedirected: false,
    }))
  return { sites: [...entries.flatMap(describe), ...rests], certificates: byServerName(certified, hosts) }
}

/** The certificate of the catch-all serves those of its own names that no site has. */
const byServerName = (
  certified: ReadonlyMap<string, CheckedPem>,
  hosts: ReadonlyMap<string, unknown>,
): ReadonlyMap<string, string> =>
  new Map(
    [...certified].flatMap(([host, { text, names }]) => {
      const isFree = (name: string): boolean =>
        isPlainHost(name) && !hosts.has(name) && !hosts.has(wildcardOf(name))
      return (host === '' ? names.filter(isFree) : [host]).map(name => [name, text] as const)
    }),
  )
