/** A simulated machine and its containers. The containers run on an injected clock and outlive the daemon. */
import type { Clock } from '../../async/clock.ts'
import { type ErrorCode, Failure } from '../../diagnostics/errors.ts'
import type { PodSandbox } from '../pod-sandbox.ts'
import type {
  ContainerKey,
  ContainerRun,
  ContainerState,
  ImageFacts,
  LogLine,
  PodKey,
  RuntimeEvent,
} from '../runtime.ts'
import { FakeImages, imageOf } from './images.ts'

/** Observes container lifecycle events, for the simulation's invariant checkers. */
export type HostWatcher = {
  launching?(run: ContainerRun): void
  /** Called when a running container is asked to stop. */
  halting?(container: FakeContainer): void
  /** Called when a container has exited, for any reason. */
  ended?(container: FakeContainer): void
  /** Called when the machine loses power, which destroys all containers. */
  crashed?(): void
}

/** How one run of one container behaves. All times are milliseconds on the injected clock. */
export type FakeBehavior = {
  readonly prepareMs: number
  /** The warning that `prepare` returns. */
  readonly remark?: string
  /** Absent if the image has no health check and exposes no port. */
  readonly image?: ImageFacts
  readonly startMs: number
  readonly failure: {
    readonly at: 'prepare' | 'start'
    readonly code: ErrorCode
    readonly message: string
  } | null
  /** Null if the container runs until it is stopped. */
  readonly exit: {
    readonly afterMs: number
    readonly code: number
    readonly outOfMemory: boolean
  } | null
  /** How long a graceful stop takes. If this exceeds the grace period, the container is killed. */
  readonly stopMs: number
  /** The result of a health check `elapsedMs` after the start. */
  isHealthy(elapsedMs: number): boolean
  exec(
    command: readonly string[],
    elapsedMs: number,
  ): { readonly exitCode: number; readonly output: string; readonly tookMs: number }
  /** The log lines that the container prints at start. */
  readonly lines: readonly { readonly stream: 'stdout' | 'stderr'; readonly line: string }[]
}

/** Chooses a behaviour from the run and from the number of earlier starts of this container on this host. */
export type BehaviorOf = (run: ContainerRun, startCount: number) => FakeBehavior

/** Starts in 50 ms, is healthy after 100 ms, and runs until it is stopped. */
export const steadyBehavior: FakeBehavior = {
  prepareMs: 10,
  startMs: 50,
  failure: null,
  exit: null,
  stopMs: 20,
  isHealthy: elapsedMs => elapsedMs >= 100,
  exec: () => ({ exitCode: 0, output: '', tookMs: 1 }),
  lines: [{ stream: 'stdout', line: 'started' }],
}

export type FakeContainer = {
  readonly run: ContainerRun
  readonly behavior: FakeBehavior
  readonly state: ContainerState
  readonly startedAtMonotonicMs: number
  readonly lines: readonly LogLine[]
}

export type FakeSandbox = { readonly key: PodKey; readonly sandbox: PodSandbox }

export type FakeHostOptions = {
  readonly clock: Clock
  readonly behaviorOf: BehaviorOf
  readonly capacity: { readonly cpuMillis: number; readonly memoryBytes: number }
  /** The number of images that fit on the disk. If absent, images are not simulated. */
  readonly imagesMax?: number
}

/** An empty tar archive is two blocks of zeros. */
const EMPTY_TAR = new Uint8Array(1024)
const RUNS_KEPT_MAX = 5
const SIGTERM_CODE = 143
const SIGKILL_CODE = 137

/** `pod/container`, unique on one host. */
export const idOf = (key: ContainerKey): string => `${key.pod}/${key.container}`

/**
 * The machine under the fake runtime. It keeps its containers while the daemon is down. `crash` simulates a power loss:
 * all containers disappear without events, and pending calls never resolve.
 */
