/** Rebalancing: marks a pod to be replaced on another node, or cancels that move. */
import type { PlanChange } from '../../state/plan-changes.ts'
import { type Tables, updatePod } from '../../state/tables.ts'
import type { ApplyContext } from '../step.ts'

type Move = Extract<PlanChange, { type: 'move' }>

export const movePod = (tables: Tables, { pod: id, to }: Move, { index }: ApplyContext): void => {
  const { movesTo: _before, ...pod } = tables.pods.get(id)!
  updatePod(tables, { ...pod, ...(to === null ? {} : { movesTo: to }), modifiedIndex: index })
}
