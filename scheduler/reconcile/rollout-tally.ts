/** Summarizes a rollout's progress over all slots, and computes its deadlines. */
import type { Pod } from '../model/pod.ts'
import type { Workload } from '../model/workload.ts'
import { isDrained, isMisplaced, isOutdated } from '../rules/pods/replacement.ts'
import { isCurrent, type SlotView } from '../rules/slots/slot-view.ts'
import { delayEndMs, isOver } from '../rules/workloads/rollout.ts'
import type { State } from '../state/state.ts'
import { MIN_READY_MS_DEFAULT } from './min-ready.ts'
import { newPodOf } from './new-pod.ts'
import type { Review, SlotNeed } from './slot-actions.ts'

/** The same default as in Kubernetes and Nomad. */
const PROGRESS_DEADLINE_MS_DEFAULT = 600_000

export type Tally = {
  /** The number of slots above the update's `partition`. */
  readonly wantedCount: number
  /**
   * How many of these slots the update can reach now. A slot whose volume is on a dead node is updated when the node
   * returns.
   */
  readonly total: number
  readonly readyCount: number
  /** One pod for each slot whose new pod has failed, in slot order. */
  readonly failed: readonly Pod[]
  /** The new pods that are neither available nor failed yet, in slot order. */
  readonly open: readonly Pod[]
  /** True if the new pod of every reachable slot is available or has failed. */
  readonly isTried: boolean
  /**
   * True if `isTried` holds, no old pod remains beside an available new one, and no slot would start the old version
   * again.
   */
  readonly isComplete: boolean
  /** When the next new pod becomes available. Null if no pod is in its `minReady` period. */
  readonly minReadyEndMs: number | null
}

export const tallyOf = ({ state, nowMs }: Review, workload: Workload, needs: readonly SlotNeed[]): Tally => {
  const { partition = 0 } = workload.spec.update
  const desired = needs.filter(({ view }) => view.slot > partition)
  const views = desired
    .filter(need => !need.view.isHeld && !isDisplaced(state, workload, need))
    .map(({ view }) => view)
  const results = views.map(view => newPodOf(state, workload, view, nowMs))
  const open = results.filter(one => one.type === 'open')
  const ends = open.flatMap(one => one.minReadyEndMs ?? [])
  return {
    wantedCount: desired.length,
    total: views.length,
    readyCount: results.filter(({ type }) => type === 'ready').length,
    failed: results.flatMap(one => (one.type === 'failed' ? [one.pod] : [])),
    open: open.flatMap(one => one.pod ?? []),
    isTried: open.length === 0,
    isComplete:
      desired.every(({ view }) => isCurrent(view, workload)) &&
      results.every(
        ({ type }, number) => type === 'failed' || (type === 'ready' && !hasOldPod(workload, views[number]!)),
      ),
    minReadyEndMs: ends.length > 0 ? Math.min(...ends) : null,
  }
}

/**
 * Whether the slot is unschedulable for a reason other than the update: its node was drained or lost, or no longer
 * matches. That must not fail the update.
 */
const isDisplaced = ({ nodes }: State, workload: Workload, { view, phase }: SlotNeed): boolean => {
  const { slot, current, outgoing } = view
  if (current !== null || !workload.pending.some(pending => pending.slot === slot)) return false
  if (outgoing === null) return phase === 'settled'
  const node = nodes.get(outgoing.node)!
  return isDrained(node) || isMisplaced(workload, node)
}

const hasOldPod = (workload: Workload, { outgoing }: SlotView): boolean =>
  outgoing !== null && isOutdated(outgoing, workload)

/**
 * Returns how long a rollout may continue without another pod becoming available, or null if it has no deadline. Adds
 * the time that even a healthy pod takes: `minReady`, the update delay and the old pod's grace period.
 */
export const progressTimeoutMs = ({ spec, past }: Workload): number | null => {
  const { progressDeadlineMs = PROGRESS_DEADLINE_MS_DEFAULT, minReadyMs, delayMs = 0 } = spec.update
  if (progressDeadlineMs === null) return null
  // Kubernetes clients rely on the exact deadline. With their policy, a terminating pod delays no other pod, so no
  // grace period is added.
  const isExact = spec.update.onFailure === 'wait' && spec.update.order === 'start-first'
  const graces = isExact ? [0] : [spec, ...past].map(({ pod }) => pod.stopGraceMs ?? 0)
  return progressDeadlineMs + (minReadyMs ?? MIN_READY_MS_DEFAULT) + delayMs + Math.max(...graces)
}

/** Returns when the leader must check the rollout again, or null if no timer is pending. */
export const rolloutDueMs = (
  review: Review,
  workload: Workload,
  needs: readonly SlotNeed[],
): number | null => {
  const { rollout, isPaused } = workload
  if (rollout === undefined || isOver(rollout)) return null
  const timeoutMs = rollout.state === 'running' && !isPaused ? progressTimeoutMs(workload) : null
  const times = [
    tallyOf(review, workload, needs).minReadyEndMs,
    delayEndMs(workload, review.nowMs),
    timeoutMs === null ? null : rollout.progressedAtMs + timeoutMs,
  ].filter(atMs => atMs !== null)
  return times.length > 0 ? Math.min(...times) : null
}
