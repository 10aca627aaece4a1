/** The results of `tutti explain`: structured data, plus human-readable sentences. */
import type { Node, NodeId } from '../model/node.ts'
import type { Candidate, Decision, Pod, PodId, PodState } from '../model/pod.ts'

/** A terminated pod of a slot. Lists of these are sorted newest first. */
export type PastPod = {
  readonly id: PodId
  readonly node: NodeId
  readonly nodeName: string
  readonly generation: number
  readonly state: PodState
  readonly reason: string | null
  /** Why the pod was started. */
  readonly cause: string
  readonly createdAtMs: number
  readonly endedAtMs: number
}

export type SlotExplanation = {
  readonly type: 'slot'
  readonly workload: string
  readonly slot: number
  /** The requested pod, or else the slot's live pod, or else its newest pod. Null if the slot never had a pod. */
  readonly pod: Pod | null
  /**
   * The placement decision of `pod`. For a live pod that was placed in bulk, no candidates were recorded, so the
   * current ones are shown.
   */
  readonly decision: Decision | null
  /**
   * Each node's score or rejection reason if another pod were placed now, best first. Truncated like
   * `Decision.candidates`.
   */
  readonly candidatesNow: readonly Candidate[]
  /** Why the slot has no live pod. Null if it has one or needs none. */
  readonly pendingReason: string | null
  /** What would change the placement decision, as one sentence per item. */
  readonly wouldChange: readonly string[]
  readonly past: readonly PastPod[]
  readonly sentences: readonly string[]
}

export type WorkloadExplanation = {
  readonly type: 'workload'
  readonly workload: string
  readonly wantedCount: number
  readonly liveCount: number
  readonly readyCount: number
  readonly pendingCount: number
  /** Every slot that is desired or has a live pod, in ascending order. `reason` says why a slot has no live pod. */
  readonly slots: readonly {
    readonly slot: number
    readonly pod: Pod | null
    readonly reason: string | null
  }[]
  readonly sentences: readonly string[]
}

export type NodeExplanation = {
  readonly type: 'node'
  readonly node: Node
  /** The node's live pods, sorted by workload and slot. */
  readonly pods: readonly Pod[]
  readonly cpuMillisReserved: number
  readonly memoryBytesReserved: number
  readonly sentences: readonly string[]
}

export type Explanation = SlotExplanation | WorkloadExplanation | NodeExplanation
