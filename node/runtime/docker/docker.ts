/**
 * The docker runtime. It runs containers on any engine with Docker's API. It creates a container for each run and never
 * lets the engine restart one. It finds its containers by label, so several nodes can share an engine.
 *
 * This file composes the parts, and serializes the calls for each container with a lock. `start.ts` starts a run,
 * `events.ts` watches the engine, `states.ts` derives container states, and `pod/` provides what the containers of a
 * pod share.
 */
import type { ContainerInfo } from 'dockerode'
import type { Clock } from '../../async/clock.ts'
import { Failure, failureOf } from '../../diagnostics/errors.ts'
import { MOUNTED_SOCKET } from '../../files/paths.ts'
import { type EngineAddress, engineAddressOf, isLocalEngine } from '../engine/address.ts'
import { listContainers } from '../engine/calls.ts'
import { connectEngine, failureOfRefusal, isStatus } from '../engine/client.ts'
import { type ImageRecords, openImageRecords } from '../images/records.ts'
import { createKeyedLock } from '../keyed-lock.ts'
import { type RetainedLogs, withEarlier } from '../logs/retained-logs.ts'
import type { PodNetwork } from '../pod-network.ts'
import type {
  ContainerKey,
  ContainerRun,
  ContainerState,
  LogLine,
  RunEnd,
  Runtime,
  RuntimeEvent,
} from '../runtime.ts'
import type { Session, SessionRequest } from '../session.ts'
import { notRunning, worksAfterEnd } from '../sessions/failures.ts'
import { createReaders } from '../sessions/readers.ts'
import { singleFlight } from '../single-flight.ts'
import { createBriefStats } from './brief-stats.ts'
import { createCommandCheck } from './command-check.ts'
import { hasRun, idOf, isLive, isOf, keyFilter, ownerFilter, podFilter, portsOf } from './containers.ts'
import { describeEngine, rememberAbilities } from './engine-info.ts'
import { type WatchEvent, watchEngine } from './events.ts'
import { createImages, imageSpecOf } from './images/store.ts'
import { createLauncher } from './launch.ts'
import { execIn } from './output.ts'
import { podConnections } from './pod/connections.ts'
import { createPods } from './pod/pods.ts'
import { openPodsIn } from './pod/sandbox.ts'
import { createEngineProxy } from './proxy/engine-proxy.ts'
import { forgetLastExit, linesOfRun, runsOf } from './runs.ts'
import { createEarlyOutput } from './sessions/early-output.ts'
import { createHeldSessions } from './sessions/held-sessions.ts'
import { openSession } from './sessions/session.ts'
import { fetchState, type StartDeps, startContainer, updateLimits } from './start.ts'
import { ContainerStates } from './states.ts'
import { statsOf } from './stats.ts'
import { createTeardown } from './teardown.ts'

export type DockerRuntimeOptions = {
  readonly owner: { readonly cluster: string; readonly node: string }
  /** The path of the engine's unix socket, or its parsed address. */
  readonly socket: string | EngineAddress
  readonly clock: Clock
  /** The path of the node's API socket, for containers that mount it. Defaults to the standard path. */
  readonly socketPath?: string
  /** Stores a container's logs before the next run replaces the container. If absent, those logs are lost. */
  readonly kept?: RetainedLogs
  /** The node's records of pulled images. If absent, the records start empty and stay in memory. */
  readonly images?: ImageRecords
  /** Assigns pod IPs. If absent, the engine publishes the pods' ports on the host. */
  readonly network?: PodNetwork
}

/** Starting more containers concurrently makes an engine slower, not faster. */
const STARTS_MAX = 8

