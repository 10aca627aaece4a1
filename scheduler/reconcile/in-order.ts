/**
 * Ordered workloads, such as databases with a first member: slots start from the lowest and stop from the highest, one at a time. As in
 * Kubernetes' StatefulSets.
 */
import { isEnded, isReady } from '../model/lifecycle.ts'
import type { Workload } from '../model/workload.ts'
import { nextStartOf } from '../rules/slots/next-start.ts'
import { podsOfWorkload, slotKey } from '../state/tables.ts'
import type { ReconcileAction, StartAction } from './action.ts'
import type { Review, SlotNeed } from './slot-actions.ts'

/** As `WorkloadNeeds`. */
type Needs = { readonly excess: readonly ReconcileAction[]; readonly needs: readonly SlotNeed[] }

export const inOrder = (review: Review, workload: Workload, { excess, needs }: Needs): Needs =>
  workload.spec.ordered
    ? { excess: highestOf(review, workload, excess), needs: startsInOrder(review, workload, needs) }
    : { excess, needs }

/** `excess`: the highest slot first. The next one follows when the pod has ended. */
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

/** An empty slot waits until all lower ones are ready. The highest come first, because budgets let the first ones stop. */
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

/** A pod on a dead node that alone has its volume has started before. The others don't wait for that node. */
const isUp = ({ state, nowMs }: Review, { view }: SlotNeed): boolean => {
  if (view.isHeld || [view.current, view.outgoing].some(pod => pod !== null && isReady(pod))) return true
  return (
    view.current === null && !view.isEnding && nextStartOf(state, view.version, view, nowMs).type === 'done'
  )
}
