/** Which runs of a template are not over. */
import { isEnded } from '../../model/lifecycle.ts'
import type { Run, Runs } from '../../model/workload-parts/schedule.ts'
import type { State } from '../../state/state.ts'
import { podsOfWorkload } from '../../state/tables.ts'

export const runningOf = ({ recent }: Runs): readonly Run[] =>
  recent.filter(({ state }) => state === 'running')

/** Whether a run has ended and still has live pods, such as after its deadline. */
export const isStopping = (state: State, { recent }: Runs): boolean =>
  recent.some(
    ({ workload }) =>
      workload !== undefined && podsOfWorkload(state, workload).some(pod => !isEnded(pod.state)),
  )
