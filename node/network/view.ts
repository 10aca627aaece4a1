/** What the replicated state says about the network, as one node sees it. Proxy, DNS and kernel rules are made from it. Pure. */
import { isDeepStrictEqual } from 'node:util'
import {
  type ClusterNetwork,
  type Endpoint,
  gatewayOf,
  listeningPortsOf,
  type NamedPod,
  type Node,
  type NodeId,
  type NodeNetwork,
  namedPodsOf,
  type Pod,
  type PodPolicy,
  podPoliciesOf,
  podsOfNode,
  revisionOf,
  type ServiceView,
  type SiteView,
  type State,
  servicesOf,
  sitesOf,
  subnetOf,
  versionOfRows,
} from '../../scheduler/index.ts'

export type NetworkNode = {
  readonly id: NodeId
  readonly name: string
  readonly number: number
  /** Where other machines reach it: the end of its tunnels. */
  readonly address: string
  /** `10.80.7.1` */
  readonly gateway: string
  /** `10.80.7.0/24` */
  readonly subnet: string
  readonly network: NodeNetwork | null
  readonly isAlive: boolean
}

export type NetworkView = {
  /** The cluster's id. */
  readonly cluster: string
  readonly ranges: ClusterNetwork
  readonly self: NetworkNode
  /** All other members that have a number, dead ones included, by number. */
  readonly others: readonly NetworkNode[]
  readonly services: readonly ServiceView[]
  readonly sites: readonly SiteView[]
  /** For the pods of this node that a policy selects. */
  readonly policies: readonly PodPolicy[]
  /** Those with an address of their own. */
  readonly pods: readonly NamedPod[]
  /** Ports of this node that belong to its pods with an address of their own. */
  readonly hostPorts: readonly HostPort[]
  /** Addresses of this node's pods that are to run on. */
  readonly staying: readonly string[]
}

export type HostPort = {
  readonly protocol: 'tcp' | 'udp'
  readonly port: number
  readonly pod: NonNullable<Endpoint['own']>
}

type Seen = {
  readonly id: NodeId
  readonly nodesVersion: number
  readonly stored: ClusterNetwork
  readonly view: NetworkView
}

const seenIn = new WeakMap<State, Seen>()

/** Null: the cluster has no ranges yet, or this node no number. The same object as before when nothing has changed in it. */
export const networkView = (state: State, id: NodeId): NetworkView | null => {
  const { id: cluster, network: stored } = state.cluster ?? {}
  if (cluster === undefined || stored === undefined) return null
  const seen = seenIn.get(state)
  const nodesVersion = versionOfRows(state.nodes)
  const former = seen?.id === id && seen.stored === stored ? seen.view : null
  const ranges = former?.ranges ?? {
    ...stored,
    pods: trimRange(stored.pods),
    services: trimRange(stored.services),
  }
  const nodes = former !== null && seen?.nodesVersion === nodesVersion ? former : nodesFor(ranges, state, id)
  if (nodes === null) return null
  const own = podsOfNode(state, id)
  const now: NetworkView = {
    cluster,
    ranges,
    self: nodes.self,
    others: nodes.others,
    services: servicesOf(state),
    sites: sitesOf(state),
    policies: podPoliciesOf(state, id),
    pods: namedPodsOf(state),
    hostPorts: own.flatMap(pod => hostPortsOf(state, pod)),
    staying: own.flatMap(({ address, desired }) =>
      address === undefined || desired === 'stopped' ? [] : [address],
    ),
  }
  const view = former !== null && isSameView(former, now) ? former : now
  seenIn.set(state, { id, nodesVersion, stored, view })
  return view
}

/** The log validates a range up to a second slash. Any text after that slash must not reach nftables or `ip`. */
const trimRange = (range: string): string => range.split('/', 2).join('/')

const isSameView = (before: NetworkView, now: NetworkView): boolean =>
  before.services === now.services &&
  before.sites === now.sites &&
  before.policies === now.policies &&
  before.pods === now.pods &&
  isDeepStrictEqual(
    [before.self, before.others, before.hostPorts, before.staying],
    [now.self, now.others, now.hostPorts, now.staying],
  )

const nodesFor = (
  ranges: ClusterNetwork,
  state: State,
  id: NodeId,
): Pick<NetworkView, 'self' | 'others'> | null => {
  const nodes = [...state.nodes.values()]
    .flatMap(node => nodeOf(ranges, node))
    .sort((a, b) => a.number - b.number)
  const self = nodes.find(node => node.id === id)
  return self === undefined ? null : { self, others: nodes.filter(node => node !== self) }
}

/** Without those on an address of their own: the proxy serves them there. */
const hostPortsOf = ({ workloads }: Pick<State, 'workloads'>, pod: Pod): readonly HostPort[] => {
  const { address, workload, generation } = pod
  if (address === undefined) return []
  const template = revisionOf(workloads.get(workload), generation)?.pod
  const declared = template?.containers.flatMap(container => container.ports) ?? []
  const isElsewhere = (name: string): boolean =>
    declared.some(port => port.name === name && port.hostAddress !== undefined)
  return listeningPortsOf(pod)
    .filter(({ name }) => !isElsewhere(name))
    .map(({ protocol, host, container }) => ({
      protocol,
      port: host,
      // A container port of 0 means that the process takes the number of its host port.
      pod: { address, port: container || host },
    }))
}

const nodeOf = (ranges: ClusterNetwork, node: Node): readonly NetworkNode[] => {
  const { id, name, number, address, network = null, state } = node
  if (state === 'left' || number === undefined) return []
  const gateway = gatewayOf(ranges, number)
  const subnet = subnetOf(ranges, number)
  return [{ id, name, number, address, gateway, subnet, network, isAlive: state === 'alive' }]
}

/** Where this node reaches the endpoint; null: nowhere. */
export const reachOf = (
  { self }: Pick<NetworkView, 'self'>,
  { own, host }: Endpoint,
): { readonly address: string; readonly port: number } | null =>
  self.network?.pods === 'addresses' ? (own ?? host) : host

/**
 * Whether kernel rules may forward connections to this service. Without ready pods the proxy waits for one. Workloads that sleep and
 * the choice of the least busy pod need the proxy, which sees each connection.
 */
export const isForKernel = ({ sleeper, spec }: ServiceView): boolean =>
  sleeper === null && spec.balance === undefined && spec.sendsProxyHeader === undefined

/** A service of the node itself, for kernel rules. No service of a user has a space in its name. */
export const ownService = ({
  name,
  address,
  ports,
}: Pick<ServiceView, 'name' | 'address' | 'ports'>): ServiceView => ({
  name,
  source: 'service',
  spec: {},
  address,
  ports,
  members: [],
  externalName: null,
  networks: [],
  sleeper: null,
})
