/** How a Deployment does, as `kubectl rollout status` and `kubectl wait` read it. Pure. */
import { isOverdue } from '../../../../../../scheduler/index.ts'
import { type Json, type JsonMap, omitUnset } from '../../../../../api/manifests/json.ts'
import { timeOf } from '../../../core/row-metadata.ts'
import { revisionNameOf } from '../../workloads/revisions.ts'
import type { ControllerView } from '../controller.ts'
import { countPods, livePodsOf, type PodCounts } from '../pod-counts.ts'

export const deploymentStatus = (view: ControllerView): JsonMap => {
  const counts = countPods(livePodsOf(view.state, view.workload), view.workload, view.nowMs)
  const wanted = wantedOf(view)
  return {
    observedGeneration: view.object.metadata.generation!,
    // Clients written in Go leave out what is zero, and expect the same.
    ...omitUnset({
      replicas: counts.all,
      updatedReplicas: counts.updated,
      readyReplicas: counts.ready,
      availableReplicas: counts.available,
      unavailableReplicas: Math.max(0, Math.max(wanted, counts.all) - counts.available),
    }),
    conditions: [availableCondition(view, counts, wanted), progressCondition(view, counts, wanted)],
  }
}

const specOf = ({ object }: ControllerView): JsonMap => object.spec as JsonMap

const wantedOf = (view: ControllerView): number => (specOf(view).replicas as number | undefined) ?? 1

/** Shares are rounded down. Pods may only be missing if no successor can stand beside them. */
const missingMax = (view: ControllerView, wanted: number): number => {
  const { type, rollingUpdate = {} } = (specOf(view).strategy ?? {}) as JsonMap
  if (type === 'Recreate') return 0
  const { maxUnavailable = 0, maxSurge = 0 } = rollingUpdate as JsonMap
  const missing = resolved(maxUnavailable, wanted, Math.floor)
  const least = missing === 0 && resolved(maxSurge, wanted, Math.ceil) === 0 ? 1 : missing
  return Math.min(least, wanted)
}

const resolved = (amount: Json, wanted: number, round: (value: number) => number): number =>
  typeof amount === 'string' ? round((Number.parseInt(amount, 10) * wanted) / 100) : Number(amount)

const availableCondition = (view: ControllerView, { available }: PodCounts, wanted: number): JsonMap => {
  const isAvailable = available >= wanted - missingMax(view, wanted)
  return {
    type: 'Available',
    status: isAvailable ? 'True' : 'False',
    reason: isAvailable ? 'MinimumReplicasAvailable' : 'MinimumReplicasUnavailable',
    message: `Deployment ${isAvailable ? 'has' : 'does not have'} minimum availability.`,
    ...timesOf(view),
  }
}

const progressCondition = (view: ControllerView, counts: PodCounts, wanted: number): JsonMap => {
  const { workload, nowMs } = view
  const { rollout, isPaused, spec, origin, createdAtMs = 0 } = workload
  const set = `ReplicaSet "${revisionNameOf(workload)}"`
  const condition = (status: string, reason: string, message: string): JsonMap => ({
    type: 'Progressing',
    status,
    reason,
    message,
    ...timesOf(view),
  })
  if (isPaused) return condition('Unknown', 'DeploymentPaused', 'Deployment is paused')
  const isComplete = counts.updated === wanted && counts.all === wanted && counts.updatedAvailable === wanted
  if (isComplete) return condition('True', 'NewReplicaSetAvailable', `${set} has successfully progressed.`)
  if (rollout?.state === 'failed')
    return condition(
      'False',
      'ProgressDeadlineExceeded',
      `${set} has timed out progressing: ${rollout.reason ?? 'its update has failed'}`,
    )
  // It goes on, so each good pod gives it another deadline.
  const { progressDeadlineMs = PROGRESS_DEADLINE_MS } = spec.update
  const isLate = rollout === undefined ? counts.available < wanted : isOverdue(workload)
  const sinceMs = nowMs - (rollout?.progressedAtMs ?? origin?.atMs ?? createdAtMs)
  if (isLate && progressDeadlineMs !== null && sinceMs >= progressDeadlineMs)
    return condition('False', 'ProgressDeadlineExceeded', `${set} has timed out progressing.`)
  return condition('True', 'ReplicaSetUpdated', `${set} is progressing.`)
}

const PROGRESS_DEADLINE_MS = 600_000

/** The last change of the workload or of one of its pods. */
const timesOf = ({ state, workload }: ControllerView): JsonMap => {
  const { modifiedAtMs = 0, createdAtMs = 0 } = workload
  const changes = livePodsOf(state, workload).map(({ stateChangedAtMs }) => stateChangedAtMs)
  const time = timeOf(Math.max(modifiedAtMs, createdAtMs, ...changes))
  return { lastUpdateTime: time, lastTransitionTime: time }
}
