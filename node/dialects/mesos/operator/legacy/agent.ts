/** The legacy agent endpoints: the tasks on this node, and the resource usage of their containers. */
import { isEnded, type Pod } from '../../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../../api/dialect.ts'
import { type JsonMap, mapOf } from '../../../../api/manifests/json.ts'
import type { ContainerUse } from '../../../../peers/stats-message.ts'
import { sandboxPath } from '../../files/paths.ts'
import { containerOfTask, workloadOfTask } from '../../model/names.ts'
import { pidOf } from '../../views/agents.ts'
import type { ClusterView } from '../../views/cluster.ts'
import type { TaskView } from '../../views/framework.ts'
import { flagsOf, leaderRow, ownRow, versionInfo } from '../../views/master.ts'
import { agentDocument, frameworkSummary, taskDocument } from './documents.ts'

const SECOND = 1_000

/** In Mesos, a task without a custom executor gets a command executor whose id is the task id. */
const executorNameOf = ({ id, info }: TaskView): string =>
  String(mapOf(mapOf(info.executor).executor_id).value ?? id)

const executorsOf = (agentId: string, framework: string, tasks: readonly TaskView[]): readonly JsonMap[] =>
  [...Map.groupBy(tasks, executorNameOf)].map(([id, own]) => ({
    id,
    name: id,
    source: id,
    container: '',
    directory: sandboxPath({ agentId, framework, executorId: id }),
    framework_id: framework,
    tasks: own.filter(({ isTerminal }) => !isTerminal).map(taskDocument),
    queued_tasks: [],
    completed_tasks: own.filter(({ isTerminal }) => isTerminal).map(taskDocument),
  }))

export const agentState = (deps: DialectDeps, view: ClusterView, startedAtMs: number): JsonMap => {
  const self = ownRow(deps)
  const leader = leaderRow(deps)
  return {
    ...versionInfo(),
    ...agentDocument(view, self),
    start_time: startedAtMs / SECOND,
    ...(leader === null ? {} : { master_hostname: leader.address, master: pidOf('master', leader) }),
    flags: flagsOf(view.state, self),
    frameworks: view.frameworks.flatMap(framework => {
      const tasks = framework.tasks.filter(({ agent }) => agent === self.id)
      if (tasks.length === 0) return []
      const executors = executorsOf(self.id, framework.id, tasks)
      return [{ ...frameworkSummary(framework), executors, completed_executors: [] }]
    }),
    completed_frameworks: [],
  }
}

/**
 * Returns the agent state for an executor's token. It lists no frameworks, so that an executor learns nothing about
 * others.
 */
export const stateForExecutor = (deps: DialectDeps): JsonMap => {
  const self = ownRow(deps)
  return {
    ...versionInfo(),
    id: self.id,
    hostname: self.address,
    pid: pidOf('slave(1)', self),
    flags: flagsOf(deps.gateway.state(), self),
    frameworks: [],
    completed_frameworks: [],
  }
}

const statisticsOf = (pod: Pod, use: ContainerUse, nowMs: number): JsonMap => ({
  timestamp: nowMs / SECOND,
  cpus_limit: pod.resources.cpuMillis / 1_000,
  cpus_user_time_secs: (use.cpuSpentMs ?? 0) / SECOND,
  cpus_system_time_secs: 0,
  mem_limit_bytes: use.memoryLimitBytes ?? pod.resources.memoryBytes,
  mem_rss_bytes: use.memoryBytes ?? 0,
  mem_total_bytes: use.memoryBytes ?? 0,
  ...(use.processes === null ? {} : { processes: use.processes }),
  ...(use.receivedBytes === null ? {} : { net_rx_bytes: use.receivedBytes }),
  ...(use.sentBytes === null ? {} : { net_tx_bytes: use.sentBytes }),
})

/** Returns the usage statistics of the tasks that run on this node. */
export const readContainers = async (
  { stats, clock, node }: Pick<DialectDeps, 'stats' | 'clock' | 'node'>,
  { state, frameworks }: ClusterView,
): Promise<readonly JsonMap[]> => {
  const { containers } = await stats()
  const running = frameworks
    .flatMap(({ tasks }) => tasks)
    .filter(({ agent, isTerminal }) => agent === node.id && !isTerminal)
  return running.flatMap(task => {
    const ids = state.podsByWorkload.get(workloadOfTask(task.framework, task.id)) ?? []
    const pod = [...ids].map(id => state.pods.get(id)!).find(each => !isEnded(each.state))
    const container = containerOfTask(task.id)
    const use = containers.find(each => each.pod === pod?.id && each.container === container)
    if (pod === undefined || use === undefined) return []
    return [
      {
        container_id: pod.id,
        executor_id: executorNameOf(task),
        executor_name: String(task.info.name ?? task.id),
        framework_id: task.framework,
        source: task.id,
        statistics: statisticsOf(pod, use, clock.wallMs()),
      },
    ]
  })
}
