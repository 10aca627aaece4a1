/**
 * The docker runtime: containers on any engine that speaks Docker's API over a unix socket. It creates a container for each run,
 * never lets the engine restart one, and finds its own again by labels, so several nodes may share an engine.
 *
 * This file composes the parts, and serializes the calls for each container with a lock. `start.ts` starts a run, `events.ts` watches the
 * engine, `states.ts` derives container states, and `pod/` provides what the containers of a pod share.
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
import { type KeptLogs, withEarlier } from '../logs/retained-logs.ts'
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
import { shareQueries } from '../single-flight.ts'
import { createCommandCheck } from './command-check.ts'
import { idOf, isLive, isOf, isPrinted, keyFilter, ownerFilter, podFilter, portsOf } from './containers.ts'
import { describeEngine, rememberAbilities } from './engine-info.ts'
import { type EngineNews, watchEngine } from './events.ts'
import { createImages, wantedImage } from './images/store.ts'
import { createLauncher } from './launch.ts'
import { execIn } from './output.ts'
import { podConnections } from './pod/connections.ts'
import { createPods } from './pod/pods.ts'
import { openPodsIn } from './pod/sandbox.ts'
import { createEngineProxy } from './proxy/engine-proxy.ts'
import { forgetFormerEnd, linesOfRun, runsOf } from './runs.ts'
import { createEarlyOutput } from './sessions/early-output.ts'
import { createHeldSessions } from './sessions/held-sessions.ts'
import { openSession } from './sessions/session.ts'
import { fetchState, type StartDeps, startContainer, updateLimits } from './start.ts'
import { ContainerStates } from './states.ts'
import { statsOf } from './stats.ts'
import { createEndings } from './teardown.ts'

export type DockerRuntimeOptions = {
  readonly owner: { readonly cluster: string; readonly node: string }
  /** Path of the engine's unix socket, or where else it listens. */
  readonly socket: string | EngineAddress
  readonly clock: Clock
  /** That of the API, for containers that mount it. Absent: where people look for it. */
  readonly socketPath?: string
  /** Where the output of a container goes before the next run takes its place; absent: it is not kept. */
  readonly kept?: KeptLogs
  /** What the node remembers of its images; absent: nothing from earlier runs. */
  readonly images?: ImageRecords
  /** Gives pods addresses of their own; absent: the engine publishes their ports. */
  readonly network?: PodNetwork
}

/** An engine gets slower, not faster, when more containers are started at the same time. */
const STARTS_MAX = 8

