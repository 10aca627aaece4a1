/** Counts the pods of each workload for the metrics. */
import {
  countDesired,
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

/**
 * Skips job templates, which have runs instead of pods. Each run is a workload of its own and is counted separately.
 */
export const workloadCounts = (state: State): readonly WorkloadCounts[] =>
  [...state.workloads.values()]
    .filter(({ runs }) => runs === undefined)
    .map(workload => countPods(state, workload))

const countPods = (state: State, workload: Workload): WorkloadCounts => {
  const { spec, generation, pending } = workload
  const live = podsOfWorkload(state, spec.name).filter(pod => !isEnded(pod.state))
  const isNodeUp = (node: string): boolean => state.nodes.get(node as never)?.state !== 'dead'
  const ready = live.filter(pod => isReady(pod) && pod.desired === 'running' && isNodeUp(pod.node))
  return {
    name: spec.name,
    wanted: countDesired(state, workload),
    healthy: new Set(ready.map(({ slot }) => slot)).size,
    pending: pending.length,
    failing: live.filter(({ failures = 0 }) => failures > 1).length,
    version: generation,
  }
}
