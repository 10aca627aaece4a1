/**
 * Voluntary evictions: stops pods before they have a replacement, because their node is drained or their volume moves.
 * Disruption budgets limit how many stop.
 */
import type { Unplaced } from '../place/placement.ts'
import type { StopAction } from '../reconcile/action.ts'
import type { Budgets } from '../reconcile/budget.ts'
import { movedVolume } from '../rules/workloads/volumes.ts'
import type { State } from '../state/state.ts'
import type { WaitingSlot } from './pending.ts'

/**
 * Also stops the old pod of each `unplaced` action that has `whyStopped`, although its replacement could not be placed.
 * Returns the stops, and the waiting slots with their reasons.
 */
export const stopWithinBudgets = (
  state: State,
  requested: readonly StopAction[],
  unplaced: readonly Unplaced[],
  { budgets, limit }: { readonly budgets: Budgets; readonly limit: number },
): { readonly stops: readonly StopAction[]; readonly waiting: readonly WaitingSlot[] } => {
  const stops: StopAction[] = []
  const waiting: WaitingSlot[] = []
  // A volume can move only when no pod uses it, so all its pods stop together.
  const groups = Map.groupBy(requested, ({ pod }) => movedVolume(state, state.pods.get(pod)!) ?? pod)
  for (const group of groups.values()) {
    if (stops.length >= limit) continue
    const why = budgets.stop(...group.map(({ pod }) => pod))
    if (why === null) stops.push(...group)
    else
      for (const { pod } of group) {
        const { workload, slot } = state.pods.get(pod)!
        waiting.push({ workload, slot, reason: why })
      }
  }
  for (const { action, reason } of unplaced) {
    const { workload, slot, replaces, whyStopped } = action
    const isOverdue = replaces !== undefined && whyStopped !== undefined
    if (isOverdue && stops.length >= limit) continue
    const why = isOverdue ? budgets.stop(replaces.pod) : ''
    if (isOverdue && why === null) stops.push({ type: 'stop', pod: replaces.pod, reason: whyStopped })
    else waiting.push({ workload, slot, reason: why ? `${reason}; ${why}` : reason })
  }
  return { stops, waiting }
}
