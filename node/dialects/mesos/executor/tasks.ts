/**
 * The task backend for custom executors. It only writes task rows; `events.ts` turns their changes into events for the
 * executor.
 */
import type { State } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import { mapOf } from '../../../api/manifests/json.ts'
import { transaction } from '../../../api/operations/operation.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { type Found, findTask, TASK_KIND, type TaskRow, tasksOf } from '../model/executors.ts'
import type { Task, TaskBackend } from '../model/task.ts'
import { hasOwnExecutor } from '../tasks/review.ts'
import { executorLauncher } from './launch.ts'
import { isTerminal, statusesOf, viewTask } from './statuses.ts'
import { putTask } from './writes.ts'

export const executorTasks = (deps: DialectDeps): TaskBackend => {
  const { gateway, operations } = deps

  const change = async (
    request: ApiRequest,
    { framework, id }: Pick<Task, 'framework' | 'id'>,
    next: (state: State, found: Found<TaskRow>) => TaskRow | null,
  ): Promise<void> => {
    await transaction(deps, request, async () => {
      const state = gateway.state()
      const found = findTask(state, framework, id)
      const row = found && next(state, found)
      if (found && row) await putTask(deps, request, found.name, row, found.object)
    })
  }

  return {
    canRun: info => hasOwnExecutor(info) && Object.keys(mapOf(info, 'executor', 'command')).length > 0,
    tasksOf: (state, framework) => tasksOf(state, framework).map(found => viewTask(state, framework, found)),
    find(state, framework, id) {
      const found = findTask(state, framework, id)
      return found && viewTask(state, framework, found)
    },
    launch: executorLauncher(deps),
    kill: (request, task, policy) =>
      change(request, task, (state, found) => {
        const killPolicy = Object.keys(policy).length > 0 ? { killPolicy: policy } : {}
        const isKnown = found.row.isKilled && killPolicy.killPolicy === undefined
        return isKnown || isTerminal({ statuses: statusesOf(state, found) })
          ? null
          : { ...found.row, isKilled: true, ...killPolicy }
      }),
    acknowledge: (request, task) =>
      change(request, task, (state, found) => {
        const statuses = statusesOf(state, found)
        const acknowledgedCount = Math.min(task.acknowledgedCount + 1, statuses.length)
        return acknowledgedCount <= found.row.acknowledgedCount
          ? null
          : { ...found.row, statuses, acknowledgedCount }
      }),
    async forget(request, task) {
      const found = findTask(gateway.state(), task.framework, task.id)
      if (found !== null) await operations.store(TASK_KIND).remove(request, found.name)
    },
  }
}
