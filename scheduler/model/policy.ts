/** Network policies. A pod that no policy selects accepts all incoming traffic and may connect anywhere. */
import type { Constraint } from './placement.ts'

/** Selects peers by pod labels and namespace labels, or by CIDR range. */
export type PolicyPeer =
  | {
      /** The pod selector. If absent, all pods match. */
      readonly pods?: readonly Constraint[]
      /** The namespace selector. If absent, only the policy's own namespace matches. */
      readonly namespaces?: readonly Constraint[]
    }
  | { readonly range: string; readonly except: readonly string[] }

export type PolicyPort = {
  readonly protocol: 'tcp' | 'udp'
  /** A port number or name. If absent, all ports match. */
  readonly port?: number | string
  /** The inclusive end of a port range that starts at `port`. If absent, only `port` matches. */
  readonly endPort?: number
}

export type PolicyRule = {
  /** If absent, all peers match. */
  readonly peers?: readonly PolicyPeer[]
  /** If absent, all ports match. */
  readonly ports?: readonly PolicyPort[]
}

export type Policy = {
  /** Selects the pods in the policy's namespace to which the policy applies. If empty, it applies to all of them. */
  readonly selector: readonly Constraint[]
  /** The ingress rules. If absent, the policy does not restrict incoming traffic. */
  readonly from?: readonly PolicyRule[]
  /** The egress rules. If absent, the policy does not restrict outgoing traffic. */
  readonly to?: readonly PolicyRule[]
}
