/** The resolved firewall rules of one pod, from network policies and network isolation. */
import type { PodId } from '../../model/pod.ts'
import type { Allowed } from './allowed.ts'

export type PodPolicy = {
  /**
   * The id by which the container runtime knows the pod: that of the earlier pod whose containers it reuses, or else
   * its own.
   */
  readonly pod: PodId
  /**
   * Null until the pod's address is reported. The pod's node knows the address earlier, and installs the rules before
   * the pod starts.
   */
  readonly address: string | null
  /** The allowed ingress. Null if ingress is unrestricted. */
  readonly from: readonly Allowed[] | null
  /** The allowed egress. Null if egress is unrestricted. */
  readonly to: readonly Allowed[] | null
  /**
   * The keys of the policies that allow nothing for this pod, because their namespace has exceeded `NAMESPACE_BUDGET`.
   * Absent if there are none.
   */
  readonly overLimit?: readonly string[]
}
