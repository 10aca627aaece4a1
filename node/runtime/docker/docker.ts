/**
 * The docker runtime: containers on any engine that speaks Docker's API over a unix socket. It creates a container for each run,
 * never lets the engine restart one, and finds its own again by labels, so several nodes may share an engine.
 */
import type { ContainerInfo } from 'dockerode'
import type { ContainerSpec } from '../../../scheduler/index.ts'
import type { Clock } from '../../async/clock.ts'
import { Failure, failureOf } from '../../diagnostics/errors.ts'
import { MOUNTED_SOCKET } from '../../files/paths.ts'
import { type EngineAddress, engineAddressOf, isLocalEngine } from '../engine/address.ts'
import { listContainers } from '../engine/calls.ts'
import { connectEngine, type Engine, failureOfRefusal, isStatus } from '../engine/client.ts'
import { type ImageRecords, openImageRecords } from '../images/records.ts'
import { createKeyedLock } from '../keyed-lock.ts'
import { type KeptLogs, withEarlier } from '../logs/retained-logs.ts'
import { withPodAddress } from '../pod-address.ts'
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
import { createReaders, type Readers } from '../sessions/readers.ts'
import { shareQueries } from '../single-flight.ts'
import { type CommandCheck, createCommandCheck } from './command-check.ts'
import {
  isLive,
  isOf,
  isPrinted,
  keyFilter,
  LABEL,
  nameOf,
  ownerFilter,
  ownsNetwork,
  podFilter,
  portsOf,
} from './containers.ts'
import { createOptions, type Host, limitsOf } from './create-options.ts'
import { describeEngine, type KnownEngine, rememberAbilities } from './engine-info.ts'
import { type EngineNews, watchEngine } from './events.ts'
import { fetchImageFacts, withExposedPort, withImageFacts } from './image-config.ts'
import { createImages, type Images, wantedImage } from './images/store.ts'
import { createLauncher, type Launcher, withInitIfThere } from './launch.ts'
import { allFrom, execIn } from './output.ts'
import { podConnections } from './pod/connections.ts'
import { addressIn } from './pod/engine-address.ts'
import { createPods, type Pods } from './pod/pods.ts'
import { hasProgramFor } from './pod/program-image.ts'
import { assertNoSandboxNeeded, canGoOn, hasLostSandbox, openPodsIn, type Sandbox } from './pod/sandbox.ts'
import { createEngineProxy } from './proxy/engine-proxy.ts'
import { forgetFormerEnd, linesOfRun, rememberFormerEnd, runsOf } from './runs.ts'
import { createEarlyOutput, type EarlyOutput } from './sessions/early-output.ts'
import { createHeldSessions, type HeldSessions } from './sessions/held-sessions.ts'
import { openSession } from './sessions/session.ts'
import { ContainerStates } from './states.ts'
import { statsOf } from './stats.ts'
import { createEndings, type Endings } from './teardown.ts'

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
  const engine = await connectEngine(options.socket)
  return new DockerRuntime(engine, options).face()
}

class DockerRuntime {
  readonly #engine: Engine
  readonly #options: DockerRuntimeOptions
  readonly #listeners = new Set<(event: RuntimeEvent) => void>()
  readonly #turns = createKeyedLock({ concurrencyMax: STARTS_MAX })
  /** Keys whose container exists but is not started yet, by this very program. */
  readonly #beingStarted = new Set<string>()
  readonly #images: Images
  readonly #commands: CommandCheck
  readonly #endings: Endings
  readonly #launcher: Launcher
  readonly #pods: Pods
  readonly #abilities: () => Promise<KnownEngine>
  readonly #early: EarlyOutput
  readonly #held: HeldSessions
  readonly #readers: Readers
  readonly #states: ContainerStates
  readonly #engineProxy: ReturnType<typeof createEngineProxy>
  /** For pods that start together. */
  readonly #listAll = shareQueries(() => this.#query(ownerFilter(this.#options.owner), true))
  #endWatch: (() => void) | null = null

