/** The `minReady` period: how long a new pod must stay ready before it counts as available and the update continues. */

import { isOwner, isReady } from '../model/lifecycle.ts'
import type { Pod } from '../model/pod.ts'
import type { Workload } from '../model/workload.ts'
import { backoffMs } from '../primitives/backoff.ts'
import { isOutdated } from '../rules/pods/replacement.ts'
import { groupBySlot } from '../rules/slots/slot-view.ts'
import type { State } from '../state/state.ts'
import { podsOfWorkload } from '../state/tables.ts'

/**
 * The same default as Docker's `--update-monitor`. A process with a missing setting or file usually exits within
 * seconds.
 */
export const MIN_READY_MS_DEFAULT = 5_000
/** Each failure of the pod doubles the period, up to this multiple of `minReadyMs`. */
const FACTOR_MAX = 64

/**
 * Returns when a ready pod's `minReady` period ends. Returns null if it is over, if the pod is not ready, or for a
 * batch.
 */
export const minReadyEndMs = ({ spec }: Workload, pod: Pod, nowMs: number): number | null => {
  if (spec.kind === 'batch' || !isReady(pod)) return null
  const { createdAtMs, readyAtMs = pod.stateChangedAtMs, failures = 0 } = pod
  const { minReadyMs = MIN_READY_MS_DEFAULT, onFailure } = spec.update
  // With `onFailure: wait`, earlier failures do not lengthen the period.
  const watchMs = onFailure === 'wait' ? minReadyMs : backoffMs(minReadyMs, FACTOR_MAX * minReadyMs, failures)
  // Skips timestamps that are too far ahead, because the clock of the node or of an earlier leader may have been wrong.
  // So the wait is at most twice the period.
  const sinceMs = [Math.max(createdAtMs, readyAtMs), createdAtMs].find(atMs => atMs <= nowMs + watchMs)
  return sinceMs === undefined || sinceMs + watchMs <= nowMs ? null : sinceMs + watchMs
}

/**
 * How long a moved pod keeps running after its replacement is ready. A process that lacks something on the new node
 * usually exits at once.
 */
const MOVE_OVERLAP_MS = 2_000

/** Given the replacement pod of a move, returns when the old pod may stop, or null if it may stop now. */
export const moveOverlapEndMs = (
  { createdAtMs, readyAtMs, stateChangedAtMs }: Pod,
  nowMs: number,
): number | null => {
  const endMs = Math.max(createdAtMs, readyAtMs ?? stateChangedAtMs) + MOVE_OVERLAP_MS
  // Ignores a time further ahead, which can only come from clock skew.
  return endMs > nowMs && endMs <= nowMs + MOVE_OVERLAP_MS ? endMs : null
}

/** Returns when the last `minReady` period of an update's new pods ends, or null if none is running. */
export const watchedUntilMs = (state: State, workload: Workload, nowMs: number): number | null => {
  let untilMs: number | null = null
  for (const pods of groupBySlot(podsOfWorkload(state, workload.spec.name)).values()) {
    if (!pods.some(pod => isOutdated(pod, workload))) continue
    for (const pod of pods) {
      const endMs = isOwner(pod) && !isOutdated(pod, workload) ? minReadyEndMs(workload, pod, nowMs) : null
      if (endMs !== null) untilMs = Math.max(untilMs ?? endMs, endMs)
    }
  }
  return untilMs
}
