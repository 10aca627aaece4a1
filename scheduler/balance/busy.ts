/** Decides whether the cluster is too busy to rebalance, because pods are pending, starting or being updated. */
import { isEnded } from '../model/lifecycle.ts'
import type { Pod } from '../model/pod.ts'
import { isOutdated } from '../rules/pods/replacement.ts'
import type { State } from '../state/state.ts'
import { podsOfSlot, podsOfWorkload } from '../state/tables.ts'
import type { UnsettledPods } from './unsettled-pods.ts'

/** A pod that has been pending or starting for longer than this no longer blocks rebalancing. */
const BUSY_MS = 30_000

/**
 * Returns the latest time until which a pending, starting or updating pod blocks rebalancing, or null if no pod blocks
 * it.
 */
export const busyUntilMs = (state: State, nowMs: number, { starting }: UnsettledPods): number | null => {
  let untilMs: number | null = null
  // Ignores times further ahead than `BUSY_MS`, which can only come from clock skew.
  const isLater = (endMs: number): boolean => endMs > (untilMs ?? nowMs) && endMs <= nowMs + BUSY_MS
  const wait = (sinceMs: number): void => {
    if (isLater(sinceMs + BUSY_MS)) untilMs = sinceMs + BUSY_MS
  }
  for (const pod of starting.values())
    if (isLater(pod.createdAtMs + BUSY_MS) && blocksMoves(state, pod)) wait(pod.createdAtMs)
  for (const workload of state.workloads.values()) {
    const { spec, past, pending } = workload
    // `past` holds the older templates that pods still use, so an update can be in progress only if it is not empty.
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

/**
 * Whether a pending batch slot still has a live pod. Such a pod is finishing its work on a drained node, which may take
 * a long time.
 */
const finishesWork = (state: State, workload: string, slot: number): boolean =>
  podsOfSlot(state, workload, slot).some(({ state: now }) => !isEnded(now))

const blocksMoves = (state: State, pod: Pod): boolean =>
  state.workloads.get(pod.workload)?.spec.kind !== 'batch' && !isSuccessor(state, pod)

const isSuccessor = (state: State, { workload, slot }: Pod): boolean =>
  podsOfSlot(state, workload, slot).some(pod => pod.movesTo !== undefined && !isEnded(pod.state))
