/**
 * Decides which pods may be moved to even out the load or to return to their region: ready service pods without volumes
 * or retained containers, and only while their workload is stable.
 */
import { isEnded, isOwner, isReady } from '../model/lifecycle.ts'
import type { Pod } from '../model/pod.ts'
import { isDesiredSlot, isDormant } from '../model/slots.ts'
import type { Workload } from '../model/workload.ts'
import { hasRegions } from '../rules/nodes/region-ranks.ts'
import { isMisplaced, isOutdated } from '../rules/pods/replacement.ts'
import type { State } from '../state/state.ts'
import { podsOfWorkload } from '../state/tables.ts'

export const mayRebalance = (workload: Workload): boolean => {
  const { kind, count, place, ordered, pod } = workload.spec
  return (
    kind === 'service' &&
    count > 0 &&
    (place.strategy === 'spread' || hasRegions(place)) &&
    place.rebalance !== false &&
    ordered !== true &&
    pod.keepContainers !== true &&
    place.podAffinity === undefined &&
    !isDormant(workload)
  )
}

/**
 * The pods of a stable workload. `moving` has the pods that are being moved, and `pods` has those of all other slots.
 */
export type Settled = { readonly pods: readonly Pod[]; readonly moving: readonly Pod[] }

/** Returns null if the workload must not be rebalanced now. */
export const settledPods = (state: State, workload: Workload): Settled | null => {
  if (!mayRebalance(workload) || workload.pending.length > 0) return null
  const live = podsOfWorkload(state, workload.spec.name).filter(pod => !isEnded(pod.state))
  const moving = live.filter(({ movesTo }) => movesTo !== undefined)
  const movingSlots = new Set(moving.map(({ slot }) => slot))
  const pods = live.filter(({ slot }) => !movingSlots.has(slot))
  const slots = new Set([...movingSlots, ...pods.map(({ slot }) => slot)])
  if (slots.size !== workload.spec.count || slots.size !== moving.length + pods.length) return null
  if ([...slots].some(slot => !isDesiredSlot(workload, slot))) return null
  return pods.every(pod => isSettled(state, workload, pod)) ? { pods, moving } : null
}

const isSettled = (state: State, workload: Workload, pod: Pod): boolean => {
  const node = state.nodes.get(pod.node)!
  return (
    isOwner(pod) &&
    isReady(pod) &&
    pod.volumes === undefined &&
    pod.lease === undefined &&
    node.state === 'alive' &&
    node.schedulable &&
    node.stopped === undefined &&
    node.stalled === undefined &&
    !isOutdated(pod, workload) &&
    !isMisplaced(workload, node)
  )
}
