/**
 * Launches tasks in custom executors, and starts an executor with its first task on an agent. Launches with the same
 * executor id are serialized, because they pick the executor's workload name and add up its resources. Queued launches
 * are batched into one Raft log entry.
 */
import { GROUP_COMMANDS_MAX, inNamespace, type State } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import { TOKEN_VARIABLE } from '../../../api/http/process-listener.ts'
import { assertEnforceable } from '../../../api/manifests/fields.ts'
import { type JsonMap, mapOf } from '../../../api/manifests/json.ts'
import { submit, transaction } from '../../../api/operations/operation.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { conflict, invalid } from '../../../diagnostics/errors.ts'
import { EXECUTOR_KIND, type ExecutorRow, type Found, findExecutor, idOf } from '../model/executors.ts'
import { frameworkKey } from '../model/frameworks.ts'
import { workloadOfTask } from '../model/names.ts'
import { reservedEntries } from '../model/reservations.ts'
import type { TaskBackend } from '../model/task.ts'
import { isUncertain } from '../model/uncertain-writes.ts'
import { reviewLaunch } from '../tasks/review.ts'
import { type Extracted, extractSecrets, storeSecrets } from '../tasks/secrets.ts'
import { agentEndpoints } from './endpoint.ts'
import { createExecutorToken } from './tokens.ts'
import { executorSpec, resourcesOf } from './workload.ts'
import { putTask, resizeExecutor } from './writes.ts'

/** The maximum number of workloads for one executor id, across all nodes and including terminated ones. */
const RUNS_MAX = 1_000

/** The log commands that a launch needs besides one per task: four to start an executor, or one to resize it. */
const LAUNCH_COMMANDS_MAX = 4

type Launch = {
  readonly request: ApiRequest
  readonly framework: JsonMap
  /** The `ExecutorInfo`. */
  readonly info: JsonMap
  readonly agentId: string
  readonly tasks: readonly JsonMap[]
  /** The secrets extracted from the `ExecutorInfo`. */
  readonly secrets: Omit<Extracted, 'programs'>
  /** Resolves to the name of the executor's workload. */
  readonly done: PromiseWithResolvers<string>
}

const executorKeyOf = ({ framework, info, agentId }: Launch) => ({
  framework: idOf(framework, 'id'),
  executorId: idOf(info, 'executor_id'),
  agentId,
})

/** Returns how many of the queued launches fit into one log entry, at least one. */
const batchSize = (waiting: readonly Launch[]): number => {
  let commands = 0
  const count = waiting.findIndex(({ tasks }) => {
    commands += tasks.length + LAUNCH_COMMANDS_MAX
    return commands > GROUP_COMMANDS_MAX
  })
  return count < 0 ? waiting.length : Math.max(1, count)
}

