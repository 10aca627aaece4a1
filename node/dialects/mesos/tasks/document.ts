/**
 * The document stored with a task's workload: the framework, the tasks as they were sent, and the acknowledged status
 * updates. Pure.
 */
import { namespaceOf, type State, type Workload } from '../../../../scheduler/index.ts'
import { type JsonMap, mapOf } from '../../../api/manifests/json.ts'
import { workloadOfTask } from '../model/names.ts'
import { TASKS } from './translation.ts'

export type TaskDocument = {
  readonly framework: JsonMap
  /** The `TaskInfo` messages. More than one means a task group. */
  readonly tasks: readonly JsonMap[]
  /** The names of the acknowledged statuses (see `nameOfStatus`), by task id. */
  readonly acknowledged: Readonly<Record<string, readonly string[]>>
  /** The ids of tasks that the framework no longer sees, because it has acknowledged their terminal status. */
  readonly forgotten: readonly string[]
}

/** Builds the document for a launch. It retains only the `FrameworkInfo` fields that affect the tasks. */
export const newDocument = (framework: JsonMap, tasks: readonly JsonMap[]): TaskDocument => {
  const { id = null, user = null, role = null, capabilities = null } = framework
  const fields = Object.entries({ id, user, role, capabilities }).filter(([, value]) => value !== null)
  return { framework: Object.fromEntries(fields), tasks, acknowledged: {}, forgotten: [] }
}

/** Caches parsed documents. Listings read them often, and they change only when a client writes. */
const documents = new WeakMap<object, TaskDocument>()

/** Returns null if the workload is not a Mesos task. */
export const documentOf = ({ manifests }: Pick<Workload, 'manifests'>): TaskDocument | null => {
  const text = manifests?.[TASKS.name]
  if (manifests === undefined || text === undefined) return null
  const cached = documents.get(manifests)
  if (cached !== undefined) return cached
  const found = JSON.parse(text) as Partial<TaskDocument>
  const document = { framework: {}, tasks: [], acknowledged: {}, forgotten: [], ...found }
  documents.set(manifests, document)
  return document
}

export const idOfTask = (info: JsonMap): string => String(mapOf(info.task_id).value ?? '')

export type TaskRow = { readonly row: Workload; readonly document: TaskDocument }

export const rowsOf = (state: State, framework: string): readonly TaskRow[] =>
  [...state.workloads.values()].flatMap(row => {
    if (namespaceOf(row.spec.name) !== framework) return []
    const document = documentOf(row)
    return document === null ? [] : [{ row, document }]
  })

/** Finds the workload of a task. A task group is named after its first task, so the other tasks need a scan. */
export const rowOfTask = (state: State, framework: string, id: string): TaskRow | null => {
  const hasTask = ({ document }: TaskRow): boolean => document.tasks.some(info => idOfTask(info) === id)
  const row = state.workloads.get(workloadOfTask(framework, id))
  const document = row === undefined ? null : documentOf(row)
  if (row !== undefined && document !== null && hasTask({ row, document })) return { row, document }
  return rowsOf(state, framework).find(hasTask) ?? null
}
