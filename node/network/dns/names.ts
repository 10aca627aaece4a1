/**
 * Indexes the cluster's DNS names by domain and address. The index is built once per network view, and serves many
 * queries. Pure.
 */
import {
  bareName,
  DEFAULT_NAMESPACE,
  inNamespace,
  isInRange,
  type NamedPod,
  namespaceOf,
  type ServiceMember,
  type ServiceView,
} from '../../../scheduler/index.ts'
import { rowId } from '../../encoding/row-id.ts'
import type { NetworkNode, NetworkView } from '../view.ts'

export type Names = {
  /** Services by domain, such as `web.shop`. */
  readonly services: ReadonlyMap<string, ServiceView>
  /** Services by virtual IP. */
  readonly addresses: ReadonlyMap<string, ServiceView>
  /** Pods by address. */
  readonly pods: ReadonlyMap<string, NamedPod>
  /** The owners of each name within a Docker-style network: by network (`shop/default`), then by name. */
  readonly networks: ReadonlyMap<string, ReadonlyMap<string, NameOwners>>
  /** Node addresses by node ID. */
  readonly nodes: ReadonlyMap<string, string>
  /**
   * By workload, the pods that belong to a network and are not stopping, whether ready or not. Excludes pods on dead
   * nodes.
   */
  readonly running: ReadonlyMap<string, readonly NamedPod[]>
  /** Whether the address is in the pod or service CIDR, which upstream servers know nothing about. */
  isOwn(address: string): boolean
}

/** The services and pods that share one name within a network. */
export type NameOwners = {
  readonly services: readonly ServiceView[]
  /** Pods that have the name individually, as their hostname or container ID, rather than through their service. */
  readonly pods: readonly NamedPod[]
}

export const indexNames = ({ cluster, ranges, self, others, services, pods }: NetworkView): Names => ({
  services: new Map(services.map(service => [domainOf(service.name), service])),
  addresses: new Map(
    services.flatMap(service => (service.address === null ? [] : [[service.address, service]])),
  ),
  pods: new Map(pods.map(pod => [pod.address, pod])),
  networks: indexNetworks(services, pods, cluster),
  nodes: new Map([self, ...others].map(node => [node.id, node.address])),
  running: findRunning(pods, [self, ...others]),
  isOwn: address => isInRange(address, ranges.pods) || isInRange(address, ranges.services),
})

const findRunning = (pods: readonly NamedPod[], nodes: readonly NetworkNode[]): Names['running'] => {
  const alive = new Set(nodes.filter(({ isAlive }) => isAlive).map(({ id }) => id))
  return Map.groupBy(
    pods.filter(({ runsOn }) => runsOn !== undefined && alive.has(runsOn)),
    ({ workload }) => workload,
  )
}

/**
 * The domain of a workload, such as `web.shop`. It is lowercased, because workload names may have uppercase letters and
 * DNS is case-insensitive.
 */
export const domainOf = (name: string): string => `${bareName(name)}.${namespaceOf(name)}`.toLowerCase()

/** The sender of a DNS query. Short names are resolved in its networks first, and then in its namespace. */
export type DnsClient = {
  readonly namespace: string
  readonly networks: readonly string[]
  /** Docker links: aliases for workloads of the client's namespace that only this client can resolve. */
  readonly links?: Readonly<Record<string, string>>
  /** Set if the client is a Docker container. It resolves other containers only through a shared network. */
  readonly isContainer?: true
  /** Set if the client is isolated by network. It resolves other isolated workloads only through a shared network. */
  readonly isSeparate?: true
  /** Set if all of the client's networks are internal. Its queries must then not be forwarded upstream. */
  readonly isInternal?: true
  readonly pod?: NamedPod
}

/** Finds a pod of this node whose address is not yet in the replicated state. */
export type FindStartingPod = (address: string) => NamedPod | undefined

/**
 * Identifies a client by its source address. A client that is not a pod is treated as being in the default namespace.
 */
export const clientAt = ({ pods }: Names, address: string, findStarting?: FindStartingPod): DnsClient => {
  const pod = pods.get(address) ?? findStarting?.(address)
  if (pod === undefined) return { namespace: DEFAULT_NAMESPACE, networks: [] }
  return {
    namespace: namespaceOf(pod.workload),
    networks: pod.networks.map(({ name }) => name),
    ...(pod.links === undefined ? {} : { links: pod.links }),
    ...(pod.container === undefined ? {} : { isContainer: true }),
    ...(pod.isSeparate ? { isSeparate: true } : {}),
    ...(pod.isInternal ? { isInternal: true } : {}),
    pod,
  }
}

