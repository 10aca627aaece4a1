/** What the cluster keeps of executors and their tasks, as stored objects. Any node can answer for them. */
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
import { workloadOfTask } from '../tasks/names.ts'

export const TASK_KIND = defineKind<TaskRow>('mesos-task', 'mesos')
export const EXECUTOR_KIND = defineKind<ExecutorRow>('mesos-executor', 'mesos')

/** An executor on one node. Its workload has the same name. */
export type ExecutorRow = {
  /** `FrameworkInfo` and `ExecutorInfo`, as the framework has sent them. */
  readonly framework: JsonMap
  readonly info: JsonMap
  readonly agentId: string
  /** Of the token in its environment. */
  readonly secretHash: string
}

export type TaskRow = {
  /** The name of the executor's workload. */
  readonly executor: string
  readonly info: JsonMap
  /** That the executor has sent. */
  readonly statuses: readonly JsonMap[]
  readonly acknowledgedCount: number
  /** The framework wants its end. */
  readonly isKilled?: true
  /** `KillPolicy` of the last KILL. */
  readonly killPolicy?: JsonMap
  /** The id of the first task that was launched with it. Absent: it was launched alone. */
  readonly group?: string
}

export type Found<Row> = {
  /** With its namespace. */
  readonly name: string
  readonly object: ClusterObject
  readonly row: Row
}

const found = <Row>(kind: ObjectKind<Row>, object: ClusterObject): Found<Row> => ({
  name: object.spec.name,
  object,
  row: kind.documentOf(object)!,
})

/** `{ "value": "…" }`, as Mesos writes all ids. */
export const idOf = (message: JsonMap, field: string): string => String(mapOf(message, field).value ?? '')

export const findTask = (state: State, framework: string, id: string): Found<TaskRow> | null => {
  const object = TASK_KIND.get(state, workloadOfTask(framework, id))
  return object === undefined ? null : found(TASK_KIND, object)
}

/** Of the namespace of a framework. */
export const tasksOf = (state: State, framework: string): readonly Found<TaskRow>[] =>
  TASK_KIND.list(state, framework).map(object => found(TASK_KIND, object))

export const executorsOf = (state: State, framework: string): readonly Found<ExecutorRow>[] =>
  EXECUTOR_KIND.list(state, framework).map(object => found(EXECUTOR_KIND, object))

/** By the name of its workload. */
export const executorNamed = (state: State, name: string): Found<ExecutorRow> | null => {
  const object = EXECUTOR_KIND.get(state, name)
  return object === undefined ? null : found(EXECUTOR_KIND, object)
}

export const tasksOfExecutor = (state: State, { name }: Pick<Found<ExecutorRow>, 'name'>) =>
  tasksOf(state, name.slice(0, Math.max(0, name.indexOf('/')))).filter(({ row }) => row.executor === name)

/** The only pod that runs the executor: its successor would not know the tasks. Null: it is not placed yet. */
export const podOfExecutor = (state: State, name: string): Pod | null => {
  const workload = state.workloads.get(name)
  const own = (pod: Pod): boolean => pod.createdIndex >= (workload?.createdIndex ?? 0)
  return podsOfWorkload(state, name).find(own) ?? null
}

/** It runs, or will. */
export const isLive = (state: State, name: string): boolean => {
  const workload = state.workloads.get(name)
  if (workload === undefined || workload.stopped) return false
  const pod = podOfExecutor(state, name)
  return pod === null || !(isEnded(pod.state) || pod.desired === 'stopped')
}

type Place = { readonly framework: string; readonly executorId: string; readonly agentId: string }

export const findExecutor = (state: State, { framework, executorId, agentId }: Place) =>
  executorsOf(state, framework).find(
    ({ name, row }) =>
      row.agentId === agentId && idOf(row.info, 'executor_id') === executorId && isLive(state, name),
  ) ?? null
