/** Finds the sites whose pods refuse connections. The node that lists the sites connects as its proxy would, so idle sites cost nothing. */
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

/** Each listing opens at most the product of both in connections. The newest sites come first. */
const SITES_MAX = 128
const PODS_MAX = 2

/** The same sites, with a problem for each one whose pods all refuse. */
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
      const place = hasPodAddresses ? (own ?? host) : host
      const pod = id === null ? undefined : state.pods.get(id)
      return place === null || pod === undefined ? [] : [{ ...place, isProxied: place === host, pod }]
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
