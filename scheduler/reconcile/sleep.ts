/**
 * Scale to zero: puts idle workloads to sleep. A sleeping workload has no pods until the next connection to its
 * service.
 */
import { isOwner, isReady } from '../model/lifecycle.ts'
import { desiredSlots, isDormant } from '../model/slots.ts'
import type { Workload } from '../model/workload.ts'
import { isOutdated } from '../rules/pods/replacement.ts'
import type { PlanChange } from '../state/plan-changes.ts'
import type { State } from '../state/state.ts'
import { podsOfSlot } from '../state/tables.ts'

/** The most workloads that one plan puts to sleep. The next plan continues. */
const SLEEPS_MAX = 50

/**
 * Returns when the workload falls asleep if it stays idle. Returns null if it never sleeps, or if not all its pods are
 * ready and up to date. So a workload that fails to start stays visible, a slow download does not end in sleep, and no
 * update is cut short, after which the next use would start all new pods at once.
 */
export const sleepDueMs = (state: State, workload: Workload, nowMs: number): number | null => {
  const { name, sleepAfterMs } = workload.spec
  if (sleepAfterMs === undefined || isDormant(workload)) return null
  const times = [workload.usedAtMs ?? 0]
  for (const slot of desiredSlots(workload)) {
    const pod = podsOfSlot(state, name, slot).find(
      one => isOwner(one) && isReady(one) && !isOutdated(one, workload),
    )
    if (pod === undefined) return null
    times.push(pod.readyAtMs ?? pod.stateChangedAtMs)
  }
  // Ignores times too far ahead. They come from clock skew, and could delay the sleep forever.
  return Math.max(...times.filter(atMs => atMs <= nowMs + sleepAfterMs), 0) + sleepAfterMs
}

/** Returns the sleep changes and the state after them, so that the same plan also stops the pods. */
export const putToSleep = (
  state: State,
  nowMs: number,
): { readonly state: State; readonly sleeps: readonly PlanChange[] } => {
  const idle: Workload[] = []
  for (const workload of state.workloads.values()) {
    const dueMs = sleepDueMs(state, workload, nowMs)
    if (dueMs !== null && dueMs <= nowMs && idle.length < SLEEPS_MAX) idle.push(workload)
  }
  if (idle.length === 0) return { state, sleeps: [] }
  const workloads = new Map(state.workloads)
  for (const workload of idle) workloads.set(workload.spec.name, { ...workload, isAsleep: true })
  return {
    state: { ...state, workloads },
    sleeps: idle.map(({ spec: { name }, usedAtMs = 0 }) => ({ type: 'sleep', workload: name, usedAtMs })),
  }
}
