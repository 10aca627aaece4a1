/** What an event says, before it is an object. */
import { namespaceOf, type Pod, type State, type Workload } from '../../../../../scheduler/index.ts'
import { uidOf } from '../../core/row-metadata.ts'
import { referenceTo } from '../controllers/object-of.ts'
import { identityOf } from '../pods/view/object.ts'
import type { SeenPod } from '../pods/view/seen-pods.ts'

export type Reference = {
  readonly apiVersion: string
  readonly kind: string
  readonly namespace: string
  readonly name: string
  readonly uid: string
  /** `spec.containers{main}` */
  readonly fieldPath?: string
}

export type Told = {
  readonly about: Reference
  readonly reason: string
  readonly message: string
  readonly isWarning?: true
  /** As the original server names its parts: clients show it under `From`. */
  readonly from: string
  /** It has happened several times since then, and this is the last one. */
  readonly repeated?: { readonly count: number; readonly sinceMs: number }
}

/** An event of a thing that is known already. */
export type Line = Omit<Told, 'about' | 'from'>

export const warning = (reason: string, message: string): Line => ({ reason, message, isWarning: true })

/** Those whose condition holds. */
export const linesIn = (...lines: readonly (Line | readonly Line[] | false | undefined)[]): readonly Line[] =>
  lines.flatMap(line => line || [])

/** A change of a pod. `present`: as it is now. */
export type PodStep = { readonly before: Pod; readonly after: Pod; readonly present: Pod | undefined }

/** Of a container that ends again and again. */
export const backOff = ({ name, namespace, uid }: Reference, container: string): Line =>
  warning('BackOff', `Back-off restarting failed container ${container} in pod ${name}_${namespace}(${uid})`)

export const podReference = (state: State, seen: SeenPod): Reference => {
  const { row, part } = identityOf(seen)
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    namespace: seen.namespace,
    name: seen.name,
    uid: uidOf(state, row, part),
  }
}

/** Null: it is a pod without a controller. */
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
