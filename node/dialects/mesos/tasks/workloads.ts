/** The task backend for tasks without a custom executor. Each task or task group is one workload. */
import {
  isEnded,
  type Node,
  type NodeId,
  namespaceOf,
  type State,
  type Workload,
} from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import { DocumentReader } from '../../../api/manifests/document-reader.ts'
import { assertEnforceable } from '../../../api/manifests/fields.ts'
import { type JsonMap, mapOf, mapsOf } from '../../../api/manifests/json.ts'
import type { Translation } from '../../../api/manifests/shared-workload.ts'
import { transaction } from '../../../api/operations/operation.ts'
import { isOwn } from '../../../api/requests/access.ts'
import type { ApiRequest, Caller } from '../../../api/requests/request.ts'
import { Failure, hasCode, invalid } from '../../../diagnostics/errors.ts'
import { frameworkKey } from '../model/frameworks.ts'
import { workloadOfTask } from '../model/names.ts'
import type { Task, TaskBackend } from '../model/task.ts'
import {
  documentOf,
  idOfTask,
  newDocument,
  rowOfTask,
  rowsOf,
  type TaskDocument,
  type TaskRow,
} from './document.ts'
import { hasOwnExecutor, reviewLaunch } from './review.ts'
import { extractSecrets, storeSecrets } from './secrets.ts'
import { isTerminal, nameOfStatus, statusesOf } from './statuses.ts'
import { isDone, podOfTask } from './terminal.ts'
import { graceMsOf, TASKS } from './translation.ts'

/** How many terminated workloads are retained per framework, so that users can still read their output. */
const RETAINED_MAX = 50
/** The retention limit across all frameworks, because some programs register a new framework on every start. */
const RETAINED_TOTAL_MAX = 1_000
/** The maximum number of attempts when optimistic locking detects a concurrent write. */
const ATTEMPTS_MAX = 8

/** An acknowledgement never changes the spec, even if this version translates the document differently than the one that stored it. */
const STORED_TASKS: Translation = {
  ...TASKS,
  read: (document, current) => current ?? TASKS.read(document, null),
}

/** In Mesos, the tasks of a group are in the networks of their default executor. */
const withExecutorNetworks = (task: JsonMap): JsonMap => {
  const networks = mapsOf(mapOf(task.executor, 'container').network_infos).flatMap(({ name }) =>
    name ? [{ name }] : [],
  )
  if (networks.length === 0) return task
  const container = mapOf(task.container)
  return {
    ...task,
    container: {
      type: 'MESOS',
      ...container,
      network_infos: [...mapsOf(container.network_infos), ...networks],
    },
  }
}

/** Derives a separate request id for each write of a request. */
const callOf = ({ caller, signal, requestId }: ApiRequest, part: string) => ({
  caller,
  signal,
  requestId: `${requestId}.${part}`,
})

/** Returns the names of the workloads that are retained only for their output, newest first. */
const forgottenRows = (state: State, caller: Caller): readonly string[] =>
  [...state.workloads.values()]
    .filter(row => {
      const document = documentOf(row)
      const isForgotten = document?.tasks.every(info => document.forgotten.includes(idOfTask(info)))
      return isForgotten === true && isOwn(row.spec.name, caller)
    })
    .sort((a, b) => b.modifiedIndex - a.modifiedIndex)
    .map(({ spec }) => spec.name)

/**
 * The cached tasks of a workload. Their statuses also depend on `node`, so the entry is stale once that row changes.
 */
type View = { readonly nodeId: NodeId; readonly node: Node | undefined; readonly tasks: readonly Task[] }