  constructor(engine: Engine, options: DockerRuntimeOptions) {
    this.#engine = engine
    this.#options = options
    this.#images = createImages(engine, {
      records: options.images ?? openImageRecords(null),
      wallMs: options.clock.wallMs,
    })
    this.#commands = createCommandCheck(engine)
    this.#early = createEarlyOutput(engine, options.clock)
    this.#held = createHeldSessions(engine, options.clock)
    this.#readers = createReaders(options.clock)
    this.#endings = createEndings(engine, options.clock)
    this.#abilities = rememberAbilities(engine)
    this.#launcher = createLauncher(engine, this.#endings)
    const address = typeof options.socket === 'string' ? engineAddressOf(options.socket) : options.socket
    this.#engineProxy = createEngineProxy(address)
    this.#pods = createPods({
      engine,
      owner: options.owner,
      isLocal: isLocalEngine(address),
      socketPath: options.socketPath ?? MOUNTED_SOCKET,
      endings: this.#endings,
      launcher: this.#launcher,
      abilities: this.#abilities,
      network: options.network ?? null,
    })
    this.#states = new ContainerStates({
      engine,
      endings: this.#endings,
      clock: options.clock,
      abilities: this.#abilities,
      isBeingStarted: key => this.#beingStarted.has(idOf(key)),
    })
  }

  face(): Runtime {
    return {
      capacity: async () => (await describeEngine(this.#engine)).capacity,
      prepare: async (run, options) => {
        options.signal.throwIfAborted()
        return this.#images.ensure(wantedImage(run), { ...options, revision: await this.#begins(run) })
      },
      start: run => this.#turns.limited(idOf(run.key), () => this.#start(run)),
      stop: (key, graceMs) => this.#turns.withLock(idOf(key), () => this.#stop(key, graceMs)),
      remove: async key => {
        await this.#readers.settled(idOf(key))
        return this.#turns.withLock(idOf(key), () => this.#removeAll(key))
      },
      adjust: (key, spec) => this.#turns.withLock(idOf(key), () => this.#adjust(key, spec)),
      updateFiles: (key, ...change) =>
        this.#turns.withLock(idOf(key), () => this.#pods.updateFiles(key, ...change)),
      images: this.#images,
      engineProxy: this.#engineProxy,
      closePod: key => this.#turns.withLock(key.pod, () => this.#pods.close(key)),
      openPods: async () => openPodsIn(await this.#query(ownerFilter(this.#options.owner), true)),
      ...this.#pods.offers,
      connections: async (key, ports) =>
        podConnections(this.#engine, await this.#query(podFilter(key), false), ports),
      stats: async () => statsOf(this.#engine, await this.#query(ownerFilter(this.#options.owner), false)),
      list: () => this.#list(),
      exec: (key, command, { timeoutMs }) => this.#exec(key, command, timeoutMs),
      open: (key, request, { signal }) => {
        const open = () => this.#held.take(key, request, signal) ?? this.#open(key, request, signal)
        return request.type === 'attach' ? this.#readers.add(idOf(key), open) : open()
      },
      runs: async key => {
        const present = await Promise.all((await this.#printed(key)).map(info => runsOf(this.#engine, info)))
        return withEarlier(this.#options.kept ?? null, key, present.flat())
      },
      logs: (key, how) => this.#logs(key, how),
      subscribe: listener => this.#subscribe(listener),
      close: async () => {
        this.#endWatch?.()
        this.#listeners.clear()
        this.#engine.close()
        this.#engineProxy.close()
      },
    }
  }

  async #query(label: string[], isAll: boolean): Promise<ContainerInfo[]> {
    return (await listContainers(this.#engine, { label }, isAll)).map(this.#pods.places.of)
  }

  async #list(): Promise<readonly ContainerState[]> {
    const listed = await this.#query(ownerFilter(this.#options.owner), true)
    this.#pods.sandboxes.resume(listed)
    const states = await Promise.all(listed.map(info => this.#states.of(info, listed)))
    this.#states.keep(new Set(listed.map(info => info.Id)))
    const found = states.filter(state => state !== null)
    await this.#options.kept?.forgetStrays(found.map(({ key }) => key))
    return found
  }

  /** Null when this very container has run before: after a crash it gets the same image again. */
  async #begins({ revision, key }: ContainerRun): Promise<string | null> {
    if (revision === undefined) return null
    return (await this.#listAll('')).some(info => isOf(info, key)) ? null : revision
  }

  async #start(asked: ContainerRun): Promise<ContainerState> {
    let run = asked
    const listed = await this.#query(podFilter(run.key), true)
    const former = listed.filter(({ Labels }) => Labels[LABEL.container] === run.key.container)
    const running = former.find(info => isLive(info) && !hasLostSandbox(info, listed))
    if (running !== undefined) return this.#runningOf(run.key, running.Id)
    const kept = run.pod.keepsContainers ? former.find(info => canGoOn(info, listed)) : undefined
    for (const info of former) {
      if (info === kept) continue
      if (isPrinted(info)) await this.#options.kept?.keep(run.key, info.Id, allFrom(this.#engine, info.Id))
      await this.#endings.remove(info.Id, { force: true, users: 'end' })
    }
    // A client may have changed them since it was made.
    if (kept !== undefined) await this.#adjust(run.key, run.spec)
    const Image = await this.#images.referenceOf(wantedImage(run))
    this.#beingStarted.add(idOf(run.key))
    try {
      const abilities = await this.#abilities()
      const facts = await fetchImageFacts(this.#engine, Image, run, abilities)
      run = withExposedPort(run, facts)
      const host = await this.#hostOf(run, listed, abilities)
      run = await withPodAddress(run, () => addressIn(this.#engine, host, run.address))
      const id = await withInitIfThere(abilities, async () => {
        const options = withImageFacts(createOptions(run, abilities, host), run, facts)
        const wanted = await this.#pods.complete(run, { ...options, Image })
        const made = kept?.Id ?? (await this.#launcher.create(nameOf(run), wanted))
        const isKept = run.pod.keepsContainers === true
        // One after the other: the engine mounts all files of the pod to look for a command.
        if (isKept) await rememberFormerEnd(this.#engine, made, kept === undefined)
        const checked = isKept ? Promise.resolve() : this.#commands.assertRunnable(made)
        const isInteractive = isKept && (run.spec.tty === true || run.spec.stdin !== undefined)
        const ready = Promise.all([
          host?.started,
          checked.then(() => this.#pods.handOver(run, made)),
          isInteractive ? this.#early.hold(made) : undefined,
          run.awaitsClient ? this.#held.hold(run, made) : undefined,
        ])
        await this.#launcher.start(made, run.key.podName, { ready, isKept })
        this.#states.forget(made)
        return made
      })
      return await this.#runningOf(run.key, id)
    } finally {
      this.#beingStarted.delete(idOf(run.key))
    }
  }

  /** Null for a container that gets a network of its own. */
  async #hostOf(
    run: ContainerRun,
    listed: readonly ContainerInfo[],
    { architecture }: KnownEngine,
  ): Promise<(Host & Partial<Sandbox>) | null> {
    const { key, pod } = run
    const isFirst = key.container === pod.firstContainer
    const first = isFirst
      ? undefined
      : listed.find(info => isLive(info) && ownsNetwork(info, pod.firstContainer))
    if (first !== undefined) return { id: first.Id }
    if (pod.sandbox !== undefined && hasProgramFor(architecture))
      return { ...(await this.#pods.sandboxes.ensure(run, pod.sandbox, listed)), sandbox: pod.sandbox }
    if (pod.sandbox !== undefined) assertNoSandboxNeeded(pod.sandbox, architecture)
    if (isFirst) return null
    throw new Failure('E_NOT_FOUND', {
      message: `The container ${key.container} of ${key.podName} has no network to join.`,
      why: `the pod's first container, ${pod.firstContainer}, does not run`,
    })
  }

  /** The state right after the start. The run may have ended already. */
  async #runningOf(key: ContainerKey, id: string): Promise<ContainerState> {
    const listed = await this.#query(podFilter(key), true)
    const info = listed.find(other => other.Id === id)
    if (info !== undefined && isLive(info)) return this.#states.running(key, info, listed)
    const ended = await this.#states.ended(key, id)
    if (ended !== null) return ended
    throw new Failure('E_NOT_FOUND', `The container of ${key.podName} was removed while it started.`)
  }

  async #stop(key: ContainerKey, graceMs: number): Promise<RunEnd | null> {
    const present = (await this.#query(keyFilter(key), true)).filter(isPrinted)
    for (const { Id } of present.filter(isLive)) await this.#endings.stop(Id, graceMs)
    return present[0] === undefined ? null : this.#states.ended(key, present[0].Id)
  }

  async #adjust(key: ContainerKey, spec: ContainerSpec): Promise<void> {
    const limits = { ...limitsOf(spec, await this.#abilities()), ...spec.dockerOptions }
    for (const { Id } of await this.#query(keyFilter(key), true))
      await this.#engine
        .call('change the limits of a container', abortSignal =>
          this.#engine.docker.getContainer(Id).update({ ...limits, abortSignal }),
        )
        .catch(thrown => {
          throw failureOfRefusal(thrown, `change the limits of ${key.podName}`)
        })
  }

  async #removeAll(key: ContainerKey): Promise<void> {
    for (const { Id } of await this.#query(keyFilter(key), true)) {
      await this.#endings.remove(Id, { force: true, users: 'wait' })
      forgetFormerEnd(this.#engine, Id)
    }
    await this.#options.kept?.forget(key)
  }

  async #exec(key: ContainerKey, command: readonly string[], timeoutMs: number) {
    const [target] = await this.#query(keyFilter(key), false)
    if (target === undefined) throw notRunning(key)
    try {
      const wanted = await this.#pods.share(key, target.Id, { command, env: {} })
      return await execIn(this.#engine, target.Id, wanted.command, { timeoutMs, clock: this.#options.clock })
    } catch (thrown) {
      if (failureOf(thrown).code !== 'E_RUNTIME_UNAVAILABLE') throw thrown
      // An engine that answers this is there: then it is the container that hangs.
      await this.#query(keyFilter(key), false)
      throw new Failure('E_TIMEOUT', 'The command got no answer.', { cause: thrown })
    }
  }

  /** Output and files are there after the end, too. */
  async #open(key: ContainerKey, request: SessionRequest, signal: AbortSignal): Promise<Session> {
    const mayHaveEnded = worksAfterEnd(request)
    const target = (await this.#query(keyFilter(key), mayHaveEnded)).find(isPrinted)
    if (target === undefined) throw notRunning(key)
    const places = async () => ({
      probe: (await this.#runningOf(key, target.Id)).probe,
      own: portsOf(target.Labels),
    })
    const options = {
      key,
      places,
      images: this.#images,
      early: this.#early,
      clock: this.#options.clock,
      signal,
    }
    const isCommand = request.type === 'exec'
    const asked = isCommand ? this.#pods.share(key, target.Id, request) : Promise.resolve(request)
    return asked
      .then(wanted => openSession(this.#engine, target.Id, wanted, options))
      .catch(thrown => {
        throw failureOfRefusal(thrown, `open a session with ${key.podName}`)
      })
  }

  /** The containers of this key that have run, oldest first. */
  async #printed(key: ContainerKey): Promise<ContainerInfo[]> {
    return (await this.#query(keyFilter(key), true)).filter(isPrinted).reverse()
  }

  async *#logs(key: ContainerKey, { run, ...how }: Parameters<Runtime['logs']>[1]): AsyncIterable<LogLine> {
    const id = run ?? (await this.#printed(key)).at(-1)?.Id
    if (id === undefined) return
    try {
      yield* linesOfRun(this.#engine, id, how)
    } catch (thrown) {
      if (!isStatus(thrown, 404)) throw failureOfRefusal(thrown, 'show output')
      if (this.#options.kept) yield* this.#options.kept.read(key, id, how.tail)
    }
  }

  #subscribe(listener: (event: RuntimeEvent) => void): () => void {
    this.#listeners.add(listener)
    this.#states.listen()
    this.#endWatch ??= watchEngine(this.#engine, {
      owner: this.#options.owner,
      clock: this.#options.clock,
      tell: news => void this.#pass(news),
    })
    return () => this.#listeners.delete(listener)
  }

  async #pass(news: EngineNews): Promise<void> {
    if (news.type === 'starved') return this.#states.starved(news.id)
    // When the engine does not answer now, the listing at its return finds them.
    if (news.type === 'sandbox-died') return this.#pods.sandboxes.endUsers(news.id).catch(() => {})
    if (news.type !== 'died') return this.#emit(news)
    const end = await this.#states.endOf(news)
    if (end !== null) this.#emit({ type: 'exited', key: news.key, ...end })
  }

  #emit(event: RuntimeEvent): void {
    for (const listener of [...this.#listeners]) listener(event)
  }
}

const idOf = (key: ContainerKey): string => `${key.pod}/${key.container}`
