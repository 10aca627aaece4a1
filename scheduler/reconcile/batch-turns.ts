/** How many pods of a batch run at a time. */
import { isEnded } from '../model/lifecycle.ts'
import type { Workload } from '../model/workload.ts'
import type { State } from '../state/state.ts'
import { podsOfWorkload } from '../state/tables.ts'
import type { SlotNeed } from './slot-actions.ts'

/** Lets the lowest free slots start, as many as `parallelism` allows beside the pods that have not ended. */
export const takeTurns = ({ spec }: Workload, needs: readonly SlotNeed[]): readonly SlotNeed[] => {
  if (spec.kind !== 'batch' || spec.parallelism === undefined) return needs
  let free = spec.parallelism - needs.filter(isTaken).length
  return needs.map(need => {
    if (isTaken(need) || !need.actions.some(({ type }) => type === 'start')) return need
    return free-- > 0 ? need : { ...need, actions: [] }
  })
}

/** Why a free slot has no pod yet; null: nothing holds it back here. */
export const whyNotItsTurn = (state: State, { spec }: Workload): string | null => {
  if (spec.kind !== 'batch' || spec.parallelism === undefined) return null
  const liveCount = podsOfWorkload(state, spec.name).filter(pod => !isEnded(pod.state)).length
  return liveCount < spec.parallelism ? null : `it waits for its turn, with ${spec.parallelism} at a time`
}

const isTaken = ({ view }: SlotNeed): boolean =>
  view.current !== null || view.outgoing !== null || view.extra.length > 0 || view.isEnding || view.isHeld
