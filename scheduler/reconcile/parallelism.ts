/** Enforces the `parallelism` of a batch: how many of its pods may run at a time. */
import { isEnded } from '../model/lifecycle.ts'
import type { Workload } from '../model/workload.ts'
import type { State } from '../state/state.ts'
import { podsOfWorkload } from '../state/tables.ts'
import type { SlotNeed } from './slot-actions.ts'

/** Lets only the lowest vacant slots start, as many as `parallelism` allows in addition to the live pods. */
export const limitParallelism = ({ spec }: Workload, needs: readonly SlotNeed[]): readonly SlotNeed[] => {
  if (spec.kind !== 'batch' || spec.parallelism === undefined) return needs
  let free = spec.parallelism - needs.filter(isTaken).length
  return needs.map(need => {
    if (isTaken(need) || !need.actions.some(({ type }) => type === 'start')) return need
    return free-- > 0 ? need : { ...need, actions: [] }
  })
}

/** Returns the pending reason if `parallelism` keeps a vacant slot from starting, or null otherwise. */
export const queuedReason = (state: State, { spec }: Workload): string | null => {
  if (spec.kind !== 'batch' || spec.parallelism === undefined) return null
  const liveCount = podsOfWorkload(state, spec.name).filter(pod => !isEnded(pod.state)).length
  return liveCount < spec.parallelism ? null : `it is queued, because parallelism is ${spec.parallelism}`
}

const isTaken = ({ view }: SlotNeed): boolean =>
  view.current !== null || view.outgoing !== null || view.extra.length > 0 || view.isEnding || view.isHeld
