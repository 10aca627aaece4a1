/**
 * Gives pods addresses of their own. Runtimes call it; `node/network/` implements it. A node that has no such network publishes the
 * ports of its pods itself.
 */
import type { PodPort } from '../../scheduler/index.ts'

export type PodPlace = {
  /** The pod's own IP address. */
  readonly address: string
  /** The node, as the pod sees it. */
  readonly gateway: string
  /** Name servers, best first. */
  readonly dns: readonly string[]
  /** Set by the runtime before `attach`: the cluster's DNS also answers at 127.0.0.11, as in a network of Docker. */
  readonly hasEmbeddedDns?: true
}

/** The network namespace of a process, or one by its path. */
export type Namespace = { readonly pid: number } | { readonly path: string }

/** `hostAddress`: where it differs from that of the pod's other ports. */
export type HostPort = PodPort & { readonly hostAddress?: string }

export type PodNetwork = {
  /**
   * Chooses a free address, and takes the pod's host ports on `hostAddress`. The same answer for the same pod until it is closed.
   * Null: pods of this node have only ports of the node. Throws E_PORT_IN_USE.
   */
  open(pod: string, ports: readonly HostPort[], hostAddress: string): Promise<PodPlace | null>
  /** Puts the pod's interface into a namespace that has only loopback. Fine when it is there already. */
  attach(pod: string, place: PodPlace, namespace: Namespace): Promise<void>
  /** For a pod that ran before this program: it keeps its address, and its ports if they are still free. */
  resume(pod: string, address: string, ports: readonly HostPort[], hostAddress: string): void
  /** Gives address, interface and ports back. Fine when there is nothing. */
  close(pod: string): Promise<void>
}
