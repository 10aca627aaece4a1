/**
 * Ordered workloads, such as databases with a bootstrap member. As in a Kubernetes StatefulSet, slots start in
 * ascending order and stop in descending order, one at a time.
 */
import { isEnded, isReady } from '../model/lifecycle.ts'
import type { Workload } from '../model/workload.ts'
import { nextStartOf } from '../rules/slots/next-start.ts'
import { podsOfWorkload, slotKey } from '../state/tables.ts'
import type { ReconcileAction, StartAction } from './action.ts'
import type { Review, SlotNeed } from './slot-actions.ts'

/** The same type as `WorkloadNeeds` in counted.ts. */
type Needs = { readonly excess: readonly ReconcileAction[]; readonly needs: readonly SlotNeed[] }

export const inOrder = (review: Review, workload: Workload, { excess, needs }: Needs): Needs =>
  workload.spec.ordered
    ? { excess: highestOf(review, workload, excess), needs: startsInOrder(review, workload, needs) }
    : { excess, needs }

/**
 * Keeps only the first stop of `excess`, which is sorted highest slot first. Returns no stop while another pod is still
 * terminating.
 */
const highestOf = (
  { state }: Review,
  { spec: { name } }: Workload,
  excess: readonly ReconcileAction[],
): readonly ReconcileAction[] => {
  const isEnding = podsOfWorkload(state, name).some(
    pod => !isEnded(pod.state) && pod.desired === 'stopped' && state.nodes.get(pod.node)!.state === 'alive',
  )
  return isEnding ? [] : excess.slice(0, 1)
}

/**
 * Makes each vacant slot wait until all lower slots are ready. Returns the highest slot first, because disruption
 * budgets admit stops in list order.
 */
const startsInOrder = (
  review: Review,
  { spec: { name } }: Workload,
  needs: readonly SlotNeed[],
): readonly SlotNeed[] => {
  let waitsFor: string | null = null
  const inTurn = needs.map((need): SlotNeed => {
    const why = waitsFor
    if (!isUp(review, need))
      waitsFor = `it waits for ${slotKey(name, need.view.slot)}, which is not ready yet`
    if (why === null) return need
    const actions = need.actions.map(action => (isFirst(action) ? { ...action, waitsFor: why } : action))
    return { ...need, actions }
  })
  return inTurn.toReversed()
}

const isFirst = (action: ReconcileAction): action is StartAction =>
  action.type === 'start' && action.replaces === undefined

/**
 * Whether higher slots may start. A slot that is blocked on a dead node with its volume counts as up: it has started
 * before, and the others should not wait for that node.
 */
const isUp = ({ state, nowMs }: Review, { view }: SlotNeed): boolean => {
  if (view.isHeld || [view.current, view.outgoing].some(pod => pod !== null && isReady(pod))) return true
  return (
    view.current === null && !view.isEnding && nextStartOf(state, view.version, view, nowMs).type === 'done'
  )
}
