/**
 * Classifies the pods of one slot (one replica, such as `web.2`) for the reconciler. An "owner" of the slot is a pod
 * that is neither stopping nor finished.
 */

import { isEnded, isReady } from '../../model/lifecycle.ts'
import type { NodeId } from '../../model/node.ts'
import type { Pod } from '../../model/pod.ts'
import type { Workload } from '../../model/workload.ts'
import type { State } from '../../state/state.ts'
import { waitsForSilence } from '../pods/lease.ts'
import { lossReason } from '../pods/lost-pods.ts'
import { isDrained, isMisplaced, isOutdated } from '../pods/replacement.ts'
import { isBesideOld } from '../workloads/rollout.ts'
import { movedVolume, waitsForNode } from '../workloads/volumes.ts'
import { versionOfSlot } from './slot-version.ts'

export type SlotView = {
  readonly slot: number
  /**
   * The workload with the template that the slot should run. The template is an older one if the update excludes this
   * slot.
   */
  readonly version: Workload
  /** The node that the slot of a global workload is pinned to. Null if any node will do. */
  readonly pin: NodeId | null
  /** The owner that has the desired template and may stay on its node. */
  readonly current: Pod | null
  /** An owner that is being replaced. It runs until `current` is ready. */
  readonly outgoing: Pod | null
  /** Surplus owners, which are stopped at once. */
  readonly extra: readonly Pod[]
  /** A pod of the slot is stopping. */
  readonly isEnding: boolean
  /** The slot must wait for a dead node, which has the only copy of a pod's volume or may still be running the pod. */
  readonly isHeld: boolean
  /** Finished and lost pods, oldest first. */
  readonly past: readonly Pod[]
}

/** Whether the slot should run the workload's current template, not an older one. */
export const isCurrent = ({ version }: SlotView, { generation }: Workload): boolean =>
  version.generation === generation

/** Picks the oldest ready pod, or else the oldest pod. Null if the list is empty. */
const bestOf = (pods: readonly Pod[]): Pod | null => pods.find(isReady) ?? pods[0] ?? null

const VACANT = { current: null, outgoing: null, extra: [], isEnding: false, isHeld: false, past: [] } as const

/** `pods` are all pods of the slot that the state retains, oldest first. */
export const viewSlot = (
  state: State,
  workload: Workload,
  place: { readonly slot: number; readonly pin: NodeId | null; readonly pods: readonly Pod[] },
): SlotView => {
  const version = versionOfSlot(state, workload, place.slot, place.pods)
  if (place.pods.length === 0) return { ...VACANT, slot: place.slot, version, pin: place.pin }
  const past: Pod[] = []
  const settled: Pod[] = []
  const leaving: Pod[] = []
  let isEnding = false
  let isHeld = false
  for (const pod of place.pods) {
    const node = state.nodes.get(pod.node)!
    if (isEnded(pod.state) || lossReason(state, pod) !== null)
      past.push(isEnded(pod.state) ? pod : { ...pod, state: 'lost' })
    else if (waitsForNode(state, pod) || waitsForSilence(state, pod)) isHeld = true
    else if (pod.desired === 'stopped') isEnding = true
    else if (
      isOutdated(pod, version) ||
      isDrained(node) ||
      isMisplaced(version, node) ||
      movedVolume(state, pod) !== null ||
      pod.movesTo !== undefined
    )
      leaving.push(pod)
    else settled.push(pod)
  }
  const current = bestOf(settled)
  // In a blue-green update the old version takes precedence as `outgoing`, because it still serves the traffic.
  const old = isBesideOld(workload) ? leaving.filter(pod => isOutdated(pod, workload)) : []
  const outgoing = bestOf(old) ?? bestOf(leaving)
  const extra = [...settled, ...leaving].filter(pod => pod !== current && pod !== outgoing)
  return { slot: place.slot, version, pin: place.pin, current, outgoing, extra, isEnding, isHeld, past }
}

/** Groups pods by slot, preserving their order. */
export const groupBySlot = (pods: readonly Pod[]): ReadonlyMap<number, readonly Pod[]> => {
  const groups = new Map<number, Pod[]>()
  for (const pod of pods) {
    const group = groups.get(pod.slot)
    if (group) group.push(pod)
    else groups.set(pod.slot, [pod])
  }
  return groups
}
