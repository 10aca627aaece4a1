/** How clients reach pods, or addresses outside the cluster, under one stable name. */
import type { Constraint } from './placement.ts'

export type ServicePort = {
  /** Unique within the service. */
  readonly name: string
  readonly port: number
  /** Of the pod, by number or by name. */
  readonly targetPort: number | string
  readonly protocol: 'tcp' | 'udp'
  /** Open on every node; null: one is assigned. Absent: none. */
  readonly nodePort?: number | null
}

export type ServiceSpec = {
  readonly ports?: readonly ServicePort[]
  /** Virtual IP address; `none`: DNS returns the addresses of the pods. Absent: one is assigned. */
  readonly address?: string
  /** A client stays with its pod for this time. Absent: 0. */
  readonly sessionAffinityMs?: number
  /** Includes pods that are not ready. */
  readonly publishNotReady?: true
  /** A node forwards to its own pods only. */
  readonly localOnly?: true
  /** Absent: each ready pod in turn, or a random one. */
  readonly balance?: 'least-connections'
  /** Each connection begins with the client's address in the PROXY protocol, version 2. */
  readonly sendsProxyHeader?: true
}

export type ExternalEndpoint = {
  readonly address: string
  readonly port: number
  /** Of the port of the service that leads there. Absent: each does. */
  readonly name?: string
}

export type Service = ServiceSpec & {
  readonly type: 'service'
  /** Pods of the same namespace, by their labels. */
  readonly selector?: readonly Constraint[]
  readonly externalEndpoints?: readonly ExternalEndpoint[]
  /** The service is only an alias of this host. */
  readonly externalName?: string
}

/** What `apply` has chosen where the spec leaves a choice. It stays as long as the service does. */
export type AssignedService = {
  /** The virtual IP address. Absent: it has none. */
  readonly address?: string
  /** By the name of the port. Absent: none was to be chosen. */
  readonly nodePorts?: Readonly<Record<string, number>>
}
