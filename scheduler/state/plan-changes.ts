/** The scheduler's decisions, as the command `plan/Apply` carries them in the log. */

import type { NodeId } from '../model/node.ts'
import type { Pod, PodId } from '../model/pod.ts'
import type { PendingSlot } from '../model/workload.ts'
import type { BatchStep } from '../model/workload-parts/batch.ts'
import type { RolloutStep } from '../model/workload-parts/rollout.ts'
import type { DueRun } from '../model/workload-parts/schedule.ts'

/**
 * One change in a plan. `apply` rejects the whole plan if the precondition of any change fails in the current state.
 */
export type PlanChange =
  /**
   * Creates a pod in the state `assigned`, with its ports already chosen. Preconditions: the workload has this
   * generation, the slot (replica) has no live owner, and the node is alive and schedulable, with free ports and
   * resources.
   */
  | {
      readonly type: 'start'
      readonly pod: Omit<Pod, 'createdIndex' | 'modifiedIndex' | 'resources' | 'volumes' | 'resumes'>
    }
  /** Stops a pod. `gaveWayTo` names the preempting pod, and `stopGraceMs` overrides the grace period. */
  | {
      readonly type: 'stop'
      readonly pod: PodId
      readonly reason: string
      readonly gaveWayTo?: string
      readonly stopGraceMs?: number
    }
  /** Marks a pod as lost. Precondition: the pod's node is dead or has left, or has stranded the pod (`isStranded`). */
  | { readonly type: 'lose'; readonly pod: PodId; readonly reason: string }
  /** Scales an idle workload to zero. Precondition: the workload has not been used since `usedAtMs`. */
  | { readonly type: 'sleep'; readonly workload: string; readonly usedAtMs: number }
  /** Records why slots of a workload have no pod. */
  | { readonly type: 'pend'; readonly workload: string; readonly slots: readonly PendingSlot[] }
  // The following changes apply to whole workloads. They are proposed in separate plans (plan/steps.ts).
  | { readonly type: 'rollout'; readonly workload: string; readonly step: RolloutStep }
  | { readonly type: 'batch'; readonly workload: string; readonly step: BatchStep }
  /** A run of a job template is due: a scheduled time has come, or the workloads in `schedule.after` have succeeded. */
  | { readonly type: 'run'; readonly workload: string; readonly run: DueRun }
  /** Marks a pod for rebalancing: its replacement will start on the node `to`. Null cancels the move. */
  | { readonly type: 'move'; readonly pod: PodId; readonly to: NodeId | null }

/** The maximum number of changes in one plan, which keeps log entries small. The next plan does the remaining work. */
export const PLAN_CHANGES_MAX = 1_000

export type Plan = {
  /**
   * The log index of the state from which the plan was computed. The rows that the plan depends on must not have
   * changed since.
   */
  readonly basedOnIndex: number
  readonly changes: readonly PlanChange[]
}
