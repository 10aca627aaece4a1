/** Events about pods and their containers, and about the controllers that create and delete the pods. Pure. */
import type { ContainerStatus, Pod, RowChange, State, Workload } from '../../../../../scheduler/index.ts'
import type { JsonMap } from '../../../../api/manifests/json.ts'
import { replicaSetNames } from '../controllers/pod-owner.ts'
import { podObject } from '../pods/view/object.ts'
import { podViewOf } from '../pods/view/pod-views.ts'
import { hashOfPod } from '../workloads/revisions.ts'
import {
  backOff,
  controllerOf,
  type EventRecord,
  type EventText,
  eventsIn,
  type PodStep,
  podReference,
  type Reference,
  warning,
  workloadReference,
} from './event.ts'
import { mountEvents, waitingEvents } from './failure-events.ts'

type PodChange = Extract<RowChange, { readonly table: 'pod' }>

/**
 * Returns the pod's controller, or null for a bare pod. For a Deployment, that is the ReplicaSet of the pod's template.
 */
const ownerOf = (state: State, workload: Workload, pod: Pod): Reference | null => {
  const about = workloadReference(state, workload)
  if (about?.kind !== 'Deployment') return about
  return { ...about, ...replicaSetNames(state, workload, hashOfPod(workload, pod) ?? 'unknown') }
}

const ownerEvent = (owner: Reference, pod: string, isNew: boolean): EventRecord => {
  const { kind, name } = owner
  const message =
    kind === 'StatefulSet'
      ? `${isNew ? 'create' : 'delete'} Pod ${pod} in StatefulSet ${name} successful`
      : `${isNew ? 'Created' : 'Deleted'} pod: ${pod}`
  const reason = isNew ? 'SuccessfulCreate' : 'SuccessfulDelete'
  return { about: owner, reason, message, from: controllerOf(kind) }
}

const started = ({ name, image }: ContainerStatus): readonly EventText[] =>
  eventsIn(
    image !== null && { reason: 'Pulled', message: `Container image "${image}" already present on machine` },
    { reason: 'Created', message: `Created container: ${name}` },
    { reason: 'Started', message: `Started container ${name}` },
  )

/** The events for a container start. As in Kubernetes, one event with a count covers all restarts. */
const runEvents = (
  about: Reference,
  { createdAtMs }: Pod,
  container: ContainerStatus,
): readonly EventText[] => {
  const { name, restarts = 0 } = container
  const times = (count: number) => (count > 1 ? { repeated: { count, sinceMs: createdAtMs } } : {})
  return [
    ...started(container).map(line => ({ ...line, ...times(restarts + 1) })),
    ...(restarts > 0 ? [{ ...backOff(about, name), ...times(restarts) }] : []),
  ]
}

const containerEvents = (
  about: Reference,
  { before, after, current }: PodStep,
  container: ContainerStatus,
): readonly EventText[] => {
  const { name, state, restarts = 0, startedAtMs } = container
  const named = (pod: Pod | undefined) => pod?.containers.find(other => other.name === name)
  const old = named(before)
  const isNewRun = state === 'running' && (old?.state !== 'running' || old.startedAtMs !== startedAtMs)
  const isLastRun = (named(current)?.restarts ?? 0) <= restarts
  const isStopped = after.desired === 'stopped' && before.desired !== 'stopped' && old?.state === 'running'
  return eventsIn(
    isNewRun && isLastRun && runEvents(about, after, container),
    waitingEvents(about, { before, after, current }, container),
    isStopped && { reason: 'Killing', message: `Stopping container ${name}` },
  )
}

const lifecycleEvents = (before: Pod, after: Pod): readonly EventText[] => {
  const reason = after.reason ?? ''
  // While a pod is preparing, only an image pull reports progress in `reason`.
  const isPulling = after.state === 'preparing' && reason !== '' && (before.reason ?? '') === ''
  const pulled = isPulling ? after.containers.find(({ runtimeId }) => runtimeId === null) : undefined
  // An exited container also makes its pod unhealthy, but that is not a probe failure.
  const isRunning = after.containers.every(({ state }) => state === 'running')
  // Nodes of an earlier version do not report which probe failed.
  const lacksDetail = after.containers.every(({ trouble }) => trouble === undefined)
  const isUnhealthy = after.health === 'unhealthy' && before.health !== 'unhealthy'
  const isLost = after.state === 'lost' && before.state !== 'lost'
  return eventsIn(
    pulled && { reason: 'Pulling', message: `Pulling image "${pulled.image}"` },
    isRunning && lacksDetail && isUnhealthy && warning('Unhealthy', reason || 'The health check failed'),
    isLost && warning('NodeLost', reason || 'The node was lost'),
  )
}

export const podEvents = (state: State, { before, after }: PodChange): readonly EventRecord[] => {
  const pod = after ?? before!
  // A lost pod is no longer listed, but its events are, so name it by its previous state.
  const seen = podViewOf(state, state.workloads.get(pod.workload), after?.state === 'lost' ? before! : pod)
  if (seen === null || after === null) return []
  const about = podReference(state, seen)
  const owner = seen.workload && ownerOf(state, seen.workload, pod)
  if (before === null) {
    const node = state.nodes.get(pod.node)?.name ?? pod.node
    const message = `Successfully assigned ${about.namespace}/${about.name} to ${node}`
    const scheduled: EventRecord = { about, reason: 'Scheduled', message, from: 'default-scheduler' }
    return [...(owner === null ? [] : [ownerEvent(owner, seen.name, true)]), scheduled]
  }
  const step: PodStep = { before, after, current: state.pods.get(after.id) }
  const isRetired = after.desired === 'stopped' && before.desired !== 'stopped'
  return [
    ...[
      ...lifecycleEvents(before, after),
      ...mountEvents(step, about.namespace, () => podObject(state, seen).spec as JsonMap),
    ].map(line => ({ ...line, about, from: 'kubelet' })),
    ...after.containers.flatMap(container =>
      containerEvents(about, step, container).map(line => ({
        ...line,
        about: { ...about, fieldPath: `spec.containers{${container.name}}` },
        from: 'kubelet',
      })),
    ),
    ...(isRetired && owner !== null ? [ownerEvent(owner, seen.name, false)] : []),
  ]
}
