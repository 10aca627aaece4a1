/**
 * Finds the sites (HTTP ingress routes) whose pods refuse connections. The probe runs only when sites are listed, and
 * connects as the node's proxy would, so idle sites cost nothing.
 */
import {
  listeningPortsOf,
  type NodeId,
  portOfSite,
  type SiteView,
  type State,
  servicesOf,
} from '../../../../scheduler/index.ts'
import type { ApiDeps } from '../../deps.ts'

type Listed = { readonly site: SiteView; readonly problem: string | null }
type Deps = Pick<ApiDeps, 'node' | 'isPortRefused'>

/** One listing opens at most SITES_MAX × PODS_MAX connections. The newest sites are probed. */
const SITES_MAX = 128
const PODS_MAX = 2

/** Returns the same sites, with a problem for each site whose probed pods all refuse connections. */
export const withRefusedPorts = async <Site extends Listed>(
  sites: readonly Site[],
  state: State,
  { node, isPortRefused }: Deps,
): Promise<readonly Site[]> => {
  if (isPortRefused === undefined) return sites
  const services = new Map(servicesOf(state).map(service => [service.name, service]))
  const hasPodAddresses = state.nodes.get(node.id as NodeId)?.network?.pods === 'addresses'

  const findProblem = async (site: SiteView): Promise<string | null> => {
    const served = portOfSite(services.get(site.service), site, id => state.nodes.get(id)?.address)
    const targets = (served?.endpoints ?? []).slice(0, PODS_MAX).flatMap(({ pod: id, own, host }) => {
      const endpoint = hasPodAddresses ? (own ?? host) : host
      const pod = id === null ? undefined : state.pods.get(id)
      return endpoint === null || pod === undefined
        ? []
        : [{ ...endpoint, isProxied: endpoint === host, pod }]
    })
    const [first] = targets
    const refusals = await Promise.all(targets.map(isPortRefused))
    if (first === undefined || refusals.includes(false)) return null
    const published = listeningPortsOf(first.pod).find(({ host }) => first.isProxied && host === first.port)
    const port = published?.container || first.port
    return `port ${port} of the pods refuses connections: the program must listen there on all addresses, or the site must name its port${describeExposed(first.pod.containers[0]?.exposedPorts)}`
  }

  return Promise.all(
    sites.map(async (listed, position) => {
      const isProbed = listed.problem === null && position >= sites.length - SITES_MAX
      return isProbed ? { ...listed, problem: await findProblem(listed.site) } : listed
    }),
  )
}

const describeExposed = (ports: readonly number[] | undefined): string =>
  ports === undefined ? '' : ` (the image exposes ${ports.join(', ') || 'no TCP port'})`
