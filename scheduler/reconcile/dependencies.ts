/**
 * The first pods of a workload wait until each workload that it depends on is ready, or has succeeded (prior-work.ts). Of workloads that are
 * stopped, those that depend on others end first. A workload with `stopsWith` has pods only while those workloads are up.
 */

import { isEnded, isOwner, isReady } from '../model/lifecycle.ts'
import { wantedSlots } from '../model/slots.ts'
import type { Workload } from '../model/workload.ts'
import { inNamespace, namespaceOf } from '../names/namespace.ts'
import { dependenciesOf, dependencyCircle } from '../rules/workloads/dependencies.ts'
import type { State } from '../state/state.ts'
import { podsOfWorkload } from '../state/tables.ts'
import { IMAGE_HEALTH_LABEL, isHealthRequired } from '../validate/image-health.ts'
import type { ReconcileAction } from './action.ts'
import { priorWorkOf, whyNotDone } from './prior-work.ts'
import { stopAction } from './slot-actions.ts'
import { countWanted, slotEndsOf } from './wanted.ts'

/** Null: it waits for nothing. Once it has started, it never waits again until it is stopped, unless it has `stopsWith`. */
export const whyDependent = (state: State, workload: Workload): string | null => {
  const { name, dependsOn, dependsOnOptional = [], stopsWith } = workload.spec
  const unbound = whyUnbound(state, workload)
  if (unbound !== null) return unbound
  if (dependsOn === undefined || (workload.hasStarted && stopsWith === undefined)) return null
  if (podsOfWorkload(state, name).some(isOwner)) return null
  const circle = dependencyCircle(state, workload)
  if (circle !== null) return `it waits for itself: ${circle.join(' needs ')}`
  const mustSucceed = new Set(priorWorkOf(workload))
  const optional = new Set(dependsOnOptional.map(other => inNamespace(namespaceOf(name), other)))
  for (const other of dependenciesOf(workload)) {
    const row = state.workloads.get(other)
    if (optional.has(other) && (row === undefined || hasEnded(state, row))) continue
    const why = mustSucceed.has(other) ? (whyNotDone(state, other)?.text ?? null) : whyNotReady(state, other)
    if (why !== null) return `it waits for ${other}, which ${why}`
  }
  return null
}

/** Stops for the pods of a workload that is bound to one that is down. */
export const stopsOfUnbound = (state: State, workload: Workload): readonly ReconcileAction[] => {
  const reason = workload.stopped ? null : whyUnbound(state, workload)
  if (reason === null) return []
  return podsOfWorkload(state, workload.spec.name)
    .filter(pod => isOwner(pod) && state.nodes.get(pod.node)!.state === 'alive')
    .map(pod => stopAction(pod, reason))
}

/** Null: all workloads of `stopsWith` are up. */
const whyUnbound = (state: State, { spec: { name, stopsWith } }: Workload): string | null => {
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

/** A batch has failed, or the restart policy of another workload allows no more pods. */
const hasEnded = (state: State, workload: Workload): boolean => {
  if (workload.spec.kind === 'batch') return workload.batch?.end?.as === 'failed'
  const endedCount = slotEndsOf(state, workload).length
  return endedCount > 0 && endedCount >= countWanted(state, workload)
}

/** Whether its pods run on for a while although it is stopped, because those of a stopped workload that needs it have not ended. */
export const isStillNeeded = (state: State, workload: Workload): boolean => {
  if (!workload.stopped || dependencyCircle(state, workload) !== null) return false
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

/** Compose waits for the HEALTHCHECK of an image only with `service_healthy`. Such a check may need the services that depend on it. */
const hasUnawaitedImageCheck = ({ spec: { labels = {}, pod } }: Workload): boolean =>
  'com.docker.compose.service' in labels &&
  labels[IMAGE_HEALTH_LABEL] === 'image' &&
  !isHealthRequired(labels) &&
  pod.containers.every(({ health }) => health === null)

const whyNotReady = (state: State, name: string): string | null => {
  const workload = state.workloads.get(name)
  if (workload === undefined) return 'does not exist yet'
  if (workload.stopped) return 'is stopped'
  // A connection to it is not refused, and wakes it.
  if (workload.isAsleep) return null
  // The rows of its pods may be gone.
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
  const wanted = countWanted(state, workload)
  const ready =
    workload.spec.kind === 'global' ? done.size : wantedSlots(workload).filter(slot => done.has(slot)).length
  if (ready >= wanted) return null
  const what = workload.spec.kind === 'batch' ? 'succeeded' : 'ready'
  if (wanted === 1) return workload.spec.kind === 'batch' ? 'has not succeeded yet' : 'is not ready yet'
  return `has ${ready} of ${wanted} pods ${what}`
}
