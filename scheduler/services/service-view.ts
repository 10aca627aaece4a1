/** What others need of a service: its addresses and ports, and the pods behind them. */

import type { Port } from '../model/container.ts'
import type { Node, NodeId } from '../model/node.ts'
import type { Pod, PodId, PodNetwork, PodPort } from '../model/pod.ts'
import type { AssignedService, Service, ServicePort, ServiceSpec } from '../model/service.ts'
import { compareText } from '../primitives/canonical.ts'
import { nodePortOf } from '../rules/network/node-ports.ts'
import { isLoopback } from '../rules/network/ranges.ts'
import { revisionOf } from '../rules/pods/replacement.ts'
import type { State } from '../state/state.ts'
import { listeningPortOf } from './image-port.ts'

/** A place where one port of a service answers. One of `own` and `host` is given at least. */
export type Endpoint = {
  /** Null: an address outside the cluster. */
  readonly pod: PodId | null
  readonly node: NodeId | null
  /** On the pod's own address, which only nodes with `network.pods: 'addresses'` reach. */
  readonly own: { readonly address: string; readonly port: number } | null
  /** On the address of its node, which all nodes reach. */
  readonly host: { readonly address: string; readonly port: number } | null
}

export type ServedPort = Omit<ServicePort, 'nodePort'> & {
  /** Open on every node. Null: it is not. */
  readonly nodePort: number | null
  /** Those that may get new connections now, in the order of their slots. */
  readonly endpoints: readonly Endpoint[]
}

/** A pod as DNS knows it. */
export type ServiceMember = {
  readonly pod: PodId
  readonly workload: string
  readonly slot: number
  readonly node: NodeId
  /** Null: it has only ports of its node. */
  readonly address: string | null
  readonly ports: readonly PodPort[]
  /** For `listeningPortOf`. Absent: the pod listens on the ports of its template. */
  readonly exposedPorts?: readonly number[]
}

export type ServiceView = {
  /** `web`, `shop/web`. */
  readonly name: string
  /** `workload`: each workload has one by its name. A service object of the same name takes its place. */
  readonly source: 'workload' | 'service'
  readonly spec: ServiceSpec
  /** The virtual IP address. Null: DNS leads to the pods. */
  readonly address: string | null
  readonly ports: readonly ServedPort[]
  /** Ready for new connections, in the order of their slots. */
  readonly members: readonly ServiceMember[]
  /** It is only an alias of this host. */
  readonly externalName: string | null
  /** In which pods know it by other names, too. Empty for all service objects. */
  readonly networks: readonly PodNetwork[]
  /** Its workload keeps its containers, as `docker run` makes them. They find each other by short names only within a network. */
  readonly isContainer?: true
  /** The workload that a connection wakes: it sleeps when nobody uses it. Null: there is none. */
  readonly sleeper: string | null
  /** Only with `sleeper`: it sleeps after this time without connections. */
  readonly sleepAfterMs?: number
  /** Its workload is to have no pods, and no connection changes that. */
  readonly isStopped?: true
}

export type Source = Pick<
  ServiceView,
  'source' | 'networks' | 'isContainer' | 'sleeper' | 'sleepAfterMs' | 'isStopped'
> & {
  readonly spec: ServiceSpec & Partial<Service>
  readonly assigned: AssignedService | undefined
  readonly pods: readonly Pod[]
}

export const viewOf = (state: State, name: string, source: Source): ServiceView => {
  const { spec, assigned, networks, isContainer, sleeper, sleepAfterMs, isStopped } = source
  const pods = [...source.pods].sort((a, b) => a.slot - b.slot || compareText(a.id, b.id))
  return {
    name,
    source: source.source,
    spec,
    address: assigned?.address ?? null,
    ports: (spec.ports ?? []).map(port => ({
      ...port,
      nodePort: nodePortOf(port, assigned),
      endpoints: [
        ...pods.flatMap(pod => endpointOf(state, pod, port)),
        ...(spec.externalEndpoints ?? [])
          .filter(({ name = port.name }) => name === port.name)
          .map(({ address, port: number }) => outside(address, number)),
      ],
    })),
    members: pods.map(({ id, workload, slot, node, address = null, ports, containers: [first] }) => ({
      pod: id,
      workload,
      slot,
      node,
      address,
      ports,
      ...(first?.exposedPorts === undefined ? {} : { exposedPorts: first.exposedPorts }),
    })),
    externalName: spec.externalName ?? null,
    networks,
    ...(isContainer === undefined ? {} : { isContainer }),
    sleeper,
    ...(sleepAfterMs === undefined ? {} : { sleepAfterMs }),
    ...(isStopped === undefined ? {} : { isStopped }),
  }
}

/** Where these pods have the ports of a service, ready or not. */
export const placesOf = (
  state: State,
  service: ServiceSpec & Partial<Service> & { readonly name: string },
  pods: readonly Pod[],
): Pick<ServiceView, 'ports' | 'members'> =>
  viewOf(state, service.name, {
    source: 'service',
    spec: service,
    assigned: undefined,
    pods,
    networks: [],
    sleeper: null,
  })

/** A pod without such a port takes no connections, unless the port is a number: then it may listen there all the same. */
const endpointOf = (
  state: State,
  pod: Pod,
  { targetPort, protocol }: Pick<ServicePort, 'targetPort' | 'protocol'>,
): readonly Endpoint[] => {
  const { address, id, node, ports } = pod
  const isTarget = (port: Pick<PodPort, 'name' | 'container' | 'protocol'>): boolean =>
    port.protocol === protocol && (port.name === targetPort || port.container === targetPort)
  const declared = revisionOf(state.workloads.get(pod.workload), pod.generation)
    ?.pod.containers.flatMap(container => container.ports)
    .find(isTarget)
  const published = ports.find(isTarget)
  // A container port of 0 means that the process takes the number of its host port.
  const own = declared?.container || published?.host || (typeof targetPort === 'number' ? targetPort : null)
  const host = published ? hostOf(state.nodes.get(node)!, published, declared) : null
  const exposedPorts = protocol === 'tcp' ? pod.containers[0]?.exposedPorts : undefined
  const endpoint = {
    pod: id,
    node,
    own: address === undefined || own === null ? null : { address, port: listeningPortOf(exposedPorts, own) },
    host,
  }
  return endpoint.own === null && host === null ? [] : [endpoint]
}

/** Null: only programs of the node reach the port. */
const hostOf = (
  { address }: Node,
  { host }: PodPort,
  { hostAddress = '0.0.0.0' }: Pick<Port, 'hostAddress'> = {},
): Endpoint['host'] => {
  if (hostAddress === '0.0.0.0' || hostAddress === '::') return { address, port: host }
  return isLoopback(hostAddress) && !isLoopback(address) ? null : { address: hostAddress, port: host }
}

const outside = (address: string, port: number): Endpoint => ({
  pod: null,
  node: null,
  own: null,
  host: { address, port },
})