export class FakeHost {
  readonly clock: Clock
  readonly capacity: FakeHostOptions['capacity']
  readonly #behaviorOf: BehaviorOf
  readonly #containers = new Map<string, FakeContainer>()
  /** The logs of earlier runs, by container and run. */
  readonly #earlier = new Map<string, Map<string, readonly LogLine[]>>()
  readonly #startCounts = new Map<string, number>()
  /** The sandboxes (shared namespaces), by pod ID. */
  readonly #sandboxes = new Map<string, FakeSandbox>()
  /** The tar of each volume, by its name in the cluster. */
  readonly volumes = new Map<string, Uint8Array>()
  readonly images: FakeImages | null
  readonly watchers = new Set<HostWatcher>()
  readonly #listeners = new Set<(event: RuntimeEvent) => void>()
  #isAvailable = true
  #runCount = 0
  /** A generation counter that increases with each crash, so that timers from before the crash are ignored. */
  #generation = 0

  constructor(options: FakeHostOptions) {
    this.clock = options.clock
    this.capacity = options.capacity
    this.#behaviorOf = options.behaviorOf
    const { imagesMax } = options
    const isUsed = (name: string) => this.containers().some(({ run }) => imageOf(run.spec) === name)
    this.images = imagesMax === undefined ? null : new FakeImages(imagesMax, isUsed)
  }

