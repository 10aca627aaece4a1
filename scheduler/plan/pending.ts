/** Maintains the `pending` list of each workload: which slots are waiting for a pod, and why. */

import { isEnded, isOwner } from '../model/lifecycle.ts'
import { isDesiredSlot, isDormant } from '../model/slots.ts'
import type { PendingSlot, Workload } from '../model/workload.ts'
import { isSame } from '../primitives/canonical.ts'
import { shortened } from '../primitives/phrases.ts'
import { fencingReason, waitsForSilence } from '../rules/pods/lease.ts'
import { isMisplaced, isOutdated } from '../rules/pods/replacement.ts'
import { explainVolumeWait } from '../rules/volumes/promotion.ts'
import { movedVolume, waitsForNode } from '../rules/workloads/volumes.ts'
import type { PlanChange } from '../state/plan-changes.ts'
import type { State } from '../state/state.ts'
import { podsOfNode, podsOfSlot, slotKey } from '../state/tables.ts'

/** Only this many of a workload's lowest pending slots are listed. The others usually have the same reason. */
export const PENDING_KEPT_MAX = 100

/** A slot that needs a new pod, and the reason why it must wait. */
export type WaitingSlot = { readonly workload: string; readonly slot: number; readonly reason: string }

type Moment = { readonly state: State; readonly nowMs: number }

/**
 * Returns the updates to the pending lists. `changes` is the rest of the plan. Slots that get a pod need no update,
 * because `apply` removes them from the list.
 */
export const pendingChanges = (
  { state, nowMs }: Moment,
  changes: readonly PlanChange[],
  unplaced: readonly WaitingSlot[],
): readonly PlanChange[] => {
  const waiting = Map.groupBy(unplaced, ({ workload }) => workload)
  const affected = [...state.workloads.values()].filter(
    ({ spec, pending }) => pending.length > 0 || waiting.has(spec.name),
  )
  if (affected.length === 0) return []
  const started = slotsOf(state, changes, 'start')
  const stopped = slotsOf(state, changes, 'stop')
  const pends: PlanChange[] = []
  for (const workload of affected) {
    const { name } = workload.spec
    const known = workload.pending.filter(({ slot }) => !started.has(slotKey(name, slot)))
    const refused = (waiting.get(name) ?? []).map(({ slot, reason }) => ({ slot, reason }))
    const refusedSlots = new Set(refused.map(({ slot }) => slot))
    const heldBack = known.filter(
      ({ slot }) =>
        !refusedSlots.has(slot) && !stopped.has(slotKey(name, slot)) && isHeldBack(state, workload, slot),
    )
    const slots = [...refused, ...heldBack]
      .sort((a, b) => a.slot - b.slot)
      .slice(0, PENDING_KEPT_MAX)
      .map(({ slot, reason }): PendingSlot => {
        const sinceMs = workload.pending.find(entry => entry.slot === slot)?.sinceMs ?? nowMs
        return { slot, reason, sinceMs }
      })
    if (!isSame(slots, known)) pends.push({ type: 'pend', workload: name, slots })
  }
  return pends
}

/**
 * Whether the slot's replacement could not be placed, and is now queued behind other slots of the update. Its pending
 * entry stays until the next attempt.
 */
const isHeldBack = (state: State, workload: Workload, slot: number): boolean => {
  const { kind, name } = workload.spec
  if (isDormant(workload) || (kind !== 'global' && !isDesiredSlot(workload, slot))) return false
  return podsOfSlot(state, name, slot).some(pod => {
    const node = state.nodes.get(pod.node)!
    if (!isOwner(pod) || node.state !== 'alive') return false
    return isOutdated(pod, workload) || isMisplaced(workload, node)
  })
}

const slotsOf = (
  state: State,
  changes: readonly PlanChange[],
  type: 'start' | 'stop',
): ReadonlySet<string> => {
  const slots = new Set<string>()
  for (const change of changes) {
    if (change.type !== type) continue
    const pod = change.type === 'start' ? change.pod : state.pods.get(change.pod)!
    slots.add(slotKey(pod.workload, pod.slot))
  }
  return slots
}

/**
 * Returns the slots that are blocked by a pod on an unreachable node. They wait for the node to return if only it has
 * their volume, or else until fencing has stopped the pod. Slots of global workloads are tied to their node, so they
 * never count as waiting.
 */
export const heldSlots = (state: State): readonly WaitingSlot[] => {
  const held = new Map<string, WaitingSlot>()
  for (const node of state.nodes.values()) {
    if (node.state === 'alive') continue
    for (const pod of podsOfNode(state, node.id)) {
      const workload = state.workloads.get(pod.workload)
      if (workload === undefined || isDormant(workload) || workload.spec.kind === 'global') continue
      if (isEnded(pod.state) || !isDesiredSlot(workload, pod.slot)) continue
      const isStored = waitsForNode(state, pod)
      if (!isStored && !waitsForSilence(state, pod)) continue
      held.set(`${pod.workload}.${pod.slot}`, {
        workload: pod.workload,
        slot: pod.slot,
        reason: isStored
          ? shortened(
              explainVolumeWait(state, pod.volumes![0]!) ??
                heldVolumeReason(node.name, movedVolume(state, pod), pod.volumes![0]!),
            )
          : fencingReason(state, pod),
      })
    }
  }
  return [...held.values()]
}

const heldVolumeReason = (node: string, moved: string | null, volume: string): string =>
  moved === null
    ? `its volume ${volume} is on node ${node}, which is dead: it waits for that node`
    : `its volume ${moved} must move, but node ${node} is dead and may still write to it: it waits until ${node} is back or removed`
