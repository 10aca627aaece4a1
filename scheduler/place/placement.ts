/** The result types of placement. */
import type { NodeId } from '../model/node.ts'
import type { Candidate, Decision, PodPort } from '../model/pod.ts'
import type { StartAction } from '../reconcile/action.ts'

export type Placed = {
  readonly action: StartAction
  readonly node: NodeId
  readonly ports: readonly PodPort[]
  readonly decision: Decision
}

export type Unplaced = {
  readonly action: StartAction
  /** A message such as `no node fits: 2 nodes lack label zone=eu`. */
  readonly reason: string
}

export type Placements = {
  readonly placed: readonly Placed[]
  /** The pods that fit on no node once all of `placed` are placed. */
  readonly unplaced: readonly Unplaced[]
  /** True if a limit was reached, so that some actions are in neither list. */
  readonly isPartial: boolean
}

/** How well each node would suit a new pod of a workload now. */
export type Feasibility = {
  /** Sorted best first, with rejected nodes last. Truncated like `Decision.candidates`. */
  readonly candidates: readonly Candidate[]
  readonly consideredCount: number
  readonly fittingCount: number
  /** Why no node is feasible. Null if at least one is. */
  readonly reason: string | null
  /** How to make rejected nodes feasible, as one sentence per rejection reason. */
  readonly remedies: readonly string[]
}
