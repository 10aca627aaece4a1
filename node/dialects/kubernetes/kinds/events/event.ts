/** The content of an event before it becomes an Event object, and references to the objects that events are about. */
import { namespaceOf, type Pod, type State, type Workload } from '../../../../../scheduler/index.ts'
import { uidOf } from '../../core/row-metadata.ts'
import { referenceTo } from '../controllers/render.ts'
import { identityOf } from '../pods/view/object.ts'
import type { PodView } from '../pods/view/pod-views.ts'

export type Reference = {
  readonly apiVersion: string
  readonly kind: string
  readonly namespace: string
  readonly name: string
  readonly uid: string
  /** The part of the object, such as `spec.containers{main}`. */
  readonly fieldPath?: string
}

export type EventRecord = {
  readonly about: Reference
  readonly reason: string
  readonly message: string
  readonly isWarning?: true
  /** The reporting component, named as in Kubernetes. Clients show it in the column `From`. */
  readonly from: string
  /** Set if the event is the latest of `count` occurrences since `sinceMs`. */
  readonly repeated?: { readonly count: number; readonly sinceMs: number }
}

/** An event without its object and component, which the caller adds. */
export type EventText = Omit<EventRecord, 'about' | 'from'>

export const warning = (reason: string, message: string): EventText => ({ reason, message, isWarning: true })

/** Flattens events and drops false entries, so that callers can write `condition && event`. */
export const eventsIn = (
  ...lines: readonly (EventText | readonly EventText[] | false | undefined)[]
): readonly EventText[] => lines.flatMap(line => line || [])

/** One change of a pod in the log. `current` is the pod in the latest state, or undefined if it was deleted. */
export type PodStep = { readonly before: Pod; readonly after: Pod; readonly current: Pod | undefined }

/** The event for a crash-looping container. */
export const backOff = ({ name, namespace, uid }: Reference, container: string): EventText =>
  warning('BackOff', `Back-off restarting failed container ${container} in pod ${name}_${namespace}(${uid})`)

export const podReference = (state: State, seen: PodView): Reference => {
  const { row, part } = identityOf(seen)
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    namespace: seen.namespace,
    name: seen.name,
    uid: uidOf(state, row, part),
  }
}

/** Returns a reference to the workload's controller object, or null for a bare pod. */
export const workloadReference = (state: State, workload: Workload): Reference | null => {
  const reference = referenceTo(state, workload)
  if (reference === null) return null
  const { apiVersion, kind, name, uid } = reference
  return { apiVersion, kind, namespace: namespaceOf(workload.spec.name), name, uid }
}

const CONTROLLERS: Readonly<Record<string, string>> = {
  CronJob: 'cronjob-controller',
  DaemonSet: 'daemonset-controller',
  Deployment: 'deployment-controller',
  Job: 'job-controller',
  ReplicaSet: 'replicaset-controller',
  ReplicationController: 'replication-controller',
  StatefulSet: 'statefulset-controller',
}

export const controllerOf = (kind: string): string => CONTROLLERS[kind] ?? 'tutti'
