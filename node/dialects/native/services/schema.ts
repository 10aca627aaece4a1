/**
 * The native API's shapes for services: names and addresses that lead to pods, or out of the cluster.
 *
 *   GET    /tutti/v1/services               ServiceView
 *   GET    /tutti/v1/services/:name         what it leads to, ready or not → ServiceTargetView
 *   POST   /tutti/v1/services               ServiceRequest → WriteResult
 *   DELETE /tutti/v1/services/:name         one that was created so; that of a workload goes with it → WriteResult
 */

export type ServiceView = {
  /** `web`, `shop/web` */
  readonly name: string
  /** `workload`: each has one by its name. */
  readonly source: 'workload' | 'service'
  /** The virtual IP address. Null: the name leads to the pods themselves, or no node has a network with such addresses. */
  readonly address: string | null
  readonly ports: readonly {
    readonly name: string
    readonly port: number
    readonly protocol: 'tcp' | 'udp'
    readonly targetPort: number | string
    /** Open on every node. Null: it is not. */
    readonly nodePort: number | null
  }[]
  /** Pods that get new connections now. */
  readonly ready: number
  readonly wanted: number
  /** No pod runs until the next connection. */
  readonly isAsleep: boolean
  /** `10.0.0.5:5432`: addresses outside the cluster. */
  readonly outside: readonly string[]
  /** It is another name for this host. */
  readonly alias: string | null
}

export type ServiceTargetView = {
  /** `web.2`, or `10.0.0.5:5432` outside the cluster. */
  readonly name: string
  readonly podId: string | null
  readonly node: string | null
  readonly isReady: boolean
  /** Why it gets no new connections, as a sentence. */
  readonly reason: string | null
  /** The pod's own IP address. Null: it has only ports of its node. */
  readonly address: string | null
  /** Where each port of the service leads, by its name: `10.80.1.5:80`, or the port of the node. */
  readonly endpoints: readonly { readonly port: string; readonly address: string }[]
}

/** Exactly one of `to` and `alias`. */
export type ServiceRequest = {
  readonly name: string
  /** `10.0.0.5:5432`, outside the cluster. */
  readonly to?: readonly string[]
  /** A host name. */
  readonly alias?: string
  /** As `service.ports` in a workload file: `5432`, or `15432:5432` to open port 15432 on every node. Absent: the port of the first address. */
  readonly port?: string
}
