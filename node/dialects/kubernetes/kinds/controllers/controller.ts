/** The interface of a controller kind (Deployment, Job, …), whose objects are stored as Tutti workloads. */
import type { State, Workload } from '../../../../../scheduler/index.ts'
import type { JsonMap } from '../../../../api/manifests/json.ts'
import type { Translation } from '../../../../api/manifests/shared-workload.ts'
import type { Kind, KindNames } from '../../core/kind.ts'
import type { KubernetesObject } from '../../core/object.ts'
import type { AutoSelector } from '../workloads/selector.ts'

export type Controller = KindNames &
  Pick<Kind, 'columns' | 'withDefaults' | 'problemsOf'> & {
    readonly translation: Translation
    /** Generates a selector for a workload whose manifest has none. Null if the kind needs no generated selector. */
    readonly selectorOf: ((workload: Workload, uid: string) => AutoSelector) | null
    /** `current` is null for a new workload. Defaults to the unchanged document, neither paused nor stopped. */
    desiredStateOf?(document: KubernetesObject, current: Workload | null): DesiredState
    /** Adds workload state that is outside the workload's spec, such as a pause, to the rendered object. */
    withRow?(object: KubernetesObject, workload: Workload): KubernetesObject
    statusOf(view: ControllerView): JsonMap
    /** Whether the kind has `spec.replicas` and a `scale` subresource. */
    readonly hasScale: boolean
  }

/** The workload state that a document requests, including the flags that are not part of a workload's spec. */
export type DesiredState = {
  /** The document to translate and store. */
  readonly document: KubernetesObject
  /** Whether rollouts are paused, so that a template change replaces no pod. */
  readonly isPaused: boolean
  /** Whether the workload is stopped and runs no pods. */
  readonly isStopped: boolean
}

/** The inputs from which an object's status is computed. */
export type ControllerView = {
  readonly state: State
  readonly workload: Workload
  /** The rendered object, without its status. */
  readonly object: KubernetesObject
  readonly nowMs: number
}
