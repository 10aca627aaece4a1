/**
 * Reconciles global workloads, which run one pod on each matching node, like a DaemonSet. A node keeps its slot number
 * as long as the state has pods of that node.
 */
import { isEnded, isOwner } from '../model/lifecycle.ts'
import type { Node, NodeId } from '../model/node.ts'
import type { Pod } from '../model/pod.ts'
import type { Workload } from '../model/workload.ts'
import { nodeMatcher } from '../rules/nodes/match.ts'
import { groupBySlot, viewSlot } from '../rules/slots/slot-view.ts'
import { slotsWithVolumes } from '../rules/workloads/volumes.ts'
import type { State } from '../state/state.ts'
import { podsOfWorkload } from '../state/tables.ts'
import { isLiveOwner, type WorkloadNeeds } from './counted.ts'
import { desiredNodes } from './desired.ts'
import { rollOut } from './rollout.ts'
import { needOf, type Review, stopAction } from './slot-actions.ts'

export const reviewGlobal = (review: Review, workload: Workload): WorkloadNeeds => {
  const { state } = review
  const pods = podsOfWorkload(state, workload.spec.name)
  const desired = workload.stopped ? [] : desiredNodes(state, workload)
  const slots = assignSlots(review, workload, desired, pods)
  const isInPlace = (pod: Pod): boolean => slots.get(pod.node) === pod.slot
  const excess = pods
    .filter(pod => isLiveOwner(review, pod) && !isInPlace(pod))
    .map(pod => stopAction(pod, undesiredReason(state, workload, pod)))
  const groups = groupBySlot(pods)
  const needs = desired.map(node => {
    const slot = slots.get(node.id)!
    const view = viewSlot(state, workload, { slot, pin: node.id, pods: groups.get(slot) ?? [] })
    return needOf(review, view.version, view)
  })
  return { excess, needs: rollOut(review, workload, needs) }
}

/**
 * Assigns each node a slot: that of its live pod, or else that of its last pod, or else the lowest free one. Slots last
 * used by other members are not free, so that a returning node gets its old slot. A slot with a live pod belongs to
 * that pod's node, and a slot with a volume belongs to the volume's node.
 */
const assignSlots = (
  { state }: Review,
  { spec }: Workload,
  nodes: readonly Node[],
  pods: readonly Pod[],
): ReadonlyMap<NodeId, number> => {
  const desired = new Set(nodes.map(({ id }) => id))
  const slots = new Map<NodeId, number>()
  const taken = new Set<number>()
  const claim = ({ node, slot }: Pick<Pod, 'node' | 'slot'>): void => {
    if (!desired.has(node) || slots.has(node) || taken.has(slot)) return
    slots.set(node, slot)
    taken.add(slot)
  }
  const live = pods.filter(pod => !isEnded(pod.state) && state.nodes.get(pod.node)!.state === 'alive')
  for (const pod of live) if (isOwner(pod)) claim(pod)
  for (const pod of live) claim(pod)
  for (const pod of live) taken.add(pod.slot)
  const stored = slotsWithVolumes(state, spec)
  for (const [slot, node] of stored) claim({ node, slot })
  for (const slot of stored.keys()) taken.add(slot)
  for (const pod of pods.toReversed()) claim(pod)
  for (const [node, slot] of lastSlots(pods)) if (state.nodes.get(node)!.state !== 'left') taken.add(slot)
  let next = 1
  for (const { id } of nodes) {
    if (slots.has(id)) continue
    while (taken.has(next)) next++
    slots.set(id, next)
    taken.add(next)
  }
  return slots
}

const lastSlots = (pods: readonly Pod[]): ReadonlyMap<NodeId, number> =>
  new Map(pods.map(pod => [pod.node, pod.slot]))

const undesiredReason = (state: State, workload: Workload, pod: Pod): string => {
  const node = state.nodes.get(pod.node)!
  if (workload.stopped) return `workload ${workload.spec.name} is stopped`
  if (!node.schedulable) return `node ${node.name} is drained`
  return nodeMatcher(workload.spec)(node)
    ? 'the node already has another pod of the workload'
    : `node ${node.name} no longer matches`
}
