/**
 * The stored objects for custom executors and their tasks. They are replicated, so any node can serve requests about
 * them.
 */
import {
  type ClusterObject,
  defineKind,
  isEnded,
  type ObjectKind,
  type Pod,
  podsOfWorkload,
  type State,
} from '../../../../scheduler/index.ts'
import { type JsonMap, mapOf } from '../../../api/manifests/json.ts'
import { workloadOfTask } from './names.ts'

export const TASK_KIND = defineKind<TaskRow>('mesos-task', 'mesos')
export const EXECUTOR_KIND = defineKind<ExecutorRow>('mesos-executor', 'mesos')

/** A custom executor on one agent. The object has the same name as the executor's workload. */
export type ExecutorRow = {
  /** `framework` is the `FrameworkInfo` and `info` the `ExecutorInfo`, both as the framework sent them. */
  readonly framework: JsonMap
  readonly info: JsonMap
  readonly agentId: string
  /** The hash of the secret in the executor's authentication token. */
  readonly secretHash: string
}

export type TaskRow = {
  /** The name of the executor's workload. */
  readonly executor: string
  readonly info: JsonMap
  /** The status updates that the executor has sent, oldest first. */
  readonly statuses: readonly JsonMap[]
  readonly acknowledgedCount: number
  /** Set once the framework has sent KILL for the task. */
  readonly isKilled?: true
  /** The `KillPolicy` of the last KILL call. */
  readonly killPolicy?: JsonMap
  /** The id of the first task in the task group. Absent if the task was launched alone. */
  readonly group?: string
}

export type Found<Row> = {
  /** The object's name, including its namespace. */
  readonly name: string
  readonly object: ClusterObject
  readonly row: Row
}

const found = <Row>(kind: ObjectKind<Row>, object: ClusterObject): Found<Row> => ({
  name: object.spec.name,
  object,
  row: kind.documentOf(object)!,
})

/** Reads an id field, which Mesos writes as `{ "value": "…" }`. Returns '' if the field is absent. */
export const idOf = (message: JsonMap, field: string): string => String(mapOf(message, field).value ?? '')

export const findTask = (state: State, framework: string, id: string): Found<TaskRow> | null => {
  const object = TASK_KIND.get(state, workloadOfTask(framework, id))
  return object === undefined ? null : found(TASK_KIND, object)
}

/** Lists the framework's tasks that run in custom executors. */
export const tasksOf = (state: State, framework: string): readonly Found<TaskRow>[] =>
  TASK_KIND.list(state, framework).map(object => found(TASK_KIND, object))

export const executorsOf = (state: State, framework: string): readonly Found<ExecutorRow>[] =>
  EXECUTOR_KIND.list(state, framework).map(object => found(EXECUTOR_KIND, object))

/** Finds an executor by its workload name. */
export const executorNamed = (state: State, name: string): Found<ExecutorRow> | null => {
  const object = EXECUTOR_KIND.get(state, name)
  return object === undefined ? null : found(EXECUTOR_KIND, object)
}

export const tasksOfExecutor = (state: State, { name }: Pick<Found<ExecutorRow>, 'name'>) =>
  tasksOf(state, name.slice(0, Math.max(0, name.indexOf('/')))).filter(({ row }) => row.executor === name)

/**
 * Returns the executor's first pod, or null if none is scheduled yet. A replacement pod is ignored, because it would
 * not know the tasks.
 */
export const podOfExecutor = (state: State, name: string): Pod | null => {
  const workload = state.workloads.get(name)
  const own = (pod: Pod): boolean => pod.createdIndex >= (workload?.createdIndex ?? 0)
  return podsOfWorkload(state, name).find(own) ?? null
}

/** Whether the executor is running or about to start. */
export const isLive = (state: State, name: string): boolean => {
  const workload = state.workloads.get(name)
  if (workload === undefined || workload.stopped) return false
  const pod = podOfExecutor(state, name)
  return pod === null || !(isEnded(pod.state) || pod.desired === 'stopped')
}

/** Identifies an executor. `framework` is the framework id, which is also its namespace. */
export type ExecutorKey = {
  readonly framework: string
  readonly executorId: string
  readonly agentId: string
}

export const findExecutor = (state: State, { framework, executorId, agentId }: ExecutorKey) =>
  executorsOf(state, framework).find(
    ({ name, row }) =>
      row.agentId === agentId && idOf(row.info, 'executor_id') === executorId && isLive(state, name),
  ) ?? null
