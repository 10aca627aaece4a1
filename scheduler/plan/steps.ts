/**
 * Plans workload-level steps: rollouts, batches, schedules and cancelled moves. They get their own plans, ahead of pod
 * plans, so that pod plans start from the updated state. Each step must change the state so that it is not planned
 * again.
 */

import { balanceDueMs, balanceSteps } from '../balance/steps.ts'
import { earlier, reconcileDueMs, reviewOf } from '../reconcile/reconcile.ts'
import { type NextTime, nextRunMs, runSteps } from '../rules/schedule/steps.ts'
import type { PlanChange } from '../state/plan-changes.ts'
import type { State } from '../state/state.ts'
import { batchDueMs, batchSteps } from './batch-steps.ts'
import type { PlanMemory } from './memory.ts'
import { rolloutSteps } from './rollout-steps.ts'

export type StepOptions = {
  readonly nowMs: number
  /**
   * When this node became the leader, on the same clock as `nowMs`. If absent, it counts as having always been the
   * leader.
   */
  readonly leadsSinceMs?: number
  /** Computes when a schedule is next due. If absent, schedules never run. */
  readonly nextTime?: NextTime
  /** Must be up to date with the state that is being planned. If absent, the plan scans the whole state. */
  readonly memory?: PlanMemory | undefined
}

export const workloadSteps = (
  state: State,
  { nowMs, leadsSinceMs = 0, nextTime = () => null, memory }: StepOptions,
): readonly PlanChange[] => {
  const steps = [
    ...rolloutSteps(state, { nowMs, leadsSinceMs, memory }),
    ...batchSteps(state, nowMs, memory),
    ...balanceSteps(state, nowMs, memory?.balance),
  ]
  // Only one scheduled run per plan, because a log entry may create at most one workload.
  return steps.length > 0 ? steps : runSteps(state, nowMs, nextTime).slice(0, 1)
}

/**
 * Returns when to plan again even if the state does not change: a backoff, `minReady` or deadline expires, or a sleep,
 * batch step, scheduled run or move is due. Returns null if no timer is pending.
 */
export const nextDueMs = (
  state: State,
  nowMs: number,
  { nextTime = () => null, memory }: Pick<StepOptions, 'nextTime' | 'memory'> = {},
): number | null => {
  const review = reviewOf(state, nowMs)
  let next: number | null = null
  for (const workload of state.workloads.values()) {
    next = earlier(next, reconcileDueMs(review, workload, memory))
    next = earlier(next, batchDueMs(state, workload))
    const runMs = nextRunMs(workload, nextTime)
    if (runMs !== null && runMs > nowMs) next = earlier(next, runMs)
  }
  return earlier(next, balanceDueMs(state, nowMs, memory?.balance))
}
