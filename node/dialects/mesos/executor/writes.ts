/** Writes the task rows of custom executors, and resizes an executor when its tasks change. */
import type { ClusterObject } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { type ExecutorRow, type Found, TASK_KIND, type TaskRow, tasksOfExecutor } from '../model/executors.ts'
import { isTerminal } from './statuses.ts'
import { asCreator, resourcesOf, withResources } from './workload.ts'

export const putTask = async (
  { operations }: Pick<DialectDeps, 'operations'>,
  request: ApiRequest,
  name: string,
  row: TaskRow,
  before: ClusterObject | null,
): Promise<void> => {
  // Read locally, because waiting for the leader would let other writers change the row. The optimistic lock detects a
  // stale read.
  const input = { name, document: row, lock: before?.modifiedIndex ?? 0, owner: `workload/${row.executor}` }
  await operations.store(TASK_KIND).put({ ...request, consistency: 'local' }, input)
}

/**
 * Sets the executor's resources to its own plus those of its non-terminal tasks. Throws E_CONFLICT if the node has
 * insufficient capacity.
 */
export const resizeExecutor = async (
  { gateway, operations: { workloads } }: Pick<DialectDeps, 'gateway' | 'operations'>,
  request: ApiRequest,
  executor: Found<ExecutorRow>,
): Promise<void> => {
  const state = gateway.state()
  const workload = state.workloads.get(executor.name)
  if (workload === undefined) return
  const running = tasksOfExecutor(state, executor).filter(({ row }) => !isTerminal(row))
  const spec = withResources(
    workload.spec,
    resourcesOf([executor.row.info, ...running.map(({ row }) => row.info)]),
  )
  await workloads.apply.run(asCreator(request, workload), { spec, keepsCount: true, checkIndex: null })
}
