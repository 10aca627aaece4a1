/** What a kind is whose objects are workloads. */
import type { State, Workload } from '../../../../../scheduler/index.ts'
import type { JsonMap } from '../../../../api/manifests/json.ts'
import type { Translation } from '../../../../api/manifests/shared-workload.ts'
import type { Kind, KindNames } from '../../core/kind.ts'
import type { KubernetesObject } from '../../core/object.ts'
import type { ShownSelector } from '../workloads/selector.ts'

export type Controller = KindNames &
  Pick<Kind, 'columns' | 'withDefaults' | 'problemsOf'> & {
    readonly translation: Translation
    /** For workloads without one. Null: the kind always has one. */
    readonly selectorOf: ((workload: Workload, uid: string) => ShownSelector) | null
    /** `present`: null for a new workload. Absent: the document says it all, and the workload runs. */
    desiredStateOf?(document: KubernetesObject, present: Workload | null): DesiredState
    /** Shows what the row says beside its spec, such as a pause. Absent: nothing. */
    withRow?(object: KubernetesObject, workload: Workload): KubernetesObject
    statusOf(view: ControllerView): JsonMap
    /** Its objects have `replicas`, which clients also change alone. */
    readonly hasScale: boolean
  }

/** What a document asks of the workload beside its spec. */
export type DesiredState = {
  /** What is translated and kept. */
  readonly document: KubernetesObject
  /** No update replaces pods. */
  readonly isPaused: boolean
  /** No pod runs. */
  readonly isStopped: boolean
}

/** What the status of an object is made of. */
export type ControllerView = {
  readonly state: State
  readonly workload: Workload
  /** The object, without its status. */
  readonly object: KubernetesObject
  readonly nowMs: number
}
