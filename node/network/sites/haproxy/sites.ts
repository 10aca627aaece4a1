/**
 * Builds HAProxy's input from the routing table. Every request that needs a decision beyond host and path is passed to
 * the daemon's built-in proxy.
 */
import { type SiteView, wildcardOf } from '../../../../scheduler/index.ts'
import type { Certificates } from '../certificates.ts'
import type { SiteEntry, SiteTable } from '../table.ts'
import type { HaproxyInput } from './haproxy.ts'
import { type HaproxySite, isPlainHost, isPlainPath } from './haproxy-text.ts'
import { type CheckedPem, checkPem } from './pem.ts'

const hasPlainMatch = ({ path, pathPattern, isStringPrefix }: SiteView): boolean =>
  isPlainPath(path) && pathPattern === undefined && !isStringPrefix

/** `isInternal` returns whether the proxy's firewall could deny connections to an address. */
export const haproxyInput = async (
  table: SiteTable,
  certificates: Certificates,
  isInternal: (address: string) => boolean = () => true,
): Promise<HaproxyInput> => {
  const { entries, denials } = table
  const hosts = new Map(entries.map(({ site }) => [site.host, site]))
  const certified = new Map<string, CheckedPem>()
  for (const host of [...hosts.keys()].filter(isPlainHost)) {
    // An unreadable certificate must not affect other sites.
    const text = await certificates.textFor(host).catch(() => null)
    const pem = text === null ? null : checkPem(text)
    if (pem !== null) certified.set(host, pem)
  }
  // Hosts with a site that HAProxy cannot match. The built-in proxy serves all sites of such a host, because a less
  // specific site would otherwise match in HAProxy.
  const complex = new Set(
    entries.filter(one => !one.route || !hasPlainMatch(one.site)).map(one => one.site.host),
  )
  // Alternative spellings of a protected path, such as `/ADMIN`, match other sites of the same host or service. The
  // built-in proxy must check those sites too.
  const protectedHosts = new Set(table.protectedSites.map(({ host }) => host))
  const protectedServices = new Set(table.protectedSites.map(({ service }) => service))
  const describe = ({ site, route }: SiteEntry): readonly HaproxySite[] => {
    if (route === null || complex.has(site.host)) return []
    const { policy, targets } = route
    // HAProxy does not enforce network policies, which decide whether a manual endpoint may be used.
    const isGuarded = targets.some(({ node, address }) => node === null && isInternal(address))
    const isBuiltIn =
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
        targets: isBuiltIn ? null : targets,
        isLeastConnections: policy.isLeastConnections,
        isRedirected: site.https === undefined && certified.has(site.host),
      },
    ]
  }
  // For the remaining paths of a host, the built-in proxy decides whether the catch-all site may serve them.
  const fallbacks = [...hosts.values()]
    .filter(({ host }) => complex.has(host) || (host !== '' && hosts.has('')))
    .map(({ path: _path, isExact: _isExact, ...site }) => ({
      site,
      targets: null,
      isLeastConnections: false,
      isRedirected: false,
    }))
  return { sites: [...entries.flatMap(describe), ...fallbacks], certificates: byServerName(certified, hosts) }
}

/**
 * Keys certificates by server name (SNI). The catch-all site's certificate is used for those of its DNS names that no
 * other site has.
 */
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
