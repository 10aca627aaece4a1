/**
 * Scales a workload. Scaling down chooses which slots (replica numbers) to remove, so that the remaining pods stay
 * evenly spread.
 */
import { isOwner, isReady } from '../../model/lifecycle.ts'
import type { Pod } from '../../model/pod.ts'
import { desiredSlots } from '../../model/slots.ts'
import type { Workload } from '../../model/workload.ts'
import { without } from '../../primitives/without.ts'
import { attributeOf } from '../../rules/nodes/match.ts'
import { podsOfSlot, type Tables } from '../../state/tables.ts'
import { isOldEntry } from '../protocol.ts'

/** Returns the workload with a new count. Scaling up refills excluded slots first. */
export const resize = (tables: Tables, workload: Workload, count: number): Workload => {
  const { spec, excludedSlots: excluded = [] } = workload
  const resized = { ...without(workload, ['excludedSlots']), spec: { ...spec, count } }
  const grownBy = count - spec.count
  const left = grownBy >= 0 ? excluded.slice(grownBy) : gapsIn(chooseSlots(tables, workload, count))
  return left.length === 0 ? resized : { ...resized, excludedSlots: left }
}

/** Returns the workload without this slot. The count decreases by one, and the other slots keep their numbers. */
export const excludeSlot = (workload: Workload, slot: number): Workload => {
  const { excludedSlots: _former, ...rest } = workload
  const excludedSlots = gapsIn(desiredSlots(workload).filter(other => other !== slot))
  const spec = { ...workload.spec, count: workload.spec.count - 1 }
  return { ...rest, spec, ...(excludedSlots.length > 0 ? { excludedSlots } : {}) }
}

const gapsIn = (slots: readonly number[]): readonly number[] => {
  const kept = new Set(slots)
  const highest = slots.reduce((high, slot) => Math.max(high, slot), 0)
  const gaps: number[] = []
  for (let slot = 1; slot < highest; slot++) if (!kept.has(slot)) gaps.push(slot)
  return gaps
}

type SlotPod = { readonly slot: number; readonly pod: Pod | undefined }

const chooseSlots = (tables: Tables, workload: Workload, count: number): readonly number[] => {
  const slots = desiredSlots(workload)
  const { kind, place, ordered } = workload.spec
  if (kind !== 'service' || ordered || place.strategy !== 'spread' || isOldEntry(tables))
    return slots.slice(0, count)
  let order = slots.map((slot): SlotPod => {
    const owners = podsOfSlot(tables, workload.spec.name, slot).filter(isOwner)
    return { slot, pod: owners.find(isReady) ?? owners[0] }
  })
  const labelOf = (key: string, { pod }: SlotPod): string =>
    pod === undefined ? '' : (attributeOf(tables.nodes.get(pod.node)!, key) ?? '')
  // Interleaves the pods by node, and then by each spread label. The most important label is applied last, so that it
  // dominates the order.
  for (const key of ['node.id', ...place.spread.toReversed()])
    order = interleave(order, item => labelOf(key, item))
  const serves = (pod: Pod): boolean => isReady(pod) && tables.nodes.get(pod.node)!.state === 'alive'
  const rank = ({ pod }: SlotPod): number => (pod === undefined ? 2 : serves(pod) ? 0 : 1)
  return order
    .toSorted((a, b) => rank(a) - rank(b))
    .slice(0, count)
    .map(({ slot }) => slot)
}

/** Round-robin order: the first item of each group, then the second item of each group, and so on. */
const interleave = (order: readonly SlotPod[], groupOf: (item: SlotPod) => string): SlotPod[] => {
  const turns = new Map<string, number>()
  const withTurn = order.map(item => {
    const group = groupOf(item)
    const turn = turns.get(group) ?? 0
    turns.set(group, turn + 1)
    return { held: item, turn }
  })
  return withTurn.sort((a, b) => a.turn - b.turn).map(({ held: item }) => item)
}
