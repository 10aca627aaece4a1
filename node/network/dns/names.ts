/** The names of the cluster by domain and address, made from the view once for many questions. Pure. */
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
  /** By `web.shop`. */
  readonly services: ReadonlyMap<string, ServiceView>
  /** By virtual address. */
  readonly addresses: ReadonlyMap<string, ServiceView>
  /** By address. */
  readonly pods: ReadonlyMap<string, NamedPod>
  /** By `shop/default`, then by the names in that network. */
  readonly networks: ReadonlyMap<string, ReadonlyMap<string, Namesakes>>
  /** Of nodes, by id. */
  readonly nodes: ReadonlyMap<string, string>
  /** The pods in networks that are to run on, ready or not, by workload. Without those of dead nodes. */
  readonly running: ReadonlyMap<string, readonly NamedPod[]>
  /** No other name server knows them. */
  isOwn(address: string): boolean
}

/** All that have one name in a network. */
export type Namesakes = {
  readonly services: readonly ServiceView[]
  /** Those that have it alone, not with their service: by their host names and the ids of their containers. */
  readonly pods: readonly NamedPod[]
}

export const namesOf = ({ cluster, ranges, self, others, services, pods }: NetworkView): Names => ({
  services: new Map(services.map(service => [domainOf(service.name), service])),
  addresses: new Map(
    services.flatMap(service => (service.address === null ? [] : [[service.address, service]])),
  ),
  pods: new Map(pods.map(pod => [pod.address, pod])),
  networks: networksOf(services, pods, cluster),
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

/** `web.shop`. Names of workloads have upper case, too, and DNS knows no difference. */
export const domainOf = (name: string): string => `${bareName(name)}.${namespaceOf(name)}`.toLowerCase()

/** Short names are meant in its networks, and then in its namespace. */
export type Asker = {
  readonly namespace: string
  readonly networks: readonly string[]
  /** Names that only it has for workloads of its namespace. */
  readonly links?: Readonly<Record<string, string>>
  /** It finds containers as itself only in its networks. */
  readonly isContainer?: true
  /** It finds separate workloads only in its networks. */
  readonly isSeparate?: true
  /** All of its networks are internal, so its questions must not leave the cluster. */
  readonly isInternal?: true
  readonly pod?: NamedPod
}

/** A pod of this node that has not reported its address yet. */
export type FindStartingPod = (address: string) => NamedPod | undefined

/** Whoever is no pod is in the default namespace. */
export const askerAt = ({ pods }: Names, address: string, findStarting?: FindStartingPod): Asker => {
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

const NOBODY: Namesakes = { services: [], pods: [] }

const networksOf = (
  services: readonly ServiceView[],
  pods: readonly NamedPod[],
  cluster: string,
): Names['networks'] => {
  const networks = new Map<string, Map<string, Namesakes>>()
  const namesIn = (owner: string, network: string): Map<string, Namesakes> => {
    const key = inNamespace(namespaceOf(owner), network)
    const known = networks.get(key) ?? new Map<string, Namesakes>()
    networks.set(key, known)
    return known
  }
  for (const service of services)
    for (const { name: network, aliases } of service.networks) {
      const known = namesIn(service.name, network)
      for (const name of new Set([bareName(service.name), ...aliases].map(plain))) {
        const others = known.get(name) ?? NOBODY
        known.set(name, { ...others, services: [...others.services, service] })
      }
    }
  for (const pod of pods)
    for (const { name: network } of pod.networks) {
      const known = namesIn(pod.workload, network)
      for (const name of new Set([shortIdOf(pod, cluster), ...(pod.hostname ? [plain(pod.hostname)] : [])])) {
        const others = known.get(name) ?? NOBODY
        known.set(name, { ...others, pods: [...others.pods, pod] })
      }
    }
  return networks
}

/** As `docker ps` shows it. */
const SHORT_ID_LENGTH = 12
const shortIds = new WeakMap<NamedPod, string>()

const shortIdOf = (pod: NamedPod, cluster: string): string => {
  const { pod: id, container } = pod
  const known = shortIds.get(pod)
  if (known !== undefined) return known
  const whole = container === undefined ? id : rowId(cluster, container)
  const short = whole.slice(0, SHORT_ID_LENGTH)
  shortIds.set(pod, short)
  return short
}

/** As names are compared: without the dot at the end, which says that a name is whole. */
export const plain = (name: string): string => name.toLowerCase().replace(/\.$/, '')

const LABEL_LENGTH_MAX = 63
const DOMAIN_LENGTH_MAX = 253

/** Names of workloads may be longer than DNS can say, or have two dots in a row. */
export const isDomain = (text: string): boolean =>
  text.length <= DOMAIN_LENGTH_MAX && plain(text).split('.').every(isLabel)

const isLabel = (label: string): boolean => /^[!-~]+$/.test(label) && label.length <= LABEL_LENGTH_MAX

/** A place behind a service: one of its pods, or an address outside. */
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
 * Its names below that of the service, such as `web-2` and `2`. A host name takes the place of the first, as in a StatefulSet of
 * Kubernetes, which counts from 0.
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

/** Where others reach a pod under the ports that it listens on. Null: nowhere. */
const addressOf = ({ nodes }: Names, { address, node, ports }: ServiceMember): string | null => {
  if (address !== null) return address
  // In the network of its node, a pod has the same ports there. A container port of 0 means that it takes the host port.
  const isOnNode =
    ports.length > 0 && ports.every(port => port.container === 0 || port.container === port.host)
  return isOnNode ? (nodes.get(node) ?? null) : null
}
