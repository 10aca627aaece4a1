/** The network of pods and services, as the replicated state has it. */

/** Ranges that no machine of the cluster may use for anything else. They never change. */
export type ClusterNetwork = {
  /** `10.80.0.0/14`. Each node has a /24 of it for its pods. */
  readonly pods: string
  /** `10.84.0.0/16`: the virtual addresses of services. */
  readonly services: string
  /** What nodes send each other for pods goes through WireGuard. */
  readonly isEncrypted?: true
}

/** What a node can do in the network. It finds out at each start. */
export type NodeNetwork = {
  /** `addresses`: a pod has an address that all such nodes and their pods reach. `host-ports`: it has only ports of its node. */
  readonly pods: 'addresses' | 'host-ports'
  /** `kernel`: rules forward connections to services, while the node's program restarts too. `proxy`: the program forwards them. */
  readonly services: 'kernel' | 'proxy'
  /** What it would take to do better, as a sentence. Absent: nothing is missing. */
  readonly reason?: string
  /** Of WireGuard, in base64. Absent: its kernel has none. */
  readonly encryptionKey?: string
  /** The node registers again whenever these change. Older programs store the field without reading it. Absent: none. */
  readonly failures?: NetworkFailures
}

/** Configuration that a node could not put into effect, with the reasons. */
export type NetworkFailures = {
  /** The last reload of the packet filter failed. */
  readonly nftables?: string
  /** HAProxy did not start, or refused its configuration. */
  readonly haproxy?: string
  /** Policies exceed the limits of their namespace, and allow nothing. */
  readonly policies?: string
}
