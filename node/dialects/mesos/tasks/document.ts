/** What the workload of a task keeps: the framework, its tasks as they were sent, and what it has acknowledged. Pure. */
import { namespaceOf, type State, type Workload } from '../../../../scheduler/index.ts'
import { isMap, type Json, type JsonMap, mapOf } from '../../../api/manifests/json.ts'
import { workloadOfTask } from './names.ts'
import { TASKS } from './translation.ts'

export type TaskDocument = {
  readonly framework: JsonMap
  /** Several are a group. */
  readonly tasks: readonly JsonMap[]
  /** Names of statuses, by the id of the task. */
  readonly acknowledged: Readonly<Record<string, readonly string[]>>
  /** Ids of tasks whose framework needs them no more. */
  readonly forgotten: readonly string[]
}

/** `capabilities`: a list of `{ type }`. */
export const newDocument = (framework: JsonMap, tasks: readonly JsonMap[]): TaskDocument => {
  const { id = null, user = null, role = null, capabilities = null } = framework
  const kept = Object.entries({ id, user, role, capabilities }).filter(([, value]) => value !== null)
  return { framework: Object.fromEntries(kept), tasks, acknowledged: {}, forgotten: [] }
}

/** Documents stay as they are until a client writes, and lists read them often. */
const documents = new WeakMap<object, TaskDocument>()

/** Null: the workload is no task of a framework. */
export const documentOf = ({ manifests }: Pick<Workload, 'manifests'>): TaskDocument | null => {
  const text = manifests?.[TASKS.name]
  if (manifests === undefined || text === undefined) return null
  const known = documents.get(manifests)
  if (known !== undefined) return known
  const found = JSON.parse(text) as Partial<TaskDocument>
  const document = { framework: {}, tasks: [], acknowledged: {}, forgotten: [], ...found }
  documents.set(manifests, document)
  return document
}

export const idOfTask = (info: JsonMap): string => String(mapOf(info.task_id).value ?? '')

export const hasCapability = ({ framework }: Pick<TaskDocument, 'framework'>, name: string): boolean =>
  Array.isArray(framework.capabilities) &&
  framework.capabilities.some((each: Json) => isMap(each) && each.type === name)

export type TaskRow = { readonly row: Workload; readonly document: TaskDocument }

export const rowsOf = (state: State, framework: string): readonly TaskRow[] =>
  [...state.workloads.values()].flatMap(row => {
    if (namespaceOf(row.spec.name) !== framework) return []
    const document = documentOf(row)
    return document === null ? [] : [{ row, document }]
  })

/** A group has the name of its first task. */
export const rowOfTask = (state: State, framework: string, id: string): TaskRow | null => {
  const hasTask = ({ document }: TaskRow): boolean => document.tasks.some(info => idOfTask(info) === id)
  const row = state.workloads.get(workloadOfTask(framework, id))
  const document = row === undefined ? null : documentOf(row)
  if (row !== undefined && document !== null && hasTask({ row, document })) return { row, document }
  return rowsOf(state, framework).find(hasTask) ?? null
}
