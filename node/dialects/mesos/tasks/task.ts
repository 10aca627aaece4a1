/** Tasks of frameworks, as Mesos' clients see them. Most are workloads; those of a framework's own executor are parts of its pod. */
import { namespaceOf, type RowChange, type State } from '../../../../scheduler/index.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'

export type Task = {
  /** The namespace of all that the framework runs. */
  readonly framework: string
  readonly id: string
  /** `TaskInfo`, as the framework has sent it. */
  readonly info: JsonMap
  /** Each `TaskStatus` since the launch, the oldest first. A client acknowledges them in this order. */
  readonly statuses: readonly JsonMap[]
  /** How many of them the framework has acknowledged. */
  readonly acknowledgedCount: number
}

/** What the cluster can run a task by: as a workload of its own, or by an executor of the framework. */
export type TaskKeeper = {
  /** Whether it runs tasks like this one, by its `TaskInfo`. */
  takes(info: JsonMap): boolean
  /** All that have not been forgotten. */
  tasksOf(state: State, framework: string): readonly Task[]
  find(state: State, framework: string, id: string): Task | null
  /** Several tasks are a group: they run in one pod. Returns the workloads whose pods are now to start. Throws E_INVALID. */
  launch(request: ApiRequest, framework: JsonMap, tasks: readonly JsonMap[]): Promise<readonly string[]>
  /** Does nothing when it has ended. `policy`: `KillPolicy`, which goes before that of the task. Empty: none. */
  kill(request: ApiRequest, task: Task, policy: JsonMap): Promise<void>
  /** The first status that waits for it. */
  acknowledge(request: ApiRequest, task: Task): Promise<void>
  /** Its last status was acknowledged, or its framework is gone. */
  forget(request: ApiRequest, task: Task): Promise<void>
}

/** The namespace of the changed row, which may be that of a framework. */
export const frameworkOfChange = (change: RowChange): string | null => {
  if (change.table === 'pod') return namespaceOf((change.after ?? change.before)!.workload)
  if (change.table === 'workload' || change.table === 'object')
    return namespaceOf((change.after ?? change.before)!.spec.name)
  return null
}
