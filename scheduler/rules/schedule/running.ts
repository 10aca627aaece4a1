/** Finds the unfinished runs of a scheduled workload. */
import { isEnded } from '../../model/lifecycle.ts'
import type { Run, Runs } from '../../model/workload-parts/schedule.ts'
import type { State } from '../../state/state.ts'
import { podsOfWorkload } from '../../state/tables.ts'

export const runningOf = ({ recent }: Runs): readonly Run[] =>
  recent.filter(({ state }) => state === 'running')

/** Whether a recent run still has live pods. A finished run can, for example while they stop after its deadline. */
export const isStopping = (state: State, { recent }: Runs): boolean =>
  recent.some(
    ({ workload }) =>
      workload !== undefined && podsOfWorkload(state, workload).some(pod => !isEnded(pod.state)),
  )
