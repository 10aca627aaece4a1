/** Events of pods and their containers, and of the controllers that make and remove them. Pure. */
import type { ContainerStatus, Pod, RowChange, State, Workload } from '../../../../../scheduler/index.ts'
import type { JsonMap } from '../../../../api/manifests/json.ts'
import { replicaSetNames } from '../controllers/pod-owner.ts'
import { podObject } from '../pods/view/object.ts'
import { seenPodOf } from '../pods/view/seen-pods.ts'
import { hashOfPod } from '../workloads/revisions.ts'
import {
  backOff,
  controllerOf,
  type Line,
  linesIn,
  type PodStep,
  podReference,
  type Reference,
  type Told,
  warning,
  workloadReference,
} from './event.ts'
import { missingFilesOf, troublesOf } from './failure-events.ts'

type PodChange = Extract<RowChange, { readonly table: 'pod' }>

/** Pods of a Deployment belong to the set of their template. Null: the pod has no controller. */
const ownerOf = (state: State, workload: Workload, pod: Pod): Reference | null => {
  const about = workloadReference(state, workload)
  if (about?.kind !== 'Deployment') return about
  return { ...about, ...replicaSetNames(state, workload, hashOfPod(workload, pod) ?? 'unknown') }
}

const ofOwner = (owner: Reference, pod: string, isNew: boolean): Told => {
  const { kind, name } = owner
  const message =
    kind === 'StatefulSet'
      ? `${isNew ? 'create' : 'delete'} Pod ${pod} in StatefulSet ${name} successful`
      : `${isNew ? 'Created' : 'Deleted'} pod: ${pod}`
  const reason = isNew ? 'SuccessfulCreate' : 'SuccessfulDelete'
  return { about: owner, reason, message, from: controllerOf(kind) }
}

const started = ({ name, image }: ContainerStatus): readonly Line[] =>
  linesIn(
    image !== null && { reason: 'Pulled', message: `Container image "${image}" already present on machine` },
    { reason: 'Created', message: `Created container: ${name}` },
    { reason: 'Started', message: `Started container ${name}` },
  )

/** One event stands for all runs of a container, as the original server has it. */
const ofRun = (about: Reference, { createdAtMs }: Pod, container: ContainerStatus): readonly Line[] => {
  const { name, restarts = 0 } = container
  const times = (count: number) => (count > 1 ? { repeated: { count, sinceMs: createdAtMs } } : {})
  return [
    ...started(container).map(line => ({ ...line, ...times(restarts + 1) })),
    ...(restarts > 0 ? [{ ...backOff(about, name), ...times(restarts) }] : []),
  ]
}

const ofContainer = (
  about: Reference,
  { before, after, present }: PodStep,
  container: ContainerStatus,
): readonly Line[] => {
  const { name, state, restarts = 0, startedAtMs } = container
  const named = (pod: Pod | undefined) => pod?.containers.find(other => other.name === name)
  const old = named(before)
  const isNewRun = state === 'running' && (old?.state !== 'running' || old.startedAtMs !== startedAtMs)
  const isLastRun = (named(present)?.restarts ?? 0) <= restarts
  const isStopped = after.desired === 'stopped' && before.desired !== 'stopped' && old?.state === 'running'
  return linesIn(
    isNewRun && isLastRun && ofRun(about, after, container),
    troublesOf(about, { before, after, present }, container),
    isStopped && { reason: 'Killing', message: `Stopping container ${name}` },
  )
}

const ofPod = (before: Pod, after: Pod): readonly Line[] => {
  const reason = after.reason ?? ''
  // Only a pull says how far it is.
  const isPulling = after.state === 'preparing' && reason !== '' && (before.reason ?? '') === ''
  const pulled = isPulling ? after.containers.find(({ runtimeId }) => runtimeId === null) : undefined
  // A container that has ended makes its pod unhealthy too.
  const isRunning = after.containers.every(({ state }) => state === 'running')
  // Nodes of an earlier version don't say which check fails.
  const isUntold = after.containers.every(({ trouble }) => trouble === undefined)
  const isUnhealthy = after.health === 'unhealthy' && before.health !== 'unhealthy'
  const isLost = after.state === 'lost' && before.state !== 'lost'
  return linesIn(
    pulled && { reason: 'Pulling', message: `Pulling image "${pulled.image}"` },
    isRunning && isUntold && isUnhealthy && warning('Unhealthy', reason || 'Its health check fails'),
    isLost && warning('NodeLost', reason || 'Its node is lost'),
  )
}

export const toldOfPod = (state: State, { before, after }: PodChange): readonly Told[] => {
  const pod = after ?? before!
  // An ended pod is shown no longer, but its events are.
  const seen = seenPodOf(state, state.workloads.get(pod.workload), after?.state === 'lost' ? before! : pod)
  if (seen === null || after === null) return []
  const about = podReference(state, seen)
  const owner = seen.workload && ownerOf(state, seen.workload, pod)
  if (before === null) {
    const node = state.nodes.get(pod.node)?.name ?? pod.node
    const message = `Successfully assigned ${about.namespace}/${about.name} to ${node}`
    const scheduled: Told = { about, reason: 'Scheduled', message, from: 'default-scheduler' }
    return [...(owner === null ? [] : [ofOwner(owner, seen.name, true)]), scheduled]
  }
  const step: PodStep = { before, after, present: state.pods.get(after.id) }
  const isRetired = after.desired === 'stopped' && before.desired !== 'stopped'
  return [
    ...[
      ...ofPod(before, after),
      ...missingFilesOf(step, about.namespace, () => podObject(state, seen).spec as JsonMap),
    ].map(line => ({ ...line, about, from: 'kubelet' })),
    ...after.containers.flatMap(container =>
      ofContainer(about, step, container).map(line => ({
        ...line,
        about: { ...about, fieldPath: `spec.containers{${container.name}}` },
        from: 'kubelet',
      })),
    ),
    ...(isRetired && owner !== null ? [ofOwner(owner, seen.name, false)] : []),
  ]
}
