/**
 * A placement request: what a workload's pod needs from a node, and how many of its pods each node has. The counts are
 * updated with each placed pod.
 */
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
  /** The number of the workload's live pods per node row. Used for `maxPerNode`. */
  readonly liveCount: Int32Array
  /**
   * The number of the workload's pods per node row that are not about to be replaced, moved or stopped. Used for
   * spreading.
   */
  readonly stayingCount: Int32Array
  /** The hash of the workload's name. */
  readonly nameHash: number
  /** True if the pod reuses existing containers. See `StartAction`. */
  readonly resumes?: true
}

/** `counts` must match `state`. If absent, the counts are computed from `state`. */
export const buildRequest = (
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

/** Derives the request for pods of an older template. Both requests share the same pod counts. */
export const requestInGeneration = (request: PlacementRequest, generation: number): PlacementRequest => {
  const workload = inGeneration(request.workload, generation)
  assert(workload, 'only a known template is placed')
  return workload === request.workload ? request : { ...request, ...needsOf(workload) }
}
