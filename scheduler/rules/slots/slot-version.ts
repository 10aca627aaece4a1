/**
 * Chooses the template version for the next pod of a slot (one replica, such as `web.2`). A slot that an update does
 * not cover, because of a partition or because the update is halted, keeps its version even when its pod is lost or
 * must move.
 */

import { isEnded, isOwner, isReady } from '../../model/lifecycle.ts'
import type { Pod } from '../../model/pod.ts'
import type { Workload } from '../../model/workload.ts'
import type { State } from '../../state/state.ts'
import { isBlocked } from '../network/blocked-ports.ts'
import { lossReason } from '../pods/lost-pods.ts'
import { inGeneration, isDrained, isMisplaced, isOutdated } from '../pods/replacement.ts'
import { isBesideOld, isHalted, versionBefore } from '../workloads/rollout.ts'
import { movedVolume } from '../workloads/volumes.ts'

/** Returns the workload with the template that the slot should run. `pods` are all pods of the slot, oldest first. */
export const versionOfSlot = (
  state: State,
  workload: Workload,
  slot: number,
  pods: readonly Pod[],
): Workload => {
  if (!isOutOfReach(workload, slot)) return workload
  const owners = pods.filter(pod => isOwner(pod) && lossReason(state, pod) === null)
  const old = owners.filter(pod => isOutdated(pod, workload))
  // An old pod that can stay on its node needs no override here, because the update logic does not replace it
  // (reconcile/rollout.ts).
  if (old.length > 0 && !old.some(pod => mustLeave(state, workload, pod))) return workload
  const fresh = owners.filter(pod => !isOutdated(pod, workload))
  const isBeside = isBesideOld(workload)
  // The slot is already updated. This does not apply to a blue-green update, in which the slot needs both versions.
  if (!isBeside && (old.length > 0 ? fresh.some(isReady) : fresh.length > 0)) return workload
  const last = old.at(-1) ?? lastToEnd(isBeside ? pods.filter(pod => isOutdated(pod, workload)) : pods)
  if (last !== undefined && !isOutdated(last, workload)) return workload
  return (last && inGeneration(workload, last.generation)) ?? lastGood(workload)
}

/**
 * Whether the update currently excludes the slot. A rollback covers every slot, because its target version is known to
 * be good.
 */
export const isOutOfReach = (workload: Workload, slot: number): boolean => {
  const { rollout, spec } = workload
  if (rollout === undefined || rollout.undoes !== undefined) return false
  return slot <= (spec.update.partition ?? 0) || (rollout.state !== 'done' && isHalted(workload))
}

const mustLeave = (state: State, workload: Workload, pod: Pod): boolean => {
  const node = state.nodes.get(pod.node)!
  return isDrained(node) || isMisplaced(workload, node) || isBlocked(pod) || movedVolume(state, pod) !== null
}

/**
 * Returns the pod that finished last, by log index. Timestamps break ties, because a rename gives all rows the same
 * `modifiedIndex`. Among pods that were lost together, the oldest generation wins.
 */
const lastToEnd = (pods: readonly Pod[]): Pod | undefined => {
  const endOf = (pod: Pod): number => (isEnded(pod.state) ? pod.modifiedIndex : Number.MAX_SAFE_INTEGER)
  const inOrder = pods.toSorted(
    (a, b) => endOf(a) - endOf(b) || a.stateChangedAtMs - b.stateChangedAtMs || b.generation - a.generation,
  )
  return inOrder.at(-1)
}

/** Returns the workload with its last good version, for slots that have never had a pod. */
const lastGood = (workload: Workload): Workload => {
  const version = workload.rollout?.isRestart ? null : versionBefore(workload)
  return (version && inGeneration(workload, version.generation)) ?? workload
}
