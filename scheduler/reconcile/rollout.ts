/** Rolling updates: decides which outdated slots are replaced now, and whether start-first (surge) or stop-first. */
import { isReady } from '../model/lifecycle.ts'
import type { Workload } from '../model/workload.ts'
import { canRunAlongside, isDrained, isMisplaced, isOutdated } from '../rules/pods/replacement.ts'
import { isCurrent } from '../rules/slots/slot-view.ts'
import {
  canaryCountOf,
  delayEndMs,
  hasStopped,
  isBesideOld,
  isHalted,
  parallelismOf,
  toleratedFailuresOf,
} from '../rules/workloads/rollout.ts'
import { movedVolume } from '../rules/workloads/volumes.ts'
import type { StartAction } from './action.ts'
import { failingPodOf } from './new-pod.ts'
import { updateBlocker } from './prerequisites.ts'
import { type Review, type SlotNeed, startActionOf, startWhenDue, stopAction } from './slot-actions.ts'

/**
 * Starts updating the next slots: pods that are not ready first, then in slot order, and pods on nodes that no longer
 * match last. A slot counts as in progress until its new pod has passed `minReady`, so a bad version does not spread to
 * further slots.
 */
export const rollOut = (
  review: Review,
  workload: Workload,
  needs: readonly SlotNeed[],
): readonly SlotNeed[] => {
  if (needs.every(({ phase, view }) => phase !== 'outdated' && view.outgoing === null))
    return needs.map(withoutTimer)
  const { state } = review
  const { nodes } = state
  const { surge = Number.POSITIVE_INFINITY, partition = 0 } = workload.spec.update
  const isOldOnly = ({ view: { outgoing } }: SlotNeed): boolean => {
    const node = outgoing && nodes.get(outgoing.node)!
    const mustLeave =
      node === null ||
      isDrained(node) ||
      isMisplaced(workload, node) ||
      movedVolume(state, outgoing!) !== null
    return !mustLeave && isOutdated(outgoing!, workload)
  }
  const isHeldUp = isHalted(workload) || updateBlocker(state, workload) !== null
  const outdated = needs.filter(
    need => need.phase === 'outdated' && !(isOldOnly(need) && (isHeldUp || need.view.slot <= partition)),
  )
  // A pod on a node that no longer matches may fit nowhere else. It goes last, so that it does not delay the other
  // slots.
  const rank = ({ view: { outgoing } }: SlotNeed): number =>
    isMisplaced(workload, nodes.get(outgoing!.node)!) ? 2 : isReady(outgoing!) ? 1 : 0
  const overlapping = needs.filter(({ view }) => view.current && view.outgoing).length
  const begun = new Map(
    outdated
      .toSorted((a, b) => rank(a) - rank(b) || bySlot(workload, a, b))
      .slice(0, budgetOf(review, workload, needs))
      .map((need, position) => [need, overlapping + position < surge]),
  )
  return needs.map(need => {
    const isBeside = begun.get(need)
    if (isBeside !== undefined) return begin(review, workload, need, isBeside)
    if (isOldOnly(need) && (hasStopped(workload) || need.view.slot <= partition))
      return keepOld(need, workload)
    if (isOldOnly(need) && isBesideOld(workload)) return keepBoth(need)
    return outdated.length === 0 && !need.view.outgoing ? withoutTimer(need) : need
  })
}

/** Clears a slot's `minReady` timer, which matters only while there are pods left to replace. */
const withoutTimer = (need: SlotNeed): SlotNeed =>
  need.view.current && need.dueMs !== null ? { ...need, dueMs: null } : need

/** An ordered workload is updated from its highest slot to its lowest, like a StatefulSet. */
const bySlot = ({ spec }: Workload, a: SlotNeed, b: SlotNeed): number =>
  spec.ordered ? b.view.slot - a.view.slot : a.view.slot - b.view.slot

/** Returns how many more slots may start updating now. */
const budgetOf = (review: Review, workload: Workload, needs: readonly SlotNeed[]): number => {
  const { state, nowMs } = review
  if (isBesideOld(workload)) return needs.length
  if (delayEndMs(workload, nowMs) !== null) return 0
  const { partition = 0 } = workload.spec.update
  const reached = needs.filter(({ phase, view }) => phase !== 'outdated' && isCurrent(view, workload))
  const moving = reached.filter(({ phase }) => phase === 'moving')
  const failing = moving.filter(({ view }) => failingPodOf(state, workload, view) !== null)
  const excused = Math.min(failing.length, toleratedFailuresOf(workload.spec, needs.length - partition))
  const free = parallelismOf(workload.spec, needs.length) - (moving.length - excused)
  const canaryCount = canaryCountOf(workload) ?? Number.POSITIVE_INFINITY
  const begunCount = reached.filter(({ view }) => view.slot > partition).length
  return Math.max(0, Math.min(free, canaryCount - begunCount))
}

/**
 * Starts updating one slot. The old pod stops first if the two pods must not run together, or do not fit together
 * (place/stop-first.ts).
 */
const begin = (review: Review, workload: Workload, need: SlotNeed, isBeside: boolean): SlotNeed => {
  const { state } = review
  const { version, outgoing } = need.view
  if (isBeside && canRunAlongside(outgoing!, version, state.nodes)) {
    const begun = { ...startWhenDue(review, version, need.view), phase: 'moving' } as const
    return isBesideOld(workload) ? keepBoth(begun) : begun
  }
  const action = { ...startActionOf(state, version, need.view, 'update'), isStopFirst: true } as const
  return { ...need, actions: [action], phase: 'moving' }
}

/** Keeps the slot on its old pod: that pod is not stopped, and no replacement starts. */
const keepOld = (need: SlotNeed, workload: Workload): SlotNeed => {
  const { current, outgoing } = need.view
  const actions = need.actions.filter(action => action.type === 'stop' && action.pod !== outgoing!.id)
  const isSurplus = cannotRollBack(workload) && current !== null && isReady(outgoing!)
  const stops = isSurplus ? [stopAction(current, 'its update has failed, and the old pod stays')] : []
  return { ...need, actions: [...actions, ...stops], dueMs: null }
}

/** Whether a failed update should have been rolled back, but there is no earlier version to roll back to. */
const cannotRollBack = ({ rollout, isPaused, spec: { update } }: Workload): boolean =>
  rollout?.state === 'failed' && !isPaused && (update.onFailure ?? 'rollback') === 'rollback'

/** For blue-green updates: the old pod keeps running beside the new one, and is not stopped to free capacity either. */
const keepBoth = (need: SlotNeed): SlotNeed => ({
  ...need,
  actions: need.actions
    .filter(action => action.type !== 'stop' || action.pod !== need.view.outgoing!.id)
    .map(action => (action.type === 'start' ? withoutReplacing(action) : action)),
})

const withoutReplacing = ({ replaces: _, ...start }: StartAction): StartAction => start
