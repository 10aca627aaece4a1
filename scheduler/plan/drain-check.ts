/**
 * The precheck for an automatic drain: disruption budgets must let the node's pods leave, and other nodes must have
 * capacity for them.
 */
import { isOwner } from '../model/lifecycle.ts'
import type { NodeId } from '../model/node.ts'
import { place } from '../place/place.ts'
import type { StartAction } from '../reconcile/action.ts'
import { Budgets } from '../reconcile/budget.ts'
import { canRunAlongside } from '../rules/pods/replacement.ts'
import { versionOfSlot } from '../rules/slots/slot-version.ts'
import type { State } from '../state/state.ts'
import { podsOfNode, podsOfSlot, slotKey } from '../state/tables.ts'

/**
 * Returns why the node cannot be drained, or null if it can. Pods of global workloads just stop with the drain, and
 * need no other node.
 */
export const findDrainBlocker = (state: State, id: NodeId, nowMs: number): string | null => {
  const node = state.nodes.get(id)
  if (node === undefined) return 'it is not known'
  const drained: State = { ...state, nodes: new Map(state.nodes).set(id, { ...node, schedulable: false }) }
  const actions = podsOfNode(state, id).flatMap((pod): readonly StartAction[] => {
    const workload = state.workloads.get(pod.workload)
    if (!isOwner(pod) || workload === undefined || workload.spec.kind === 'global') return []
    const { workload: name, slot } = pod
    const { generation } = versionOfSlot(drained, workload, slot, podsOfSlot(drained, name, slot))
    return [{ type: 'start', workload: name, slot, generation, node: null, cause: 'drain' }]
  })
  for (const pod of podsOfNode(state, id)) {
    const workload = state.workloads.get(pod.workload)
    if (workload === undefined || canRunAlongside(pod, workload, drained.nodes)) continue
    const why = new Budgets(drained).stop(pod.id)
    if (why !== null) return `${slotKey(pod.workload, pod.slot)}: ${why}`
  }
  const [first] = place(drained, actions, { seed: 0, nowMs }).unplaced
  return first === undefined ? null : `${slotKey(first.action.workload, first.action.slot)}: ${first.reason}`
}
