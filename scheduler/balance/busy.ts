/** Whether the cluster has other things to do than to even out the load: pods wait for a place, start, or are updated. */
import { isEnded } from '../model/lifecycle.ts'
import type { Pod } from '../model/pod.ts'
import { isOutdated } from '../rules/pods/replacement.ts'
import type { State } from '../state/state.ts'
import { podsOfSlot, podsOfWorkload } from '../state/tables.ts'
import type { RestlessPods } from './unsettled-pods.ts'

/** A pod that has waited or started for longer than this holds up no moves. */
const BUSY_MS = 30_000

/** When the last of these pods no longer holds up moves, at the latest; null: there is none. */
export const busyUntilMs = (state: State, nowMs: number, { starting }: RestlessPods): number | null => {
  let untilMs: number | null = null
  // A time further ahead comes from a wrong clock.
  const isLater = (endMs: number): boolean => endMs > (untilMs ?? nowMs) && endMs <= nowMs + BUSY_MS
  const wait = (sinceMs: number): void => {
    if (isLater(sinceMs + BUSY_MS)) untilMs = sinceMs + BUSY_MS
  }
  for (const pod of starting.values())
    if (isLater(pod.createdAtMs + BUSY_MS) && holdsUpMoves(state, pod)) wait(pod.createdAtMs)
  for (const workload of state.workloads.values()) {
    const { spec, past, pending } = workload
    // The row has the older templates of its pods.
    if (past.length > 0 && spec.kind !== 'batch') {
      const live = podsOfWorkload(state, spec.name).filter(pod => !isEnded(pod.state))
      if (live.some(pod => pod.movesTo === undefined && isOutdated(pod, workload)))
        for (const { createdAtMs } of live) wait(createdAtMs)
    }
    for (const { slot, sinceMs } of pending)
      if (spec.kind !== 'batch' || !finishesWork(state, spec.name, slot)) wait(sinceMs)
  }
  return untilMs
}

/** On a drained node, which may take long. */
const finishesWork = (state: State, workload: string, slot: number): boolean =>
  podsOfSlot(state, workload, slot).some(({ state: now }) => !isEnded(now))

const holdsUpMoves = (state: State, pod: Pod): boolean =>
  state.workloads.get(pod.workload)?.spec.kind !== 'batch' && !isSuccessor(state, pod)

const isSuccessor = (state: State, { workload, slot }: Pod): boolean =>
  podsOfSlot(state, workload, slot).some(pod => pod.movesTo !== undefined && !isEnded(pod.state))
