/**
 * The interface through which runtimes give pods their own IP addresses, much like CNI. `node/network/` implements it.
 * A node without a pod network publishes its pods' ports on the host instead.
 */
import type { PodPort } from '../../scheduler/index.ts'

export type PodIp = {
  /** The pod's own IP address. */
  readonly address: string
  /** The node's address, as seen from the pod. */
  readonly gateway: string
  /** DNS servers, in order of preference. */
  readonly dns: readonly string[]
  /** Set by the runtime before `attach`. The cluster's DNS then also listens on 127.0.0.11, as in a Docker network. */
  readonly hasEmbeddedDns?: true
}

/** A network namespace, identified by a process in it or by its path. */
export type Namespace = { readonly pid: number } | { readonly path: string }

/** `hostAddress` is set only if it differs from that of the pod's other ports. */
export type HostPort = PodPort & { readonly hostAddress?: string }

export type PodNetwork = {
  /**
   * Allocates an IP address, and reserves the pod's host ports on `hostAddress`. Idempotent until the pod is closed.
   * Returns null if this node's pods have only host ports. Throws E_PORT_IN_USE.
   */
  open(pod: string, ports: readonly HostPort[], hostAddress: string): Promise<PodIp | null>
  /** Adds the pod's interface to a namespace that has only loopback. Idempotent. */
  attach(pod: string, ip: PodIp, namespace: Namespace): Promise<void>
  /** Adopts a pod from an earlier daemon. The pod keeps its address, and its host ports if they are still free. */
  resume(pod: string, address: string, ports: readonly HostPort[], hostAddress: string): void
  /** Releases the address, the interface and the ports. Idempotent. */
  close(pod: string): Promise<void>
}