export const createDockerRuntime = async (options: DockerRuntimeOptions): Promise<Runtime> => {
  const { owner, clock, socket, socketPath = MOUNTED_SOCKET, kept: logs = null, network = null } = options
  const address = typeof socket === 'string' ? engineAddressOf(socket) : socket
  const engine = await connectEngine(address)
  const engineProxy = createEngineProxy(address)
  const listeners = new Set<(event: RuntimeEvent) => void>()
  const turns = createKeyedLock({ concurrencyMax: STARTS_MAX })
  const starting = new Set<string>()
  const images = createImages(engine, {
    records: options.images ?? openImageRecords(null),
    wallMs: clock.wallMs,
  })
  const commands = createCommandCheck(engine)
  const early = createEarlyOutput(engine, clock)
  const held = createHeldSessions(engine, clock)
  const readers = createReaders(clock)
  const endings = createEndings(engine, clock)
  const abilities = rememberAbilities(engine)
  const launcher = createLauncher(engine, endings)
  const base = { engine, endings, launcher, abilities }
  const pods = createPods({ ...base, owner, isLocal: isLocalEngine(address), socketPath, network })
  const states = new ContainerStates({ ...base, clock, isBeingStarted: key => starting.has(idOf(key)) })
  const query: StartDeps['query'] = async (label, isAll) =>
    (await listContainers(engine, { label }, isAll)).map(pods.places.of)
  const deps: StartDeps = { ...base, query, logs, images, commands, pods, states, early, held, starting }
  /** Single-flight, for pods that start together. */
  const listAll = shareQueries(() => query(ownerFilter(owner), true))
  let endWatch: (() => void) | null = null

  const list = async (): Promise<readonly ContainerState[]> => {
    const listed = await query(ownerFilter(owner), true)
    pods.sandboxes.resume(listed)
    const all = await Promise.all(listed.map(info => states.of(info, listed)))
    states.keep(new Set(listed.map(info => info.Id)))
    const found = all.filter(state => state !== null)
    await logs?.forgetStrays(found.map(({ key }) => key))
    return found
  }

  /** Null when this very container has run before: after a crash it gets the same image again. */
  const begins = async ({ revision, key }: ContainerRun): Promise<string | null> => {
    if (revision === undefined) return null
    return (await listAll('')).some(info => isOf(info, key)) ? null : revision
  }

  const stop = async (key: ContainerKey, graceMs: number): Promise<RunEnd | null> => {
    const present = (await query(keyFilter(key), true)).filter(isPrinted)
    for (const { Id } of present.filter(isLive)) await endings.stop(Id, graceMs)
    return present[0] === undefined ? null : states.ended(key, present[0].Id)
  }

  const removeAll = async (key: ContainerKey): Promise<void> => {
    for (const { Id } of await query(keyFilter(key), true)) {
      await endings.remove(Id, { force: true, users: 'wait' })
      forgetFormerEnd(engine, Id)
    }
    await logs?.forget(key)
  }

  const exec = async (key: ContainerKey, command: readonly string[], timeoutMs: number) => {
    const [target] = await query(keyFilter(key), false)
    if (target === undefined) throw notRunning(key)
    try {
      const wanted = await pods.share(key, target.Id, { command, env: {} })
      return await execIn(engine, target.Id, wanted.command, { timeoutMs, clock })
    } catch (thrown) {
      if (failureOf(thrown).code !== 'E_RUNTIME_UNAVAILABLE') throw thrown
      // An engine that answers this is there: then it is the container that hangs.
      await query(keyFilter(key), false)
      throw new Failure('E_TIMEOUT', 'The command got no answer.', { cause: thrown })
    }
  }

  /** Output and files are there after the end, too. */
  const openNew = async (
    key: ContainerKey,
    request: SessionRequest,
    signal: AbortSignal,
  ): Promise<Session> => {
    const mayHaveEnded = worksAfterEnd(request)
    const target = (await query(keyFilter(key), mayHaveEnded)).find(isPrinted)
    if (target === undefined) throw notRunning(key)
    const places = async () => ({
      probe: (await fetchState(deps, key, target.Id)).probe,
      own: portsOf(target.Labels),
    })
    const isCommand = request.type === 'exec'
    const asked = isCommand ? pods.share(key, target.Id, request) : Promise.resolve(request)
    return asked
      .then(wanted => openSession(engine, target.Id, wanted, { key, places, images, early, clock, signal }))
      .catch(thrown => {
        throw failureOfRefusal(thrown, `open a session with ${key.podName}`)
      })
  }

  /** The containers of this key that have run, oldest first. */
  const printed = async (key: ContainerKey): Promise<ContainerInfo[]> =>
    (await query(keyFilter(key), true)).filter(isPrinted).reverse()

  async function* readLogs(
    key: ContainerKey,
    { run, ...how }: Parameters<Runtime['logs']>[1],
  ): AsyncIterable<LogLine> {
    const id = run ?? (await printed(key)).at(-1)?.Id
    if (id === undefined) return
    try {
      yield* linesOfRun(engine, id, how)
    } catch (thrown) {
      if (!isStatus(thrown, 404)) throw failureOfRefusal(thrown, 'show output')
      if (logs) yield* logs.read(key, id, how.tail)
    }
  }

  const subscribe = (listener: (event: RuntimeEvent) => void): (() => void) => {
    listeners.add(listener)
    states.listen()
    endWatch ??= watchEngine(engine, { owner, clock, tell: news => void pass(news) })
    return () => listeners.delete(listener)
  }

  const pass = async (news: EngineNews): Promise<void> => {
    if (news.type === 'starved') return states.starved(news.id)
    // When the engine does not answer now, the listing at its return finds them.
    if (news.type === 'sandbox-died') return pods.sandboxes.endUsers(news.id).catch(() => {})
    if (news.type !== 'died') return emit(news)
    const end = await states.endOf(news)
    if (end !== null) emit({ type: 'exited', key: news.key, ...end })
  }

  const emit = (event: RuntimeEvent): void => {
    for (const listener of [...listeners]) listener(event)
  }

  return {
    capacity: async () => (await describeEngine(engine)).capacity,
    prepare: async (run, how) => {
      how.signal.throwIfAborted()
      return images.ensure(wantedImage(run), { ...how, revision: await begins(run) })
    },
    start: run => turns.limited(idOf(run.key), () => startContainer(deps, run)),
    stop: (key, graceMs) => turns.withLock(idOf(key), () => stop(key, graceMs)),
    remove: async key => {
      await readers.settled(idOf(key))
      return turns.withLock(idOf(key), () => removeAll(key))
    },
    adjust: (key, spec) => turns.withLock(idOf(key), () => updateLimits(deps, key, spec)),
    updateFiles: (key, ...change) => turns.withLock(idOf(key), () => pods.updateFiles(key, ...change)),
    images,
    engineProxy,
    closePod: key => turns.withLock(key.pod, () => pods.close(key)),
    openPods: async () => openPodsIn(await query(ownerFilter(owner), true)),
    ...pods.offers,
    connections: async (key, ports) => podConnections(engine, await query(podFilter(key), false), ports),
    stats: async () => statsOf(engine, await query(ownerFilter(owner), false)),
    list,
    exec: (key, command, { timeoutMs }) => exec(key, command, timeoutMs),
    open: (key, request, { signal }) => {
      const open = () => held.take(key, request, signal) ?? openNew(key, request, signal)
      return request.type === 'attach' ? readers.add(idOf(key), open) : open()
    },
    runs: async key => {
      const present = await Promise.all((await printed(key)).map(info => runsOf(engine, info)))
      return withEarlier(logs, key, present.flat())
    },
    logs: readLogs,
    subscribe,
    close: async () => {
      endWatch?.()
      listeners.clear()
      engine.close()
      engineProxy.close()
    },
  }
}
