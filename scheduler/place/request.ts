/** What a workload needs of its nodes, and the number of its pods on each. Updated with each placed pod. */
import assert from 'node:assert'
import type { Resources } from '../model/container.ts'
import type { Workload } from '../model/workload.ts'
import { hashText } from '../primitives/hash.ts'
import { declaredPorts, resourceRequestsOf } from '../rules/nodes/capacity.ts'
import { inGeneration } from '../rules/pods/replacement.ts'
import type { State } from '../state/state.ts'
import type { NodeColumns } from './columns.ts'
import type { Declared } from './ports.ts'
import { PodCounts } from './rows/pod-counts.ts'

export type PlacementRequest = {
  readonly workload: Workload
  readonly demand: Resources
  readonly declared: Declared
  /** For each row: unfinished pods of the workload. For limits. */
  readonly liveCount: Int32Array
  /** For each row: pods of the workload that are not to be replaced, moved or stopped. For spreading. */
  readonly stayingCount: Int32Array
  /** Of the workload's name. */
  readonly nameHash: number
  /** As in `StartAction`. */
  readonly resumes?: true
}

/** `counts`: of the same state. Absent: made from it. */
export const placementRequestOf = (
  state: State,
  name: string,
  columns: NodeColumns,
  counts?: PodCounts,
): PlacementRequest => {
  const workload = state.workloads.get(name)
  assert(workload, 'only a known workload is placed')
  const { live, staying } = counts ?? new PodCounts(state, workload, columns)
  return {
    ...needsOf(workload),
    liveCount: live.slice(),
    stayingCount: staying.slice(),
    nameHash: hashText(name, 0),
  }
}

const needsOf = (workload: Workload): Pick<PlacementRequest, 'workload' | 'demand' | 'declared'> => {
  const { pod } = workload.spec
  return { workload, demand: resourceRequestsOf(pod), declared: declaredPorts(pod) }
}

/** For pods of an older template. Both requests count the same pods. */
export const requestInGeneration = (request: PlacementRequest, generation: number): PlacementRequest => {
  const workload = inGeneration(request.workload, generation)
  assert(workload, 'only a known template is placed')
  return workload === request.workload ? request : { ...request, ...needsOf(workload) }
}
