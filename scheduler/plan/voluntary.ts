/** Pods that stop before they have a successor, because their node is drained or their volume moves. Only as many as budgets allow. */
import type { Unplaced } from '../place/placement.ts'
import type { ReconcileAction } from '../reconcile/action.ts'
import type { Budgets } from '../reconcile/budget.ts'
import { movedVolume } from '../rules/workloads/volumes.ts'
import type { State } from '../state/state.ts'
import type { WaitingSlot } from './pending.ts'

type Stop = Extract<ReconcileAction, { type: 'stop' }>

/** `unplaced`: some of their pods stop although no successor has found a place. Returns the slots that wait, and why. */
export const stopWithinBudgets = (
  state: State,
  wanted: readonly Stop[],
  unplaced: readonly Unplaced[],
  { budgets, limit }: { readonly budgets: Budgets; readonly limit: number },
): { readonly stops: readonly Stop[]; readonly waiting: readonly WaitingSlot[] } => {
  const stops: Stop[] = []
  const waiting: WaitingSlot[] = []
  // A volume moves only when none of its pods runs.
  const together = Map.groupBy(wanted, ({ pod }) => movedVolume(state, state.pods.get(pod)!) ?? pod)
  for (const group of together.values()) {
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
