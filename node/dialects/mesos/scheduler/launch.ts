/** Handles the ACCEPT call: runs its offer operations, then launches its tasks with the offered resources. */

import type { Offer, Resources } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import { type JsonMap, mapOf, mapsOf } from '../../../api/manifests/json.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { pause } from '../../../async/stream.ts'
import { failureOf, hasCode } from '../../../diagnostics/errors.ts'
import { findExecutor, idOf } from '../model/executors.ts'
import { hasCapability, rolesOf } from '../model/frameworks.ts'
import type { TaskBackend } from '../model/task.ts'
import { isUncertain, RETRY_MS } from '../model/uncertain-writes.ts'
import { checkVolumes } from '../reservations/offered.ts'
import { reviewLaunch } from '../tasks/review.ts'
import { historyOf } from '../views/history.ts'
import { sumOf } from '../views/resources.ts'
import { isChange, type Operations } from './operations.ts'
import type { Session } from './session.ts'

/** Mesos' default for `Filters.refuse_seconds`. */
const REFUSE_SECONDS = 5
const REFUSE_SECONDS_MAX = 365 * 86_400
const MIB = 1024 ** 2

/** A single task, or a task group that starts in one pod. */
type Launch = readonly JsonMap[]

export const idsOf = (value: unknown): readonly string[] => mapsOf(value).map(id => String(id.value))

export const refusedUntilMs = (filters: unknown, nowMs: number): number => {
  const seconds = Number(mapOf(filters).refuse_seconds ?? REFUSE_SECONDS)
  return nowMs + 1_000 * Math.min(REFUSE_SECONDS_MAX, Math.max(0, seconds))
}

const parseLaunches = (operations: readonly JsonMap[]): readonly Launch[] =>
  operations.flatMap(({ type, launch, launch_group }): readonly Launch[] => {
    if (type === 'LAUNCH') return mapsOf(mapOf(launch).task_infos).map(task => [task])
    if (type !== 'LAUNCH_GROUP') return []
    const { executor } = mapOf(launch_group)
    return [
      mapsOf(mapOf(launch_group, 'task_group').tasks).map(task => ({
        ...task,
        ...(executor === undefined ? {} : { executor }),
      })),
    ]
  })

const amountOf = (info: JsonMap): Resources => {
  const sum = (name: string): number =>
    mapsOf(info.resources)
      .filter(resource => resource.name === name)
      .reduce((total, resource) => total + Number(mapOf(resource.scalar).value ?? 0), 0)
  return { cpuMillis: Math.round(sum('cpus') * 1_000), memoryBytes: Math.round(sum('mem') * MIB) }
}

type Remaining = { -readonly [Name in keyof Resources]: Resources[Name] }

/** Sums the offered resources per node, because a task can use only the offers of its own agent. */
const sumByNode = (offers: readonly Offer[]): ReadonlyMap<string, Remaining> =>
  new Map(
    [...Map.groupBy(offers, ({ node }) => node)].map(([node, own]) => [
      node,
      { ...sumOf(own.map(({ resources }) => resources)) },
    ]),
  )

export const countTasks = ({ operations }: JsonMap): number => parseLaunches(mapsOf(operations)).flat().length

/** Handles one ACCEPT call, and returns warnings about its tasks. */
export type Launcher = (
  request: ApiRequest,
  session: Session,
  framework: string,
  accept: JsonMap,
) => Promise<readonly string[]>

