/** Reconciles services and batches, which need one pod in each desired slot, on any node. */

import { isOwner } from '../model/lifecycle.ts'
import type { Workload } from '../model/workload.ts'
import { describeEnd } from '../rules/workloads/batch-phrases.ts'
import { isOver } from '../rules/workloads/rollout.ts'
import { hasVolumes } from '../rules/workloads/volumes.ts'
import { PLAN_CHANGES_MAX } from '../state/plan-changes.ts'
import type { ReconcileAction } from './action.ts'
import { inOrder } from './in-order.ts'
import { limitParallelism } from './parallelism.ts'
import { rollOut } from './rollout.ts'
import { type Review, type SlotNeed, stopAction } from './slot-actions.ts'
import { SlotNeeds } from './slot-needs.ts'

/** `excess` has the stops for slots that are no longer desired, highest slot first. */
export type WorkloadNeeds = {
  readonly excess: readonly ReconcileAction[]
  readonly needs: readonly SlotNeed[]
}

/** `known` is the workload's cached slot state from earlier plans. */
export const reviewCounted = (
  review: Review,
  workload: Workload,
  known = new SlotNeeds(review, workload),
): WorkloadNeeds => {
  const { spec, stopped } = workload
  const end = workload.batch?.end
  const whyAtRest = stopped
    ? `workload ${spec.name} is stopped`
    : end
      ? describeEnd(end)
      : `${spec.name} is idle: it is asleep`
  const reason = known.isOver ? whyAtRest : `scaled down to ${spec.count}`
  const excess = known
    .podsWithoutNeed(review.state)
    .filter(pod => isLiveOwner(review, pod))
    .map(pod => stopAction(pod, reason))
  const few = hasIndependentSlots(workload) ? known.few(review, review.vacantMax ?? PLAN_CHANGES_MAX) : null
  return inOrder(review, workload, {
    excess,
    needs: limitParallelism(workload, rollOut(review, workload, few ?? known.all(review))),
  })
}

/** Whether each slot can be reconciled independently of the other slots. */
const hasIndependentSlots = ({ spec, rollout }: Workload): boolean =>
  !spec.ordered &&
  !hasVolumes(spec) &&
  (spec.kind !== 'batch' || spec.parallelism === undefined) &&
  (rollout === undefined || isOver(rollout))

/** Whether a pod owns its slot and is on an alive node. Pods on dead nodes are marked lost instead of being stopped. */
export const isLiveOwner = ({ state }: Review, pod: Parameters<typeof isOwner>[0]): boolean =>
  isOwner(pod) && state.nodes.get(pod.node)!.state === 'alive'