export const executorLauncher = (deps: DialectDeps): TaskBackend['launch'] => {
  const { gateway, operations, vault, randomId } = deps
  const endpointOf = agentEndpoints(deps)
  /** Queued launches by framework and executor id. A queue exists only while one of its launches is being written. */
  const queues = new Map<string, Launch[]>()

  const findFreeName = (state: State, framework: string, executorId: string): string => {
    const name = workloadOfTask(framework, executorId)
    for (let run = 1; run <= RUNS_MAX; run++) {
      const candidate = run === 1 ? name : `${name}-${run}`
      if (!state.workloads.has(candidate)) return candidate
    }
    throw conflict(`${name} has run too often: remove terminated executors`)
  }

  const startExecutor = async (
    request: ApiRequest,
    { framework, info, agentId, tasks, secrets }: Launch,
    endpoint: string,
  ): Promise<string> => {
    const namespace = idOf(framework, 'id')
    const name = findFreeName(gateway.state(), namespace, idOf(info, 'executor_id'))
    const { token, secretHash } = createExecutorToken(name)
    const bare = `${name.slice(name.indexOf('/') + 1)}.executor-token`
    const secret = inNamespace(namespace, bare)
    const resources = resourcesOf([info, ...tasks])
    const spec = executorSpec({ name, info, framework, agentId, endpoint, secret: bare, resources })
    await operations.workloads.apply.run(request, {
      spec,
      keepsCount: false,
      checkIndex: 0,
      owner: frameworkKey(namespace),
    })
    const owner = `workload/${name}`
    const data = await vault.seal(secret, { [TOKEN_VARIABLE]: Buffer.from(token) })
    const config = { type: 'config', secret: true, name: secret, data } as const
    await submit(deps, request, { type: 'object/Put', spec: config, checkIndex: 0, owner })
    await storeSecrets(deps, request, name, secrets)
    const document = { framework, info, agentId, secretHash }
    await operations.store(EXECUTOR_KIND).put(request, { name, document, lock: 0, owner })
    return name
  }

  /** Returns the executor's workload name for each launch. */
  const write = async (request: ApiRequest, launches: readonly Launch[]): Promise<readonly string[]> => {
    const executors: string[] = []
    const resized = new Map<string, Found<ExecutorRow>>()
    for (const launch of launches) {
      const { agentId, tasks } = launch
      const key = executorKeyOf(launch)
      const found = findExecutor(gateway.state(), key)
      if (found !== null) resized.set(found.name, found)
      const executor =
        found?.name ?? (await startExecutor(request, launch, await endpointOf(launch.request, agentId)))
      const group = tasks.length > 1 ? { group: idOf(tasks[0]!, 'task_id') } : {}
      for (const task of tasks) {
        const row = { executor, info: task, statuses: [], acknowledgedCount: 0, ...group }
        await putTask(deps, request, workloadOfTask(key.framework, idOf(task, 'task_id')), row, null)
      }
      executors.push(executor)
    }
    for (const executor of resized.values()) await resizeExecutor(deps, request, executor)
    return executors
  }

  /** Writes a batch and settles its promises; never throws. If the batch is rejected, each launch is retried alone. */
  const settle = async (launches: readonly Launch[]): Promise<void> => {
    // A retried launch may land in a different batch, so each batch gets a new request id. Optimistic locking on the
    // task's row prevents a double start.
    const request = { ...launches[0]!.request, requestId: randomId() }
    try {
      const { result } = await transaction(deps, request, () => write(request, launches))
      for (const [at, { done }] of launches.entries()) done.resolve(result[at]!)
    } catch (thrown) {
      for (const launch of launches)
        if (launches.length === 1 || isUncertain(thrown)) launch.done.reject(thrown)
        else await settle([launch])
    }
  }

  const enqueue = async (launch: Launch): Promise<void> => {
    const { framework, executorId } = executorKeyOf(launch)
    const key = `${framework} ${executorId}`
    const queue = queues.get(key)
    if (queue !== undefined) return void queue.push(launch)
    const waiting = [launch]
    queues.set(key, waiting)
    while (waiting.length > 0) await settle(waiting.splice(0, batchSize(waiting)))
    queues.delete(key)
  }

  return async (request, framework, taskInfos) => {
    if (taskInfos.some(({ resources }) => reservedEntries(resources).some(({ disk }) => disk !== undefined)))
      throw invalid({
        message: 'a task with a custom executor cannot have a persistent volume',
        why: 'it runs in the pod of its executor',
        try: 'the volume in the resources of the executor',
      })
    const executor = executorOfTasks(taskInfos)
    const agentId = idOf(taskInfos[0]!, 'agent_id')
    const {
      programs: [info = {}],
      ...secrets
    } = extractSecrets([executor], `executor ${agentId} ${idOf(executor, 'executor_id')}`)
    const tasks = taskInfos.map(task => ({ ...task, executor: info }))
    assertEnforceable(reviewLaunch(tasks))
    const launch = {
      request,
      framework,
      info,
      agentId,
      tasks,
      secrets,
      done: Promise.withResolvers<string>(),
    }
    // Fetch the endpoint before queueing, so that a slow agent blocks no other launch.
    if (findExecutor(gateway.state(), executorKeyOf(launch)) === null) await endpointOf(request, agentId)
    void enqueue(launch)
    return [await launch.done.promise]
  }
}

const executorOfTasks = (tasks: readonly JsonMap[]): JsonMap => {
  const infos = tasks.map(task => mapOf(task, 'executor'))
  const ids = new Set(infos.map(info => idOf(info, 'executor_id')))
  const [first = {}] = infos
  if (ids.size !== 1 || ids.has(''))
    throw invalid({
      message: 'the tasks of a group must have one executor',
      why: `they have ${ids.size} executor ids`,
      try: 'the same executor in each of them, with an executor_id',
    })
  return first
}
