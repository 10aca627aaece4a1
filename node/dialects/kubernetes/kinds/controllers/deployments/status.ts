/** Builds a Deployment's status, which `kubectl rollout status` and `kubectl wait` read. Pure. */
import { isOverdue } from '../../../../../../scheduler/index.ts'
import { type Json, type JsonMap, omitUnset } from '../../../../../api/manifests/json.ts'
import { timeOf } from '../../../core/row-metadata.ts'
import { revisionNameOf } from '../../workloads/revisions.ts'
import type { ControllerView } from '../controller.ts'
import { countPods, livePodsOf, type PodCounts } from '../pod-counts.ts'

export const deploymentStatus = (view: ControllerView): JsonMap => {
  const counts = countPods(livePodsOf(view.state, view.workload), view.workload, view.nowMs)
  const desired = replicasOf(view)
  return {
    observedGeneration: view.object.metadata.generation!,
    // Kubernetes omits zero counts (Go's `omitempty`), and clients expect that.
    ...omitUnset({
      replicas: counts.all,
      updatedReplicas: counts.updated,
      readyReplicas: counts.ready,
      availableReplicas: counts.available,
      unavailableReplicas: Math.max(0, Math.max(desired, counts.all) - counts.available),
    }),
    conditions: [availableCondition(view, counts, desired), progressCondition(view, counts, desired)],
  }
}

const specOf = ({ object }: ControllerView): JsonMap => object.spec as JsonMap

const replicasOf = (view: ControllerView): number => (specOf(view).replicas as number | undefined) ?? 1

/**
 * Resolves `maxUnavailable` to a pod count, rounding a percentage down. As in Kubernetes, the result is 1 if both
 * `maxUnavailable` and `maxSurge` resolve to 0.
 */
const unavailableMax = (view: ControllerView, desired: number): number => {
  const { type, rollingUpdate = {} } = (specOf(view).strategy ?? {}) as JsonMap
  if (type === 'Recreate') return 0
  const { maxUnavailable = 0, maxSurge = 0 } = rollingUpdate as JsonMap
  const missing = resolve(maxUnavailable, desired, Math.floor)
  const least = missing === 0 && resolve(maxSurge, desired, Math.ceil) === 0 ? 1 : missing
  return Math.min(least, desired)
}

const resolve = (amount: Json, desired: number, round: (value: number) => number): number =>
  typeof amount === 'string' ? round((Number.parseInt(amount, 10) * desired) / 100) : Number(amount)

const availableCondition = (view: ControllerView, { available }: PodCounts, desired: number): JsonMap => {
  const isAvailable = available >= desired - unavailableMax(view, desired)
  return {
    type: 'Available',
    status: isAvailable ? 'True' : 'False',
    reason: isAvailable ? 'MinimumReplicasAvailable' : 'MinimumReplicasUnavailable',
    message: `Deployment ${isAvailable ? 'has' : 'does not have'} minimum availability.`,
    ...timesOf(view),
  }
}

const progressCondition = (view: ControllerView, counts: PodCounts, desired: number): JsonMap => {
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
  const isComplete =
    counts.updated === desired && counts.all === desired && counts.updatedAvailable === desired
  if (isComplete) return condition('True', 'NewReplicaSetAvailable', `${set} has successfully progressed.`)
  if (rollout?.state === 'failed')
    return condition(
      'False',
      'ProgressDeadlineExceeded',
      `${set} has timed out progressing: ${rollout.reason ?? 'its update has failed'}`,
    )
  // The rollout continues after a missed deadline, and each pod that becomes available restarts the deadline.
  const { progressDeadlineMs = PROGRESS_DEADLINE_MS } = spec.update
  const isLate = rollout === undefined ? counts.available < desired : isOverdue(workload)
  const sinceMs = nowMs - (rollout?.progressedAtMs ?? origin?.atMs ?? createdAtMs)
  if (isLate && progressDeadlineMs !== null && sinceMs >= progressDeadlineMs)
    return condition('False', 'ProgressDeadlineExceeded', `${set} has timed out progressing.`)
  return condition('True', 'ReplicaSetUpdated', `${set} is progressing.`)
}

const PROGRESS_DEADLINE_MS = 600_000

/** A condition's timestamps: the time of the last change to the workload or to one of its pods. */
const timesOf = ({ state, workload }: ControllerView): JsonMap => {
  const { modifiedAtMs = 0, createdAtMs = 0 } = workload
  const changes = livePodsOf(state, workload).map(({ stateChangedAtMs }) => stateChangedAtMs)
  const time = timeOf(Math.max(modifiedAtMs, createdAtMs, ...changes))
  return { lastUpdateTime: time, lastTransitionTime: time }
}
