/** The trial of a new pod: how long it must stay ready before the update continues. */

import { isOwner, isReady } from '../model/lifecycle.ts'
import type { Pod } from '../model/pod.ts'
import type { Workload } from '../model/workload.ts'
import { backoffMs } from '../primitives/backoff.ts'
import { isOutdated } from '../rules/pods/replacement.ts'
import { groupBySlot } from '../rules/slots/slot-view.ts'
import type { State } from '../state/state.ts'
import { podsOfWorkload } from '../state/tables.ts'

/** As Docker's `--update-monitor`. Programs with a missing setting or file usually end within seconds. */
export const MIN_READY_MS_DEFAULT = 5_000
/** Each failure doubles the trial, up to this multiple of `minReadyMs`. */
const FACTOR_MAX = 64

/** When the trial of a ready pod ends; null: it is over, the pod is not ready, or it belongs to a batch. */
export const trialEndMs = ({ spec }: Workload, pod: Pod, nowMs: number): number | null => {
  if (spec.kind === 'batch' || !isReady(pod)) return null
  const { createdAtMs, readyAtMs = pod.stateChangedAtMs, failures = 0 } = pod
  const { minReadyMs = MIN_READY_MS_DEFAULT, onFailure } = spec.update
  // With `wait`, an update goes on when a pod is ready, however often it has failed before.
  const watchMs = onFailure === 'wait' ? minReadyMs : backoffMs(minReadyMs, FACTOR_MAX * minReadyMs, failures)
  // The clocks of its node or of an earlier leader may have been wrong. The trial takes at most twice its time.
  const sinceMs = [Math.max(createdAtMs, readyAtMs), createdAtMs].find(atMs => atMs <= nowMs + watchMs)
  return sinceMs === undefined || sinceMs + watchMs <= nowMs ? null : sinceMs + watchMs
}

/** How long a pod that moves has its successor beside it. Programs that miss something on the other node usually end at once. */
const MOVE_TRIAL_MS = 2_000

/** When the old pod of a move may stop; null: now. */
export const moveTrialEndMs = (
  { createdAtMs, readyAtMs, stateChangedAtMs }: Pod,
  nowMs: number,
): number | null => {
  const endMs = Math.max(createdAtMs, readyAtMs ?? stateChangedAtMs) + MOVE_TRIAL_MS
  // A time further ahead comes from a wrong clock.
  return endMs > nowMs && endMs <= nowMs + MOVE_TRIAL_MS ? endMs : null
}

/** When the last trial of an update ends; null: there is none. */
export const watchedUntilMs = (state: State, workload: Workload, nowMs: number): number | null => {
  let untilMs: number | null = null
  for (const pods of groupBySlot(podsOfWorkload(state, workload.spec.name)).values()) {
    if (!pods.some(pod => isOutdated(pod, workload))) continue
    for (const pod of pods) {
      const endMs = isOwner(pod) && !isOutdated(pod, workload) ? trialEndMs(workload, pod, nowMs) : null
      if (endMs !== null) untilMs = Math.max(untilMs ?? endMs, endMs)
    }
  }
  return untilMs
}
