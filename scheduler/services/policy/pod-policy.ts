/** What policies and networks allow one pod. */
import type { PodId } from '../../model/pod.ts'
import type { Allowed } from './allowed.ts'

export type PodPolicy = {
  /** The id by which the runtime knows the pod: that of the pod which it resumes, or its own. */
  readonly pod: PodId
  /** Null: the pod has not reported one yet. Its node knows the address earlier, and installs the rules before the pod starts. */
  readonly address: string | null
  /** Who may connect to the pod. Null: everybody. */
  readonly from: readonly Allowed[] | null
  /** Where it may connect to. Null: everywhere. */
  readonly to: readonly Allowed[] | null
  /** Owners of policies that allow nothing here, because their namespace has exceeded `NAMESPACE_BUDGET`. Absent: none. */
  readonly overLimit?: readonly string[]
}
