/** Who may reach whom. Pods that no policy names are open to all, and reach all. */
import type { Constraint } from './placement.ts'

/** By labels of pods, and of their namespaces; or by addresses. */
export type PolicyPeer =
  | {
      /** Absent: all. */
      readonly pods?: readonly Constraint[]
      /** Absent: only the namespace of the policy. */
      readonly namespaces?: readonly Constraint[]
    }
  | { readonly range: string; readonly except: readonly string[] }

export type PolicyPort = {
  readonly protocol: 'tcp' | 'udp'
  /** By number or name. Absent: all. */
  readonly port?: number | string
  /** The last one of several. Absent: only `port`. */
  readonly endPort?: number
}

export type PolicyRule = {
  /** Absent: all. */
  readonly peers?: readonly PolicyPeer[]
  /** Absent: all. */
  readonly ports?: readonly PolicyPort[]
}

export type Policy = {
  /** The pods of its namespace that it is for. Empty: all. */
  readonly selector: readonly Constraint[]
  /** Who may connect to them. Absent: it says nothing of that. */
  readonly from?: readonly PolicyRule[]
  /** Where they may connect to. Absent: it says nothing of that. */
  readonly to?: readonly PolicyRule[]
}