export const createDockerRuntime = async (options: DockerRuntimeOptions): Promise<Runtime> => {
  const { owner, clock, socket, socketPath = MOUNTED_SOCKET, kept: logs = null, network = null } = options
  const address = typeof socket === 'string' ? engineAddressOf(socket) : socket
  const engine = await connectEngine(address)
  const engineProxy = createEngineProxy(address)
  const listeners = new Set<(event: RuntimeEvent) => void>()
  const locks = createKeyedLock({ concurrencyMax: STARTS_MAX })
  const starting = new Set<string>()
  const images = createImages(engine, {
    records: options.images ?? openImageRecords(null),
    wallMs: clock.wallMs,
  })
  const commands = createCommandCheck(engine)
  const briefStats = createBriefStats(engine)
  const early = createEarlyOutput(engine, clock)
  const held = createHeldSessions(engine, clock)
  const readers = createReaders(clock)
  const teardown = createTeardown(engine, clock)
  const abilities = rememberAbilities(engine)
  const launcher = createLauncher(engine, teardown)
  const base = { engine, teardown, launcher, abilities }
  const pods = createPods({ ...base, owner, isLocal: isLocalEngine(address), socketPath, network })
  const states = new ContainerStates({ ...base, clock, isBeingStarted: key => starting.has(idOf(key)) })
  const query: StartDeps['query'] = async (label, isAll) =>
    (await listContainers(engine, { label }, isAll)).map(pods.current.of)
  const deps: StartDeps = { ...base, query, logs, images, commands, pods, states, early, held, starting }
  /** Single-flight, for pods that start together. */
  const listAll = singleFlight(() => query(ownerFilter(owner), true))
  let stopWatch: (() => void) | null = null

  const list = async (): Promise<readonly ContainerState[]> => {
    const listed = await query(ownerFilter(owner), true)
    pods.sandboxes.resume(listed)
    const all = await Promise.all(listed.map(info => states.of(info, listed)))
    states.keep(new Set(listed.map(info => info.Id)))
    const found = all.filter(state => state !== null)
    await logs?.forgetStrays(found.map(({ key }) => key))
    return found
  }

  /**
   * Returns the revision to check the registry for. Returns null if this container has run before, so that it restarts
   * with the same image after a crash.
   */
  const newRevision = async ({ revision, key }: ContainerRun): Promise<string | null> => {
    if (revision === undefined) return null
    return (await listAll('')).some(info => isOf(info, key)) ? null : revision
  }

  const stop = async (key: ContainerKey, graceMs: number): Promise<RunEnd | null> => {
    const found = (await query(keyFilter(key), true)).filter(hasRun)
    for (const { Id } of found.filter(isLive)) await teardown.stop(Id, graceMs)
    return found[0] === undefined ? null : states.ended(key, found[0].Id)
  }

  const removeAll = async (key: ContainerKey): Promise<void> => {
    for (const { Id } of await query(keyFilter(key), true)) {
      await teardown.remove(Id, { force: true, users: 'wait' })
      forgetLastExit(engine, Id)
    }
    await logs?.forget(key)
  }

  const exec = async (key: ContainerKey, command: readonly string[], timeoutMs: number) => {
    const [target] = await query(keyFilter(key), false)
    if (target === undefined) throw notRunning(key)
    try {
      const full = await pods.share(key, target.Id, { command, env: {} })
      return await execIn(engine, target.Id, full.command, { timeoutMs, clock })
    } catch (thrown) {
      if (failureOf(thrown).code !== 'E_RUNTIME_UNAVAILABLE') throw thrown
      // If the engine responds to this query, then the engine is up and the container is what hangs.
      await query(keyFilter(key), false)
      throw new Failure('E_TIMEOUT', 'The command did not respond.', { cause: thrown })
    }
  }

  /** Logs and files remain accessible after the container has exited. */
  const openNew = async (
    key: ContainerKey,
    request: SessionRequest,
    signal: AbortSignal,
  ): Promise<Session> => {
    const allowsExited = worksAfterEnd(request)
    const target = (await query(keyFilter(key), allowsExited)).find(hasRun)
    if (target === undefined) throw notRunning(key)
    const fetchPorts = async () => ({
      probe: (await fetchState(deps, key, target.Id)).probe,
      own: portsOf(target.Labels),
    })
    const isCommand = request.type === 'exec'
    const pending = isCommand ? pods.share(key, target.Id, request) : Promise.resolve(request)
    return pending
      .then(full => openSession(engine, target.Id, full, { key, fetchPorts, images, early, clock, signal }))
      .catch(thrown => {
        throw failureOfRefusal(thrown, `open a session with ${key.podName}`)
      })
  }

  /** The containers of this key that have run, oldest first. */
  const listRuns = async (key: ContainerKey): Promise<ContainerInfo[]> =>
    (await query(keyFilter(key), true)).filter(hasRun).reverse()

  async function* readLogs(
    key: ContainerKey,
    { run, ...how }: Parameters<Runtime['logs']>[1],
  ): AsyncIterable<LogLine> {
    const id = run ?? (await listRuns(key)).at(-1)?.Id
    if (id === undefined) return
    try {
      yield* linesOfRun(engine, id, how)
    } catch (thrown) {
      if (!isStatus(thrown, 404)) throw failureOfRefusal(thrown, 'read logs')
      if (logs) yield* logs.read(key, id, how.tail)
    }
  }

  const subscribe = (listener: (event: RuntimeEvent) => void): (() => void) => {
    listeners.add(listener)
    states.listen()
    stopWatch ??= watchEngine(engine, { owner, clock, emit: event => void handle(event) })
    return () => listeners.delete(listener)
  }

  const handle = async (event: WatchEvent): Promise<void> => {
    if (event.type === 'oom') return states.recordOom(event.id)
    // If the engine is unavailable now, the listing after it recovers stops these containers.
    if (event.type === 'sandbox-died') return pods.sandboxes.endUsers(event.id).catch(() => {})
    if (event.type !== 'died') return emit(event)
    const end = await states.endOf(event)
    if (end !== null) emit({ type: 'exited', key: event.key, ...end })
  }

  const emit = (event: RuntimeEvent): void => {
    for (const listener of [...listeners]) listener(event)
  }

  return {
    capacity: async () => (await describeEngine(engine)).capacity,
    prepare: async (run, how) => {
      how.signal.throwIfAborted()
      return images.ensure(imageSpecOf(run), { ...how, revision: await newRevision(run) })
    },
    start: run => locks.limited(idOf(run.key), () => startContainer(deps, run)),
    stop: (key, graceMs) => locks.withLock(idOf(key), () => stop(key, graceMs)),
    remove: async key => {
      await readers.settled(idOf(key))
      return locks.withLock(idOf(key), () => removeAll(key))
    },
    adjust: (key, spec) => locks.withLock(idOf(key), () => updateLimits(deps, key, spec)),
    updateFiles: (key, ...change) => locks.withLock(idOf(key), () => pods.updateFiles(key, ...change)),
    images,
    engineProxy,
    closePod: key => locks.withLock(key.pod, () => pods.close(key)),
    openPods: async () => openPodsIn(await query(ownerFilter(owner), true)),
    ...pods.offers,
    connections: async (key, ports) => podConnections(engine, await query(podFilter(key), false), ports),
    stats: async how => {
      const listed = await query(ownerFilter(owner), false)
      return how?.isBrief ? briefStats(listed) : statsOf(engine, listed)
    },
    list,
    exec: (key, command, { timeoutMs }) => exec(key, command, timeoutMs),
    open: (key, request, { signal }) => {
      const open = () => held.take(key, request, signal) ?? openNew(key, request, signal)
      return request.type === 'attach' ? readers.add(idOf(key), open) : open()
    },
    runs: async key => {
      const found = await Promise.all((await listRuns(key)).map(info => runsOf(engine, info)))
      return withEarlier(logs, key, found.flat())
    },
    logs: readLogs,
    subscribe,
    close: async () => {
      stopWatch?.()
      listeners.clear()
      engine.close()
      engineProxy.close()
    },
  }
}
