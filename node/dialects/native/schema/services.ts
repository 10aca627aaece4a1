/** The native API's types for services: names and virtual IPs that route to pods or to external endpoints. */

export type ServiceView = {
  /** The name with its namespace, such as `web` or `shop/web`. */
  readonly name: string
  /**
   * `workload`: the implicit service that each workload has under its own name. `service`: a separately created one.
   */
  readonly source: 'workload' | 'service'
  /** The virtual IP address. Null if the service is headless, or no node's network supports such addresses. */
  readonly address: string | null
  readonly ports: readonly {
    readonly name: string
    readonly port: number
    readonly protocol: 'tcp' | 'udp'
    readonly targetPort: number | string
    /** The port that is open on every node. Null if the port is not published. */
    readonly nodePort: number | null
  }[]
  /** The number of pods that currently receive new connections. */
  readonly ready: number
  readonly wanted: number
  /** The workload is scaled to zero until the next connection. */
  readonly isAsleep: boolean
  /** External endpoints, such as `10.0.0.5:5432`. */
  readonly outside: readonly string[]
  /** The external hostname that the service is an alias (CNAME) for. */
  readonly alias: string | null
}

export type ServiceTargetView = {
  /** A pod such as `web.2`, or an external endpoint such as `10.0.0.5:5432`. */
  readonly name: string
  readonly podId: string | null
  readonly node: string | null
  readonly isReady: boolean
  /** Why the backend gets no new connections. */
  readonly reason: string | null
  /** The pod's own IP address. Null if it has only host ports. */
  readonly address: string | null
  /** The backend address for each named service port: the pod's, such as `10.80.1.5:80`, or a host port of its node. */
  readonly endpoints: readonly { readonly port: string; readonly address: string }[]
}

/** Registers an external service. Exactly one of `to` and `alias` is required. */
export type ServiceRequest = {
  readonly name: string
  /** External endpoints, such as `10.0.0.5:5432`. */
  readonly to?: readonly string[]
  /** An external hostname. */
  readonly alias?: string
  /**
   * Like `service.ports` in a workload file: `5432`, or `15432:5432` to open port 15432 on every node. Defaults to the
   * port of the first endpoint.
   */
  readonly port?: string
}
