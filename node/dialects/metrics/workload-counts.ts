/** How many pods each workload has, as the metrics tell. */
import {
  countWanted,
  isEnded,
  isReady,
  podsOfWorkload,
  type State,
  type Workload,
} from '../../../scheduler/index.ts'

export type WorkloadCounts = {
  readonly name: string
  readonly wanted: number
  readonly healthy: number
  readonly pending: number
  readonly failing: number
  readonly version: number
}

/** Schedules have runs in place of pods, and each run counts by itself. */
export const workloadCounts = (state: State): readonly WorkloadCounts[] =>
  [...state.workloads.values()]
    .filter(({ runs }) => runs === undefined)
    .map(workload => countsOf(state, workload))

const countsOf = (state: State, workload: Workload): WorkloadCounts => {
  const { spec, generation, pending } = workload
  const live = podsOfWorkload(state, spec.name).filter(pod => !isEnded(pod.state))
  const isThere = (node: string): boolean => state.nodes.get(node as never)?.state !== 'dead'
  const ready = live.filter(pod => isReady(pod) && pod.desired === 'running' && isThere(pod.node))
  return {
    name: spec.name,
    wanted: countWanted(state, workload),
    healthy: new Set(ready.map(({ slot }) => slot)).size,
    pending: pending.length,
    failing: live.filter(({ failures = 0 }) => failures > 1).length,
    version: generation,
  }
}
