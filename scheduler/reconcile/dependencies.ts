/**
 * Start and stop order between workloads. A workload's first pods wait until each dependency is ready, or has succeeded
 * (prerequisites.ts). When several workloads are stopped, dependents stop before their dependencies. A workload with
 * `stopsWith` has pods only while the named workloads are up.
 */

import { isEnded, isOwner, isReady } from '../model/lifecycle.ts'
import { desiredSlots } from '../model/slots.ts'
import type { Workload } from '../model/workload.ts'
import { inNamespace, namespaceOf } from '../names/namespace.ts'
import { dependenciesOf, dependencyCycle } from '../rules/workloads/dependencies.ts'
import type { State } from '../state/state.ts'
import { podsOfWorkload } from '../state/tables.ts'
import { IMAGE_HEALTH_LABEL, isHealthRequired } from '../validate/image-health.ts'
import type { ReconcileAction } from './action.ts'
import { countDesired, slotEndsOf } from './desired.ts'
import { findUnfinished, prerequisitesOf } from './prerequisites.ts'
import { stopAction } from './slot-actions.ts'

/**
 * Returns which dependency the workload is waiting for, or null. After its first start a workload does not wait again
 * until it is stopped, unless it has `stopsWith`.
 */
export const dependencyReason = (state: State, workload: Workload): string | null => {
  const { name, dependsOn, dependsOnOptional = [], stopsWith } = workload.spec
  const unbound = stopsWithReason(state, workload)
  if (unbound !== null) return unbound
  if (dependsOn === undefined || (workload.hasStarted && stopsWith === undefined)) return null
  if (podsOfWorkload(state, name).some(isOwner)) return null
  const cycle = dependencyCycle(state, workload)
  if (cycle !== null) return `it has a dependency cycle: ${cycle.join(' needs ')}`
  const mustSucceed = new Set(prerequisitesOf(workload))
  const optional = new Set(dependsOnOptional.map(other => inNamespace(namespaceOf(name), other)))
  for (const other of dependenciesOf(workload)) {
    const row = state.workloads.get(other)
    if (optional.has(other) && (row === undefined || hasEnded(state, row))) continue
    const why = mustSucceed.has(other)
      ? (findUnfinished(state, other)?.text ?? null)
      : notReadyReason(state, other)
    if (why !== null) return `it waits for ${other}, which ${why}`
  }
  return null
}

/** Returns stops for all pods of a workload if one of its `stopsWith` workloads is down. */
export const stopsOfUnbound = (state: State, workload: Workload): readonly ReconcileAction[] => {
  const reason = workload.stopped ? null : stopsWithReason(state, workload)
  if (reason === null) return []
  return podsOfWorkload(state, workload.spec.name)
    .filter(pod => isOwner(pod) && state.nodes.get(pod.node)!.state === 'alive')
    .map(pod => stopAction(pod, reason))
}

/** Returns which `stopsWith` workload is down, or null if all are up. */
const stopsWithReason = (state: State, { spec: { name, stopsWith } }: Workload): string | null => {
  if (stopsWith === undefined) return null
  for (const reference of stopsWith) {
    const other = inNamespace(namespaceOf(name), reference)
    const row = state.workloads.get(other)
    if (row === undefined) return `it is bound to ${other}, which does not exist`
    if (row.stopped) return `it is bound to ${other}, which is stopped`
    if (hasEnded(state, row)) return `it is bound to ${other}, which has ended`
  }
  return null
}

/**
 * Whether a workload is down for good: a batch has failed, or the restart policy of any other kind allows no more pods.
 */
const hasEnded = (state: State, workload: Workload): boolean => {
  if (workload.spec.kind === 'batch') return workload.batch?.end?.as === 'failed'
  const endedCount = slotEndsOf(state, workload).length
  return endedCount > 0 && endedCount >= countDesired(state, workload)
}

/** Whether a stopped workload must keep its pods for now, because a stopped dependent still has live pods. */
export const isStillNeeded = (state: State, workload: Workload): boolean => {
  if (!workload.stopped || dependencyCycle(state, workload) !== null) return false
  const { name } = workload.spec
  return [...state.workloads.values()].some(
    other =>
      other.stopped &&
      other.spec.dependsOn !== undefined &&
      dependenciesOf(other).includes(name) &&
      podsOfWorkload(state, other.spec.name).some(
        pod => !isEnded(pod.state) && state.nodes.get(pod.node)!.state === 'alive',
      ),
  )
}

/**
 * Whether dependents should ignore the image's HEALTHCHECK. Compose waits for it only with `service_healthy`, and the
 * check itself may need the dependent services.
 */
const hasUnawaitedImageCheck = ({ spec: { labels = {}, pod } }: Workload): boolean =>
  'com.docker.compose.service' in labels &&
  labels[IMAGE_HEALTH_LABEL] === 'image' &&
  !isHealthRequired(labels) &&
  pod.containers.every(({ health }) => health === null)

const notReadyReason = (state: State, name: string): string | null => {
  const workload = state.workloads.get(name)
  if (workload === undefined) return 'does not exist yet'
  if (workload.stopped) return 'is stopped'
  // A sleeping workload counts as ready, because it accepts connections and wakes on the first one.
  if (workload.isAsleep) return null
  // Checks the batch's result instead of its pods, which may have been garbage-collected.
  if (workload.batch?.end?.as === 'succeeded') return null
  const pods = podsOfWorkload(state, name)
  const isStartEnough = hasUnawaitedImageCheck(workload)
  const done = new Set<number>()
  for (const pod of pods) {
    const isDone =
      pod.state === 'succeeded' &&
      pod.generation === workload.generation &&
      (workload.spec.kind === 'batch' || workload.spec.restart.policy !== 'always')
    const serves =
      workload.spec.kind !== 'batch' &&
      isOwner(pod) &&
      (isReady(pod) || (isStartEnough && pod.state === 'running')) &&
      state.nodes.get(pod.node)!.state === 'alive'
    if (isDone || serves) done.add(pod.slot)
  }
  const wanted = countDesired(state, workload)
  const ready =
    workload.spec.kind === 'global' ? done.size : desiredSlots(workload).filter(slot => done.has(slot)).length
  if (ready >= wanted) return null
  const what = workload.spec.kind === 'batch' ? 'succeeded' : 'ready'
  if (wanted === 1) return workload.spec.kind === 'batch' ? 'has not succeeded yet' : 'is not ready yet'
  return `has ${ready} of ${wanted} pods ${what}`
}
