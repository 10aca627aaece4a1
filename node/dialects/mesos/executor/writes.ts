/** Changes the rows of tasks, and what their executor reserves. */
import type { ClusterObject } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { type ExecutorRow, type Found, TASK_KIND, type TaskRow, tasksOfExecutor } from './rows.ts'
import { hasEnded } from './statuses.ts'
import { inItsName, resourcesOf, withResources } from './workload.ts'

export const putTask = async (
  { operations }: Pick<DialectDeps, 'operations'>,
  request: ApiRequest,
  name: string,
  row: TaskRow,
  before: ClusterObject | null,
): Promise<void> => {
  // A wait for the leader would let others change the row. The lock tells when it is outdated.
  const input = { name, document: row, lock: before?.modifiedIndex ?? 0, owner: `workload/${row.executor}` }
  await operations.store(TASK_KIND).put({ ...request, consistency: 'local' }, input)
}

/** What the executor and its tasks take together, now that one more or less runs. Throws E_CONFLICT without room on the node. */
export const resizeExecutor = async (
  { gateway, operations: { workloads } }: Pick<DialectDeps, 'gateway' | 'operations'>,
  request: ApiRequest,
  executor: Found<ExecutorRow>,
): Promise<void> => {
  const state = gateway.state()
  const workload = state.workloads.get(executor.name)
  if (workload === undefined) return
  const running = tasksOfExecutor(state, executor).filter(({ row }) => !hasEnded(row))
  const spec = withResources(
    workload.spec,
    resourcesOf([executor.row.info, ...running.map(({ row }) => row.info)]),
  )
  await workloads.apply.run(inItsName(request, workload), { spec, keepsCount: true, checkIndex: null })
}
