/** The actions that reconciliation produces. Placement then chooses nodes for the start actions. */
import type { NodeId } from '../model/node.ts'
import type { PodId } from '../model/pod.ts'
import type { PlanChange } from '../state/plan-changes.ts'

export type ReconcileAction =
  | {
      readonly type: 'start'
      readonly workload: string
      readonly slot: number
      readonly generation: number
      /**
       * The node that the pod is pinned to: for a global workload, a move, or reused containers. Null if placement
       * chooses the node.
       */
      readonly node: NodeId | null
      /** The pod reuses containers that already exist on the node, so cordons and `no-schedule` taints do not apply. */
      readonly resumes?: true
      /** A short reason for the start. It is stored as `Decision.cause`. */
      readonly cause: string
      /** The slot's current pod, and the reason for stopping it. */
      readonly replaces?: { readonly pod: PodId; readonly reason: string }
      /** The start is a rebalancing move. If the pod does not fit on `node`, nothing happens. */
      readonly isMove?: true
      /** The current pod must stop first, even if both pods would fit. */
      readonly isStopFirst?: true
      /** The previous pod was stopped to free capacity for this one, so no other pod may take that capacity. */
      readonly hasMadeRoom?: true
      /** If set, the replaced pod is stopped with this reason even if the new pod cannot be placed. */
      readonly whyStopped?: string
      /** If set, the pod must not start yet, for this reason. */
      readonly waitsFor?: string
    }
  | Extract<PlanChange, { type: 'stop' }>
  /** Marks a pod as lost. Its node is dead or has left, so its termination will never be reported. */
  | { readonly type: 'lose'; readonly pod: PodId; readonly reason: string }

export type StopAction = Extract<ReconcileAction, { type: 'stop' }>
export type StartAction = Extract<ReconcileAction, { type: 'start' }>
