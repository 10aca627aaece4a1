/** The actions that reconcile wants. Placement then finds nodes for the starts. */
import type { NodeId } from '../model/node.ts'
import type { PodId } from '../model/pod.ts'
import type { PlanChange } from '../state/plan-changes.ts'

export type ReconcileAction =
  | {
      readonly type: 'start'
      readonly workload: string
      readonly slot: number
      readonly generation: number
      /** The node of a global workload's pod, or of the containers that it goes on with; null: placement chooses. */
      readonly node: NodeId | null
      /** It goes on with containers that are there already. So neither cordons nor taints against new pods matter. */
      readonly resumes?: true
      /** Why, in a few words; becomes `Decision.cause`. */
      readonly cause: string
      /** The present pod of the slot, and why it stops. */
      readonly replaces?: { readonly pod: PodId; readonly reason: string }
      /** It only makes the load more even. Without a place on that node, nothing happens. */
      readonly isMove?: true
      /** The present pod stops first, even if both would fit. */
      readonly isStopFirst?: true
      /** The pod that it replaces has stopped for it. No other pod may take that place. */
      readonly hasMadeRoom?: true
      /** The pod that it replaces stops for this reason, even if the new one finds no place. */
      readonly whyStopped?: string
      /** It must not start yet, for this reason. */
      readonly waitsFor?: string
    }
  | Extract<PlanChange, { type: 'stop' }>
  /** The pod's node is dead or has left, so no report of its end will come. */
  | { readonly type: 'lose'; readonly pod: PodId; readonly reason: string }

export type StartAction = Extract<ReconcileAction, { type: 'start' }>
