/** The resolved view of a service, for proxies and DNS: its addresses, ports and endpoints. */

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

/** A backend for one port of a service. At least one of `own` and `host` is set. */
export type Endpoint = {
  /** Null for an endpoint outside the cluster. */
  readonly pod: PodId | null
  readonly node: NodeId | null
  /** The pod's own IP address and port. Only nodes with `network.pods: 'addresses'` can reach it. */
  readonly own: { readonly address: string; readonly port: number } | null
  /** The host port on the address of the pod's node, which all nodes can reach. */
  readonly host: { readonly address: string; readonly port: number } | null
}

export type ServedPort = Omit<ServicePort, 'nodePort'> & {
  /** The port that is open on every node for this service port. Null if there is none. */
  readonly nodePort: number | null
  /** The endpoints that may receive new connections, ordered by slot (replica number). */
  readonly endpoints: readonly Endpoint[]
}

/** A pod of a service, with what DNS needs to know about it. */
export type ServiceMember = {
  readonly pod: PodId
  readonly workload: string
  readonly slot: number
  readonly node: NodeId
  /** Null if the pod has no IP address of its own, only host ports. */
  readonly address: string | null
  readonly ports: readonly PodPort[]
  /**
   * The ports that the image exposes, for `listeningPortOf`. Absent if the pod listens on the ports of its template.
   */
  readonly exposedPorts?: readonly number[]
}

export type ServiceView = {
  /** The name, with the namespace unless that is the default: `web` or `shop/web`. */
  readonly name: string
  /** Each workload has an implicit service with its name. A service object of the same name overrides that service. */
  readonly source: 'workload' | 'service'
  readonly spec: ServiceSpec
  /** The virtual IP address. Null for a headless service, whose name resolves to its pods. */
  readonly address: string | null
  readonly ports: readonly ServedPort[]
  /** The pods that may receive new connections, ordered by slot. */
  readonly members: readonly ServiceMember[]
  /** If set, the service is only a DNS alias for this hostname. */
  readonly externalName: string | null
  /** The Docker-style networks in which the service has further DNS names. Empty for service objects. */
  readonly networks: readonly PodNetwork[]
  /**
   * The workload has `keepContainers`, as `docker run` creates it. Such containers resolve each other's short names
   * only within a shared network.
   */
  readonly isContainer?: true
  /** Scale to zero: the workload that a connection to this service wakes. Null if the workload never scales to zero. */
  readonly sleeper: string | null
  /** The time without connections after which `sleeper` scales to zero. Set only with `sleeper`. */
  readonly sleepAfterMs?: number
  /** The workload is stopped or has a count of 0, and a connection does not wake it. */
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

/** Resolves the endpoints of a service for the given pods, whether they are ready or not. */
export const resolvePorts = (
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

/**
 * Returns no endpoint if the pod does not declare the target port, unless the target is a number: a pod may listen on
 * an undeclared port.
 */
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
  // A container port of 0 means that the process listens on the same number as its host port.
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

/** Returns null if the host port is bound to loopback, so that other nodes cannot reach it. */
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
