/**
 * Decisions about whole workloads: updates, batches, schedules and moves. They have plans of their own, before those about pods, which then
 * start from the new state. Each step must change the state so that it is not decided again.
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
  /** When the leader began to lead, by the same clock. Absent: it always did. */
  readonly leadsSinceMs?: number
  /** When schedules are due. Absent: never. */
  readonly nextTime?: NextTime
  /** Of the same state. Absent: the plan looks at all rows. */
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
  // An entry of the log creates at most one workload.
  return steps.length > 0 ? steps : runSteps(state, nowMs, nextTime).slice(0, 1)
}

/** When to plan again although no row changes: a backoff, `minReady` or a deadline ends, or a sleep, batch, run or move is due. Null: never. */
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