  /** All containers, running or exited, ordered by their last start. */
  containers(): readonly FakeContainer[] {
    return [...this.#containers.values()]
  }

  sandboxes(): readonly FakeSandbox[] {
    return [...this.#sandboxes.values()]
  }

  find(key: ContainerKey): FakeContainer | null {
    return this.#containers.get(idOf(key)) ?? null
  }

  /** The current result of a health check. A container that is not running is unhealthy. */
  isHealthy(key: ContainerKey): boolean {
    const container = this.find(key)
    if (!this.#isAvailable || container?.state.state !== 'running') return false
    return container.behavior.isHealthy(this.clock.monotonicMs() - container.startedAtMonotonicMs)
  }

  /** A command hook gets its result from the behaviour's `exec`. An HTTP hook succeeds while the container runs. */
  async runHook(
    hook: { readonly command: readonly string[] } | { readonly port: string; readonly path: string },
    key: ContainerKey,
  ): Promise<{ readonly ok: boolean; readonly text: string }> {
    const container = this.find(key)
    if (!this.#isAvailable || container?.state.state !== 'running')
      return { ok: false, text: 'it does not run' }
    if (!('command' in hook)) return { ok: true, text: 'answered' }
    const elapsedMs = this.clock.monotonicMs() - container.startedAtMonotonicMs
    const { exitCode, tookMs } = container.behavior.exec(hook.command, elapsedMs)
    await this.wait(tookMs)
    return { ok: exitCode === 0, text: `${hook.command.join(' ')}: exit code ${exitCode}` }
  }

  subscribe(listener: (event: RuntimeEvent) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Simulates an engine outage or recovery. Containers keep running during an outage. */
  setAvailable(isAvailable: boolean): void {
    if (this.#isAvailable === isAvailable) return
    this.#isAvailable = isAvailable
    this.#emit(isAvailable ? { type: 'available' } : { type: 'unavailable', reason: 'the engine is off' })
  }

  /** Kills a running container, as a crash or the OOM killer would. */
  kill(key: ContainerKey, exitCode: number, outOfMemory = false): void {
    this.#end(key, this.find(key)?.state.runtimeId ?? '', exitCode, outOfMemory)
  }

  /** Simulates a power loss. */
  crash(): void {
    this.#generation++
    for (const watcher of this.watchers) watcher.crashed?.()
    this.#containers.clear()
    this.#earlier.clear()
    this.#sandboxes.clear()
    this.#listeners.clear()
    this.#isAvailable = true
  }

  assertAvailable(): void {
    if (this.#isAvailable) return
    throw new Failure('E_RUNTIME_UNAVAILABLE', {
      message: 'The container engine does not respond.',
      why: 'it is switched off',
    })
  }

  /** The behaviour that the next start of this container would have. */
  nextBehavior(run: ContainerRun): FakeBehavior {
    return this.#behaviorOf(run, this.#startCounts.get(idOf(run.key)) ?? 0)
  }

  /** Resolves after `delayMs`. Never resolves if the machine crashes first. */
  wait(delayMs: number): Promise<void> {
    const generation = this.#generation
    return new Promise(resolve => {
      this.clock.after(delayMs, () => {
        if (this.#generation === generation) resolve()
      })
    })
  }

  launch(run: ContainerRun, behavior: FakeBehavior): ContainerState {
    for (const watcher of this.watchers) watcher.launching?.(run)
    for (const { source } of run.mounts ?? [])
      if (source.type === 'volume' && !this.volumes.has(source.name)) this.volumes.set(source.name, EMPTY_TAR)
    const id = idOf(run.key)
    this.#startCounts.set(id, (this.#startCounts.get(id) ?? 0) + 1)
    const runtimeId = `fake-${++this.#runCount}`
    const startedAtMs = this.clock.wallMs()
    const ports = Object.fromEntries(run.ports.map(port => [port.name, port.host]))
    const { sandbox } = run.pod
    if (sandbox !== undefined && !this.#sandboxes.has(run.key.pod)) {
      const { container: _, ...key } = run.key
      this.#sandboxes.set(run.key.pod, { key, sandbox })
    }
    const isOwner = sandbox === undefined && run.key.container === run.pod.firstContainer
    const state: ContainerState = {
      key: run.key,
      runtimeId,
      state: 'running',
      exitCode: null,
      outOfMemory: false,
      startedAtMs,
      ...(isOwner ? { ownsNetwork: true } : {}),
      ...(run.pod.keepsContainers ? { isKept: true } : {}),
      ...(behavior.image === undefined ? {} : { image: behavior.image }),
      probe: { address: run.address, ports },
    }
    const previous = this.#containers.get(id)
    if (previous !== undefined) this.#keep(id, previous)
    const lines = behavior.lines.map(line => ({ atMs: startedAtMs, ...line }))
    this.#containers.delete(id)
    this.#containers.set(id, {
      run,
      behavior,
      state,
      startedAtMonotonicMs: this.clock.monotonicMs(),
      lines,
    })
    if (behavior.exit !== null) this.#scheduleExit(run.key, runtimeId, behavior.exit)
    return state
  }

  async halt(key: ContainerKey, graceMs: number): Promise<void> {
    const container = this.find(key)
    if (container?.state.state !== 'running') return
    for (const watcher of this.watchers) watcher.halting?.(container)
    const isGraceful = container.behavior.stopMs <= graceMs
    await this.wait(isGraceful ? container.behavior.stopMs : graceMs)
    this.#end(key, container.state.runtimeId, isGraceful ? SIGTERM_CODE : SIGKILL_CODE, false)
  }

  forget(key: ContainerKey): void {
    this.#containers.delete(idOf(key))
    this.#earlier.delete(idOf(key))
  }

  closeSandbox(pod: string): void {
    this.#sandboxes.delete(pod)
  }

  /** The container's logs by run, oldest first. */
  outputs(key: ContainerKey): ReadonlyMap<string, readonly LogLine[]> {
    const current = this.find(key)
    const earlier = this.#earlier.get(idOf(key)) ?? []
    return new Map([
      ...earlier,
      ...(current === null ? [] : [[current.state.runtimeId, current.lines] as const]),
    ])
  }

  #keep(id: string, { state, lines }: FakeContainer): void {
    const runs = new Map([...(this.#earlier.get(id) ?? []), [state.runtimeId, lines] as const])
    this.#earlier.set(id, new Map([...runs].slice(-RUNS_KEPT_MAX)))
  }

  #scheduleExit(key: ContainerKey, runtimeId: string, exit: NonNullable<FakeBehavior['exit']>): void {
    const generation = this.#generation
    this.clock.after(exit.afterMs, () => {
      if (this.#generation === generation) this.#end(key, runtimeId, exit.code, exit.outOfMemory)
    })
  }

  #end(key: ContainerKey, runtimeId: string, exitCode: number, outOfMemory: boolean): void {
    const container = this.find(key)
    if (container?.state.runtimeId !== runtimeId || container.state.state !== 'running') return
    for (const watcher of this.watchers) watcher.ended?.(container)
    this.#containers.set(idOf(key), {
      ...container,
      state: { ...container.state, state: 'exited', exitCode, outOfMemory },
    })
    this.#emit({ type: 'exited', key: container.run.key, runtimeId, exitCode, outOfMemory })
  }

  #emit(event: RuntimeEvent): void {
    // An unavailable engine sends no events. Its `available` event later makes subscribers list the containers again.
    if (!this.#isAvailable && event.type === 'exited') return
    for (const listener of [...this.#listeners]) listener(event)
  }
}
