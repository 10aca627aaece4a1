/**
 * A Mesos task, and the interface of the two backends that run tasks: as workloads of their own, or inside a custom
 * executor's pod.
 */
import { namespaceOf, type RowChange, type State } from '../../../../scheduler/index.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'

export type Task = {
  /** The framework id, which is also the namespace of everything that the framework runs. */
  readonly framework: string
  readonly id: string
  /** The `TaskInfo`, as the framework sent it. */
  readonly info: JsonMap
  /** Every `TaskStatus` since the launch, oldest first. The framework acknowledges them in this order. */
  readonly statuses: readonly JsonMap[]
  /** The number of `statuses` that the framework has acknowledged. */
  readonly acknowledgedCount: number
}

/** Runs and tracks one kind of task. */
export type TaskBackend = {
  /** Whether this backend can run the given `TaskInfo`. */
  canRun(info: JsonMap): boolean
  /** Lists the framework's tasks, except for those passed to `forget`. */
  tasksOf(state: State, framework: string): readonly Task[]
  find(state: State, framework: string, id: string): Task | null
  /**
   * Launches a task, or a task group in one pod. Returns the names of the workloads that will run them. Throws
   * E_INVALID.
   */
  launch(request: ApiRequest, framework: JsonMap, tasks: readonly JsonMap[]): Promise<readonly string[]>
  /** Kills the task, unless it has terminated. A non-empty `policy` overrides the task's own `KillPolicy`. */
  kill(request: ApiRequest, task: Task, policy: JsonMap): Promise<void>
  /** Acknowledges the task's oldest unacknowledged status. */
  acknowledge(request: ApiRequest, task: Task): Promise<void>
  /** Hides the task from its framework. Called once its terminal status is acknowledged, or its framework is gone. */
  forget(request: ApiRequest, task: Task): Promise<void>
}

/** Returns the namespace of the changed row, which may be a framework id. Null for tables that do not affect tasks. */
export const frameworkOfChange = (change: RowChange): string | null => {
  if (change.table === 'pod') return namespaceOf((change.after ?? change.before)!.workload)
  if (change.table === 'workload' || change.table === 'object')
    return namespaceOf((change.after ?? change.before)!.spec.name)
  return null
}

const TERMINAL_STATES: ReadonlySet<string> = new Set([
  'TASK_FINISHED',
  'TASK_FAILED',
  'TASK_KILLED',
  'TASK_ERROR',
  'TASK_LOST',
  'TASK_DROPPED',
  'TASK_GONE',
  'TASK_GONE_BY_OPERATOR',
])

export const isTerminalStatus = (status: JsonMap | undefined): boolean =>
  TERMINAL_STATES.has(String(status?.state))
