/** Puts workloads to sleep that nobody uses: they have no pods until the next connection to their service. */
import { isOwner, isReady } from '../model/lifecycle.ts'
import { isResting, wantedSlots } from '../model/slots.ts'
import type { Workload } from '../model/workload.ts'
import { isOutdated } from '../rules/pods/replacement.ts'
import type { PlanChange } from '../state/plan-changes.ts'
import type { State } from '../state/state.ts'
import { podsOfSlot } from '../state/tables.ts'

/** Of one plan. The next one continues. */
const SLEEPS_MAX = 50

/**
 * When it falls asleep if nobody uses it until then; null: never, or not before all its pods are ready. So a workload that does not start
 * stays visible, a long download does not end in sleep, and no update is cut short: the next use would start all new pods at once.
 */
export const sleepDueMs = (state: State, workload: Workload, nowMs: number): number | null => {
  const { name, sleepAfterMs } = workload.spec
  if (sleepAfterMs === undefined || isResting(workload)) return null
  const times = [workload.usedAtMs ?? 0]
  for (const slot of wantedSlots(workload)) {
    const pod = podsOfSlot(state, name, slot).find(
      one => isOwner(one) && isReady(one) && !isOutdated(one, workload),
    )
    if (pod === undefined) return null
    times.push(pod.readyAtMs ?? pod.stateChangedAtMs)
  }
  // A later time comes from a wrong clock. Waiting for it could take forever.
  return Math.max(...times.filter(atMs => atMs <= nowMs + sleepAfterMs), 0) + sleepAfterMs
}

/** The state after the changes, so that the same plan ends the pods. */
export const putToSleep = (
  state: State,
  nowMs: number,
): { readonly state: State; readonly sleeps: readonly PlanChange[] } => {
  const tired: Workload[] = []
  for (const workload of state.workloads.values()) {
    const dueMs = sleepDueMs(state, workload, nowMs)
    if (dueMs !== null && dueMs <= nowMs && tired.length < SLEEPS_MAX) tired.push(workload)
  }
  if (tired.length === 0) return { state, sleeps: [] }
  const workloads = new Map(state.workloads)
  for (const workload of tired) workloads.set(workload.spec.name, { ...workload, isAsleep: true })
  return {
    state: { ...state, workloads },
    sleeps: tired.map(({ spec: { name }, usedAtMs = 0 }) => ({ type: 'sleep', workload: name, usedAtMs })),
  }
}