const NO_OWNERS: NameOwners = { services: [], pods: [] }

const indexNetworks = (
  services: readonly ServiceView[],
  pods: readonly NamedPod[],
  cluster: string,
): Names['networks'] => {
  const networks = new Map<string, Map<string, NameOwners>>()
  const namesIn = (owner: string, network: string): Map<string, NameOwners> => {
    const key = inNamespace(namespaceOf(owner), network)
    const known = networks.get(key) ?? new Map<string, NameOwners>()
    networks.set(key, known)
    return known
  }
  for (const service of services)
    for (const { name: network, aliases } of service.networks) {
      const known = namesIn(service.name, network)
      for (const name of new Set([bareName(service.name), ...aliases].map(plain))) {
        const others = known.get(name) ?? NO_OWNERS
        known.set(name, { ...others, services: [...others.services, service] })
      }
    }
  for (const pod of pods)
    for (const { name: network } of pod.networks) {
      const known = namesIn(pod.workload, network)
      for (const name of new Set([shortIdOf(pod, cluster), ...(pod.hostname ? [plain(pod.hostname)] : [])])) {
        const others = known.get(name) ?? NO_OWNERS
        known.set(name, { ...others, pods: [...others.pods, pod] })
      }
    }
  return networks
}

/** The length of a container ID as `docker ps` prints it. */
const SHORT_ID_LENGTH = 12
const shortIds = new WeakMap<NamedPod, string>()

const shortIdOf = (pod: NamedPod, cluster: string): string => {
  const { pod: id, container } = pod
  const known = shortIds.get(pod)
  if (known !== undefined) return known
  const fullId = container === undefined ? id : rowId(cluster, container)
  const short = fullId.slice(0, SHORT_ID_LENGTH)
  shortIds.set(pod, short)
  return short
}

/** Normalises a name for comparison: lowercase, and without the trailing dot of a fully qualified name. */
export const plain = (name: string): string => name.toLowerCase().replace(/\.$/, '')

const LABEL_LENGTH_MAX = 63
const DOMAIN_LENGTH_MAX = 253

/** Whether the string is a valid DNS name. A workload's name may be too long for DNS, or have two dots in a row. */
export const isDomain = (text: string): boolean =>
  text.length <= DOMAIN_LENGTH_MAX && plain(text).split('.').every(isLabel)

const isLabel = (label: string): boolean => /^[!-~]+$/.test(label) && label.length <= LABEL_LENGTH_MAX

/** An endpoint of a service: one of its pods, or an external address (`member` is null). */
export type Backend = {
  readonly address: string
  readonly member: ServiceMember | null
}

export const backendsOf = (names: Names, service: ServiceView): readonly Backend[] => {
  const found: Backend[] = []
  for (const member of service.members) {
    const address = addressOf(names, member)
    if (address !== null) found.push({ address, member })
  }
  for (const { endpoints } of service.ports)
    for (const { pod, host } of endpoints)
      if (pod === null && host !== null && !found.some(({ address }) => address === host.address))
        found.push({ address: host.address, member: null })
  return found
}

/**
 * The labels of a backend under its service's domain, such as `web-2` and `2`. If the pod has a hostname, the hostname
 * replaces the first label. Kubernetes StatefulSets need that, because their ordinals start at 0.
 */
export const labelsOf = ({ pods }: Names, { address, member }: Backend): readonly [string, ...string[]] => {
  if (member === null) return [dashed(address)]
  const { workload, slot } = member
  return [dashed(pods.get(address)?.hostname ?? `${bareName(workload)}-${slot}`), String(slot)]
}

const dashed = (text: string): string =>
  text
    .toLowerCase()
    .replace(/[^a-z0-9-]/g, '-')
    .slice(-LABEL_LENGTH_MAX)

/** The address at which the pod is reachable on the ports that it listens on, or null if there is none. */
const addressOf = ({ nodes }: Names, { address, node, ports }: ServiceMember): string | null => {
  if (address !== null) return address
  // A pod without its own address is reachable at its node's address if no port is remapped. Container port 0 means
  // "same as the host port".
  const isOnNode =
    ports.length > 0 && ports.every(port => port.container === 0 || port.container === port.host)
  return isOnNode ? (nodes.get(node) ?? null) : null
}
