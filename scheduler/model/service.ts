/** Services: a stable name and virtual IP address in front of pods or external endpoints. */
import type { Constraint } from './placement.ts'

export type ServicePort = {
  /** The port's name, unique within the service. */
  readonly name: string
  readonly port: number
  /** The pod's port, by number or by name. */
  readonly targetPort: number | string
  readonly protocol: 'tcp' | 'udp'
  /** A port that is open on every node. If null, the cluster allocates one. If absent, there is no node port. */
  readonly nodePort?: number | null
}

export type ServiceSpec = {
  readonly ports?: readonly ServicePort[]
  /**
   * The virtual IP address. `none` makes the service headless, so DNS returns the pods' addresses. If absent, the
   * cluster allocates an address.
   */
  readonly address?: string
  /** Session affinity: how long a client's connections keep going to the same pod. Defaults to 0 (off). */
  readonly sessionAffinityMs?: number
  /** If set, the endpoints include pods that are not ready. */
  readonly publishNotReady?: true
  /** If set, each node forwards traffic only to its local pods. */
  readonly localOnly?: true
  /** The load-balancing algorithm. Defaults to round-robin or random choice among the ready pods. */
  readonly balance?: 'least-connections'
  /** If set, each connection begins with a PROXY protocol v2 header that carries the client's address. */
  readonly sendsProxyHeader?: true
}

export type ExternalEndpoint = {
  readonly address: string
  readonly port: number
  /** The name of the service port that routes to this endpoint. If absent, all of the service's ports do. */
  readonly name?: string
}

export type Service = ServiceSpec & {
  readonly type: 'service'
  /** The label selector for pods in the service's namespace. */
  readonly selector?: readonly Constraint[]
  readonly externalEndpoints?: readonly ExternalEndpoint[]
  /** Makes the service a DNS alias for this hostname. */
  readonly externalName?: string
}

/** The address and ports that `apply` allocated for a service. They remain stable for the service's lifetime. */
export type AssignedService = {
  /** The virtual IP address. Absent if the service has none. */
  readonly address?: string
  /** The allocated node ports, by port name. Absent if no port needed allocation. */
  readonly nodePorts?: Readonly<Record<string, number>>
}