export const workloadTasks = (deps: DialectDeps): TaskBackend => {
  const { gateway, clock } = deps
  const { containers, workloads } = deps.operations

  /** The workload row is a valid cache key, because every change of a pod replaces that row. */
  const views = new WeakMap<Workload, View>()

  /** Returns the workload's tasks that have not been forgotten. */
  const tasksIn = (state: State, found: TaskRow): readonly Task[] => {
    const { row, document } = found
    const known = views.get(row)
    if (known !== undefined && known.node === state.nodes.get(known.nodeId)) return known.tasks
    const framework = namespaceOf(row.spec.name)
    const tasks = document.tasks.flatMap((info): readonly Task[] => {
      const id = idOfTask(info)
      if (document.forgotten.includes(id)) return []
      const acknowledgedCount = document.acknowledged[id]?.length ?? 0
      return [
        { framework, id, info, statuses: statusesOf(state, found, info, clock.wallMs()), acknowledgedCount },
      ]
    })
    const nodeId = podOfTask(state, row)?.node
    if (nodeId !== undefined) views.set(row, { nodeId, node: state.nodes.get(nodeId), tasks })
    return tasks
  }

  /**
   * Updates the task's document with optimistic locking. `change` gets the latest document on each attempt, and returns
   * null to skip the write.
   */
  const rewrite = async (
    request: ApiRequest,
    { framework, id }: Task,
    part: string,
    change: (found: TaskRow) => TaskDocument | null,
  ): Promise<void> => {
    for (let attempt = 1; ; attempt++) {
      const found = rowOfTask(gateway.state(), framework, id)
      const document = found === null ? null : change(found)
      if (found === null || document === null) return
      const { row } = found
      const input = {
        name: row.spec.name,
        translation: STORED_TASKS,
        document: document as unknown as JsonMap,
        lock: row.modifiedIndex,
        ...(row.stopped || mustStop(found, document) ? { stopped: true as const } : {}),
      }
      try {
        await workloads.applyDocument.run(callOf(request, `${part}.${id}.${attempt}`), input)
        return
      } catch (thrown) {
        if (!hasCode(thrown, 'E_CONFLICT') || attempt === ATTEMPTS_MAX) throw thrown
      }
    }
  }

  /**
   * Whether the workload must be stopped: the framework has acknowledged every task as terminal, but no pod ran to
   * completion. No pod may start later.
   */
  const mustStop = ({ row }: TaskRow, { tasks, acknowledged, forgotten }: TaskDocument): boolean => {
    const pod = podOfTask(gateway.state(), row)
    if (pod !== null && isDone(pod)) return false
    return tasks
      .map(idOfTask)
      .every(id => forgotten.includes(id) || (acknowledged[id] ?? []).some(isTerminal))
  }

  const remove = (request: ApiRequest, name: string) =>
    workloads.remove.run(callOf(request, `remove.${name}`), { name })

  return {
    canRun: info =>
      !hasOwnExecutor(info) &&
      [info.command, info.container].some(each => Object.keys(mapOf(each)).length > 0),

    tasksOf: (state, framework) => rowsOf(state, framework).flatMap(found => tasksIn(state, found)),

    find(state, framework, id) {
      const found = rowOfTask(state, framework, id)
      return found === null ? null : (tasksIn(state, found).find(task => task.id === id) ?? null)
    },

    async launch(request, framework, taskInfos) {
      const [first, ...others] = taskInfos
      const namespace = String(mapOf(framework.id).value ?? '')
      if (first === undefined) throw invalid('a launch needs at least one task')
      const name = workloadOfTask(namespace, idOfTask(first))
      const { programs: tasks, ...secrets } = extractSecrets(
        [withExecutorNetworks(first), ...others],
        `task ${name}`,
      )
      assertEnforceable(reviewLaunch(tasks))
      await transaction(deps, callOf(request, `launch.${name}`), async () => {
        for (const id of tasks.map(idOfTask)) {
          const found = rowOfTask(gateway.state(), namespace, id)
          if (found === null) continue
          if (!found.document.forgotten.includes(id))
            throw new Failure('E_INVALID', {
              message: `the task ${id} exists already`,
              try: 'a new task_id for each launch',
            })
          await remove(request, found.row.spec.name)
        }
        await workloads.applyDocument.run(callOf(request, `apply.${name}`), {
          name,
          translation: TASKS,
          document: newDocument(framework, tasks) as unknown as JsonMap,
          lock: 0,
          // The workload is removed with its framework.
          owner: frameworkKey(namespace),
          hasCommands: true,
        })
        await storeSecrets(deps, callOf(request, `secrets.${name}`), name, secrets)
      })
      return [name]
    },

    async kill(request, { framework, id }, policy) {
      const state = gateway.state()
      const found = rowOfTask(state, framework, id)
      if (found === null || found.row.stopped) return
      const pod = podOfTask(state, found.row)
      if (pod !== null && isEnded(pod.state)) return
      const { name } = found.row.spec
      const graceMs = graceMsOf(new DocumentReader(policy))
      await containers.stop.run(callOf(request, `stop.${name}`), { name, graceMs })
    },

    acknowledge(request, task) {
      const status = task.statuses[task.acknowledgedCount]
      return rewrite(request, task, `acknowledge${task.acknowledgedCount}`, ({ document }) => {
        const known = document.acknowledged[task.id] ?? []
        // Another node may have recorded the acknowledgement in the meantime.
        if (status === undefined || known.length !== task.acknowledgedCount) return null
        const acknowledged = { ...document.acknowledged, [task.id]: [...known, nameOfStatus(status)] }
        return { ...document, acknowledged }
      })
    },

    async forget(request, task) {
      const mark = () =>
        rewrite(request, task, 'forget', ({ document }) =>
          document.forgotten.includes(task.id)
            ? null
            : { ...document, forgotten: [...document.forgotten, task.id] },
        )
      const found = rowOfTask(gateway.state(), task.framework, task.id)
      if (found === null) return
      const { row, document } = found
      const isLast = document.tasks
        .map(idOfTask)
        .every(id => id === task.id || document.forgotten.includes(id))
      if (!isLast) return mark()
      const pod = podOfTask(gateway.state(), row)
      // Retain nothing if the task has no pod, or if its pod is still active, as when the framework is gone.
      if (pod === null || !(isEnded(pod.state) || isDone(pod))) {
        await remove(request, row.spec.name)
        return
      }
      const retained = forgottenRows(gateway.state(), request.caller)
      const own = retained.filter(name => namespaceOf(name) === task.framework)
      for (const old of new Set([...own.slice(RETAINED_MAX - 1), ...retained.slice(RETAINED_TOTAL_MAX - 1)]))
        await remove(request, old)
      await mark()
    },
  }
}
