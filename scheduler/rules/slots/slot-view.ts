/** The pods of one slot, sorted for reconcile: the current one, the outgoing one, and earlier ones. */

import { isEnded, isReady } from '../../model/lifecycle.ts'
import type { NodeId } from '../../model/node.ts'
import type { Pod } from '../../model/pod.ts'
import type { Workload } from '../../model/workload.ts'
import type { State } from '../../state/state.ts'
import { waitsForSilence } from '../pods/lease.ts'
import { whyGivenUp } from '../pods/lost-pods.ts'
import { isDrained, isMisplaced, isOutdated } from '../pods/replacement.ts'
import { isBesideOld } from '../workloads/rollout.ts'
import { movedVolume, waitsForNode } from '../workloads/volumes.ts'
import { versionOfSlot } from './slot-version.ts'

export type SlotView = {
  readonly slot: number
  /** The workload with the template that the slot should have now: an older one where an update goes no further. */
  readonly version: Workload
  /** The only node for this slot, of a global workload; null: any. */
  readonly pin: NodeId | null
  /** The owner with the wanted template, on a node where it may stay. */
  readonly current: Pod | null
  /** An owner that is to be replaced. It runs until the current one is ready. */
  readonly outgoing: Pod | null
  /** Other owners. They stop at once. */
  readonly extra: readonly Pod[]
  /** A pod of the slot is stopping. */
  readonly isEnding: boolean
  /** A pod is on a dead node that alone has its volume, or where it may still run. The slot waits. */
  readonly isHeld: boolean
  /** Pods that have ended or are lost, oldest first. */
  readonly past: readonly Pod[]
}

/** The slot should have the present template, not an older one. */
export const isPresent = ({ version }: SlotView, { generation }: Workload): boolean =>
  version.generation === generation

/** Ready pods first, then the oldest; null: there is none. */
const bestOf = (pods: readonly Pod[]): Pod | null => pods.find(isReady) ?? pods[0] ?? null

const VACANT = { current: null, outgoing: null, extra: [], isEnding: false, isHeld: false, past: [] } as const

/** `pods`: all kept pods of the slot, oldest first. */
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
    if (isEnded(pod.state) || whyGivenUp(state, pod) !== null)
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
  // Where both versions run side by side, the old one is what the slot must not lose.
  const old = isBesideOld(workload) ? leaving.filter(pod => isOutdated(pod, workload)) : []
  const outgoing = bestOf(old) ?? bestOf(leaving)
  const extra = [...settled, ...leaving].filter(pod => pod !== current && pod !== outgoing)
  return { slot: place.slot, version, pin: place.pin, current, outgoing, extra, isEnding, isHeld, past }
}

/** The pods of a workload by slot, each list oldest first. */
export const groupBySlot = (pods: readonly Pod[]): ReadonlyMap<number, readonly Pod[]> => {
  const groups = new Map<number, Pod[]>()
  for (const pod of pods) {
    const group = groups.get(pod.slot)
    if (group) group.push(pod)
    else groups.set(pod.slot, [pod])
  }
  return groups
}