export const createLauncher = (
  deps: DialectDeps,
  backends: readonly TaskBackend[],
  operations: Operations,
): Launcher => {
  const { offers: book, gateway, clock, log } = deps

  /** Returns the state for a task that never started and can be relaunched elsewhere. */
  const droppedIn = ({ info }: Session): string =>
    hasCapability(info, 'PARTITION_AWARE') ? 'TASK_DROPPED' : 'TASK_LOST'

  const reject = (session: Session, launch: Launch, status: JsonMap): void => {
    historyOf(gateway).countRejected(String(status.state), launch.length)
    for (const { task_id, agent_id } of launch)
      session.send({
        update: {
          status: {
            task_id: task_id!,
            ...(agent_id === undefined ? {} : { agent_id }),
            source: 'SOURCE_MASTER',
            timestamp: clock.wallMs() / 1_000,
            ...status,
          },
        },
      })
  }

  /** The keys of tasks whose launch is not committed to the log yet. */
  const starting = new Set<string>()
  const keyOf = (framework: string, task: JsonMap): string => `${framework} ${mapOf(task.task_id).value}`

  const isKnown = (framework: string, launch: Launch): boolean =>
    launch.every(task =>
      backends.some(backend => backend.find(gateway.state(), framework, String(mapOf(task.task_id).value))),
    )

  const isStarted = (framework: string, launch: Launch): boolean =>
    launch.some(task => starting.has(keyOf(framework, task))) || isKnown(framework, launch)

  /**
   * Retries while the outcome of the write is unknown, because a task that may be running must not be reported as
   * rejected.
   */
  const launchOnce = async (
    request: ApiRequest,
    session: Session,
    backend: TaskBackend,
    launch: Launch,
  ): Promise<readonly string[]> => {
    for (let isRetry = false; ; isRetry = true)
      try {
        return await backend.launch(request, session.info, launch)
      } catch (thrown) {
        // An earlier attempt may have been committed in the meantime.
        if ((isRetry || isUncertain(thrown)) && isKnown(idOf(session.info, 'id'), launch)) return []
        if (!isUncertain(thrown) || session.isOver) throw thrown
        await pause(clock, RETRY_MS, request.signal)
      }
  }

  /**
   * Returns the resources that a launch needs. A custom executor's resources are charged to its first task on an agent.
   * `executors` tracks the executors already charged in this call, and is updated.
   */
  const neededBy = (framework: string, launch: Launch, executors: Set<string>): Resources => {
    const [task = {}] = launch
    const executor = mapOf(task.executor)
    const ids = { framework, executorId: idOf(executor, 'executor_id'), agentId: idOf(task, 'agent_id') }
    const key = `${ids.agentId} ${ids.executorId}`
    const isNew =
      Object.keys(mapOf(executor.command)).length > 0 &&
      !executors.has(key) &&
      findExecutor(gateway.state(), ids) === null
    if (isNew) executors.add(key)
    return sumOf([...launch, ...(isNew ? [executor] : [])].map(amountOf))
  }

  const start = async (
    request: ApiRequest,
    session: Session,
    launch: Launch,
    { offer, needed }: { readonly offer: Offer; readonly needed: Resources },
  ): Promise<void> => {
    const backend = backends.find(each => launch.every(task => each.canRun(task)))
    const releaseOffer = book.accept(offer, needed)
    const keys = launch.map(task => keyOf(offer.framework, task))
    for (const key of keys) starting.add(key)
    let workloads: readonly string[] = []
    try {
      if (backend === undefined) throw new Error('a task needs a command, a container or an executor')
      checkVolumes(gateway.state(), offer.node, launch, rolesOf(session.info))
      workloads = await launchOnce(request, session, backend, launch)
    } catch (thrown) {
      if (isUncertain(thrown)) return
      const { message, why, hint } = failureOf(thrown)
      log.debug('task rejected', { reason: message })
      const invalid = launch.length > 1 ? 'REASON_TASK_GROUP_INVALID' : 'REASON_TASK_INVALID'
      reject(session, launch, {
        ...(hasCode(thrown, 'E_UNREACHABLE')
          ? { state: droppedIn(session), reason: 'REASON_AGENT_DISCONNECTED' }
          : { state: 'TASK_ERROR', reason: invalid }),
        message: [message, why, hint].filter(Boolean).join(': '),
      })
    } finally {
      for (const key of keys) starting.delete(key)
      releaseOffer(workloads)
    }
  }

  return async (request, session, framework, accept) => {
    const requested = mapsOf(accept.operations)
    const launches = parseLaunches(requested)
    const offers = book.take(framework, idsOf(accept.offer_ids))
    if (offers === null || offers.length === 0) {
      // A client that lost the response repeats its call, so skip tasks that have already started.
      for (const launch of launches.filter(each => !isStarted(framework, each)))
        reject(session, launch, {
          state: droppedIn(session),
          reason: 'REASON_INVALID_OFFERS',
          message: 'Task launched with invalid offers: Offer is no longer valid',
        })
      operations.refuse(session, requested)
      return []
    }
    // No await may separate `book.take` from `book.accept`, or the resources could be offered to another framework.
    const release = requested.some(isChange)
      ? await operations.run(request, { session, offers }, requested)
      : () => undefined
    const freeByNode = sumByNode(offers)
    const executors = new Set<string>()
    const started: Promise<void>[] = []
    for (const [number, launch] of launches.entries()) {
      const needed = neededBy(framework, launch, executors)
      const offer = offers.find(({ node }) => launch.every(task => mapOf(task.agent_id).value === node))
      const free = offer && freeByNode.get(offer.node)
      if (!free || needed.cpuMillis > free.cpuMillis || needed.memoryBytes > free.memoryBytes) {
        reject(session, launch, {
          state: 'TASK_ERROR',
          reason: 'REASON_TASK_INVALID',
          message:
            offer === undefined
              ? 'Task uses an agent that is not the one of the offers'
              : 'Task uses more resources than the offers have',
        })
        continue
      }
      free.cpuMillis -= needed.cpuMillis
      free.memoryBytes -= needed.memoryBytes
      const own = { ...request, requestId: `${request.requestId}.${number}` }
      started.push(start(own, session, launch, { offer, needed }))
    }
    release()
    // The launches run concurrently, so that their writes are batched into one log entry.
    await Promise.all(started)
    const rest = offers.map(offer => ({ ...offer, resources: freeByNode.get(offer.node)! }))
    book.refuse(rest, refusedUntilMs(accept.filters, clock.wallMs()))
    return launches.flatMap(launch => reviewLaunch(launch).warnings)
  }
}
