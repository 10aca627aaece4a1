/** The scheduler's decisions, as the command `plan/Apply` carries them in the log. */

import type { NodeId } from '../model/node.ts'
import type { Pod, PodId } from '../model/pod.ts'
import type { PendingSlot } from '../model/workload.ts'
import type { BatchStep } from '../model/workload-parts/batch.ts'
import type { RolloutStep } from '../model/workload-parts/rollout.ts'
import type { DueRun } from '../model/workload-parts/schedule.ts'

/** One step of a plan. `apply` refuses the whole plan if one step does not fit the present state. */
export type PlanChange =
  /** `pod.state` is `assigned`; ports are already chosen. Needs: workload at that generation, slot without a live owner, node alive and schedulable, ports free, resources left. */
  | {
      readonly type: 'start'
      readonly pod: Omit<Pod, 'createdIndex' | 'modifiedIndex' | 'resources' | 'volumes' | 'resumes'>
    }
  /** `gaveWayTo`, `stopGraceMs`: as in the row of the pod. */
  | {
      readonly type: 'stop'
      readonly pod: PodId
      readonly reason: string
      readonly gaveWayTo?: string
      readonly stopGraceMs?: number
    }
  /** Needs: the pod's node is dead or left. */
  | { readonly type: 'lose'; readonly pod: PodId; readonly reason: string }
  /** Needs: nobody has used the workload since. */
  | { readonly type: 'sleep'; readonly workload: string; readonly usedAtMs: number }
  | { readonly type: 'pend'; readonly workload: string; readonly slots: readonly PendingSlot[] }
  // Decisions about whole workloads. They have plans of their own (plan/steps.ts).
  | { readonly type: 'rollout'; readonly workload: string; readonly step: RolloutStep }
  | { readonly type: 'batch'; readonly workload: string; readonly step: BatchStep }
  /** A time of its schedule has come, or what it runs after has succeeded. */
  | { readonly type: 'run'; readonly workload: string; readonly run: DueRun }
  /** The pod gives way to another one of its slot on this node. Null: it stays after all. */
  | { readonly type: 'move'; readonly pod: PodId; readonly to: NodeId | null }

/** Changes in one plan. It keeps log entries small, and the next plan continues. */
export const PLAN_CHANGES_MAX = 1_000

export type Plan = {
  /** Index of the state that the plan was computed on. Rows it relies on must not be newer. */
  readonly basedOnIndex: number
  readonly changes: readonly PlanChange[]
}
