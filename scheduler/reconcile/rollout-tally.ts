/** How an update does in all slots together, and the times that it waits for. */
import type { Pod } from '../model/pod.ts'
import type { Workload } from '../model/workload.ts'
import { isDrained, isMisplaced, isOutdated } from '../rules/pods/replacement.ts'
import { isPresent, type SlotView } from '../rules/slots/slot-view.ts'
import { delayEndMs, isOver } from '../rules/workloads/rollout.ts'
import type { State } from '../state/state.ts'
import { MIN_READY_MS_DEFAULT } from './min-ready.ts'
import { newPodOf } from './new-pod.ts'
import type { Review, SlotNeed } from './slot-actions.ts'

/** As Kubernetes and Nomad. */
const PROGRESS_DEADLINE_MS_DEFAULT = 600_000

export type Tally = {
  /** All slots beyond the partition. */
  readonly wantedCount: number
  /** Of them, those that the update can reach now. One whose volume is on a dead node follows when the node returns. */
  readonly total: number
  readonly readyCount: number
  /** One for each slot whose new pod has failed, in the order of the slots. */
  readonly failed: readonly Pod[]
  /** New pods that are neither, in the order of the slots. */
  readonly open: readonly Pod[]
  /** Each slot has a new pod that is ready or has failed. */
  readonly isTried: boolean
  /** And no old pod is left beside a ready one, or comes back. */
  readonly isComplete: boolean
  /** When the next new pod has stayed up; null: none is on trial. */
  readonly trialEndMs: number | null
}

export const tallyOf = ({ state, nowMs }: Review, workload: Workload, needs: readonly SlotNeed[]): Tally => {
  const { partition = 0 } = workload.spec.update
  const wanted = needs.filter(({ view }) => view.slot > partition)
  const views = wanted
    .filter(need => !need.view.isHeld && !isHomeless(state, workload, need))
    .map(({ view }) => view)
  const results = views.map(view => newPodOf(state, workload, view, nowMs))
  const open = results.filter(({ type }) => type === 'open')
  const ends = open.flatMap(one => (one.type === 'open' && one.trialEndMs !== null ? [one.trialEndMs] : []))
  return {
    wantedCount: wanted.length,
    total: views.length,
    readyCount: results.filter(({ type }) => type === 'ready').length,
    failed: results.flatMap(one => (one.type === 'failed' ? [one.pod] : [])),
    open: open.flatMap(one => (one.type === 'open' && one.pod ? [one.pod] : [])),
    isTried: open.length === 0,
    isComplete:
      wanted.every(({ view }) => isPresent(view, workload)) &&
      results.every(
        ({ type }, number) => type === 'failed' || (type === 'ready' && !hasOldPod(workload, views[number]!)),
      ),
    trialEndMs: ends.length > 0 ? Math.min(...ends) : null,
  }
}

/** It has no place for another reason than the update: its node was drained, ruled out or lost. That must not fail the update. */
const isHomeless = ({ nodes }: State, workload: Workload, { view, phase }: SlotNeed): boolean => {
  const { slot, current, outgoing } = view
  if (current !== null || !workload.pending.some(pending => pending.slot === slot)) return false
  if (outgoing === null) return phase === 'settled'
  const node = nodes.get(outgoing.node)!
  return isDrained(node) || isMisplaced(workload, node)
}

const hasOldPod = (workload: Workload, { outgoing }: SlotView): boolean =>
  outgoing !== null && isOutdated(outgoing, workload)

/**
 * How long it may go on without another good pod; null: forever. What a good pod takes by the policy comes on top: the trial, the pause and
 * the time that an old pod has to stop.
 */
export const patienceMs = ({ spec, past }: Workload): number | null => {
  const { progressDeadlineMs = PROGRESS_DEADLINE_MS_DEFAULT, minReadyMs, delayMs = 0 } = spec.update
  if (progressDeadlineMs === null) return null
  // Clients of Kubernetes count on the exact time. There, a pod that stops holds up no other.
  const isExact = spec.update.onFailure === 'wait' && spec.update.order === 'start-first'
  const graces = isExact ? [0] : [spec, ...past].map(({ pod }) => pod.stopGraceMs ?? 0)
  return progressDeadlineMs + (minReadyMs ?? MIN_READY_MS_DEFAULT) + delayMs + Math.max(...graces)
}

/** When the leader must look at the update again; null: it waits for no time. */
export const rolloutDueMs = (
  review: Review,
  workload: Workload,
  needs: readonly SlotNeed[],
): number | null => {
  const { rollout, isPaused } = workload
  if (rollout === undefined || isOver(rollout)) return null
  const patience = rollout.state === 'running' && !isPaused ? patienceMs(workload) : null
  const times = [
    tallyOf(review, workload, needs).trialEndMs,
    delayEndMs(workload, review.nowMs),
    patience === null ? null : rollout.progressedAtMs + patience,
  ].filter(atMs => atMs !== null)
  return times.length > 0 ? Math.min(...times) : null
}
