/**
 * Derives each container's `ContainerState` from the engine's listings, inspect data and events. A kept container is
 * one that is restarted in place, so it has several runs under one ID.
 */
import type { ContainerInfo, ContainerInspectInfo } from 'dockerode'
import type { Clock } from '../../async/clock.ts'
import { inspectContainer } from '../engine/calls.ts'
import { type Engine, failureOfRefusal, isStatus } from '../engine/client.ts'
import type { ContainerKey, ContainerState } from '../runtime.ts'
import {
  exitedState,
  isLive,
  isRetained,
  keyOfLabels,
  mayBeOom,
  portsOf,
  runningState,
  startedAtMsOf,
} from './containers.ts'
import type { KnownEngine } from './engine-info.ts'
import { hadOomEvent, type WatchEvent } from './events.ts'
import { hasLostSandbox } from './pod/sandbox.ts'
import { probeOf } from './probe.ts'
import type { Teardown } from './teardown.ts'

type StatesDeps = {
  readonly engine: Engine
  readonly teardown: Teardown
  readonly clock: Clock
  readonly abilities: () => Promise<KnownEngine>
  /** Whether this daemon has created the container and is about to start it. */
  isBeingStarted(key: ContainerKey): boolean
}

export class ContainerStates {
  readonly #deps: StatesDeps
  readonly #ooms: ReturnType<typeof createOomTracker>
  /** The states of exited runs, by container ID. A kept container's entry is cleared when it restarts. */
  readonly #ended = new Map<string, ContainerState>()
  /** The start time of each kept container's current run. Listings do not include it. */
  readonly #startedAtMs = new Map<string, number>()
  #listensSinceMs = Number.POSITIVE_INFINITY

  constructor(deps: StatesDeps) {
    this.#deps = deps
    this.#ooms = createOomTracker(deps.clock)
  }

  /** Records that engine events are being watched from now on. */
  listen(): void {
    this.#listensSinceMs = Math.min(this.#listensSinceMs, this.#deps.clock.wallMs())
  }

  /** Records an OOM event from the engine. */
  recordOom(id: string): void {
    this.#ooms.add(id)
  }

  /** Clears the cache, which describes another run. Called around each start and at each exit. */
  forget(id: string): void {
    this.#ended.delete(id)
    this.#startedAtMs.delete(id)
  }

  /** Evicts the cached data of all other containers. */
  keep(ids: ReadonlySet<string>): void {
    for (const known of [this.#ended, this.#startedAtMs])
      for (const id of known.keys()) if (!ids.has(id)) known.delete(id)
    this.#ooms.keep(ids)
  }

  /** Returns null for a container that is not Tutti's, or that is being created or removed. */
  async of(info: ContainerInfo, listed: readonly ContainerInfo[]): Promise<ContainerState | null> {
    const key = keyOfLabels(info.Labels)
    if (key === null || info.State === 'removing') return null
    if (isLive(info) && hasLostSandbox(info, listed)) await this.#deps.teardown.stop(info.Id, 0)
    else if (isLive(info)) return this.running(key, info, listed)
    if (info.State === 'created' && this.#deps.isBeingStarted(key)) return null
    if (info.State === 'created' && !isRetained(info.Labels)) return this.#removeUnstarted(info.Id)
    return this.ended(key, info.Id)
  }

  async running(
    key: ContainerKey,
    info: ContainerInfo,
    listed: readonly ContainerInfo[],
  ): Promise<ContainerState> {
    const isProbed = Object.keys(portsOf(info.Labels)).length > 0
    const canReach = isProbed ? (await this.#deps.abilities()).canReach : () => true
    const startedAtMs = isRetained(info.Labels) ? await this.#startOf(info.Id) : undefined
    return runningState(key, info, probeOf(listed, info, canReach), startedAtMs)
  }

  async #startOf(id: string): Promise<number> {
    const known = this.#startedAtMs.get(id)
    if (known !== undefined) return known
    const startedAtMs = startedAtMsOf(await inspectContainer(this.#deps.engine, id))
    this.#startedAtMs.set(id, startedAtMs)
    return startedAtMs
  }

  /**
   * Removes a container that a crashed daemon created but never started. Does not force: if the container has started
   * since the listing, the engine rejects the removal.
   */
  async #removeUnstarted(id: string): Promise<null> {
    await this.#deps.teardown.remove(id, { force: false, users: 'wait' })
    return null
  }

  /** Returns the state of an exited container, or null if it was removed. */
  async ended(key: ContainerKey, id: string): Promise<ContainerState | null> {
    const known = this.#ended.get(id)
    if (known !== undefined) return known
    try {
      const inspected = await inspectContainer(this.#deps.engine, id)
      if (mayBeOom(inspected)) await this.#detectOom(inspected)
      const state = exitedState(key, inspected, this.#ooms.has(id))
      if (!inspected.State.Running) this.#ended.set(id, state)
      return state
    } catch (thrown) {
      if (isStatus(thrown, 404)) return null
      throw failureOfRefusal(thrown, 'inspect a container')
    }
  }

  /**
   * Returns the exit status for a `died` event. Returns null if the next run has already begun, which makes the event
   * stale.
   */
  async endOf({ key, id, isKept: isRetained, atMs, exitCode }: WatchEvent & { readonly type: 'died' }) {
    const startedAtMs = this.#startedAtMs.get(id) ?? this.#ended.get(id)?.startedAtMs ?? 0
    if (isRetained && startedAtMs > atMs) return null
    // Another client of the engine may have restarted the container.
    if (isRetained) this.forget(id)
    // Only the inspect data has the OOM flag. If it is unavailable, the event's exit code is used.
    const state = await this.ended(key, id).catch(() => null)
    if (state === null) {
      const runtimeId = isRetained && startedAtMs > 0 ? `${id}-${startedAtMs}` : id
      return { runtimeId, exitCode, outOfMemory: false }
    }
    if (isRetained && state.startedAtMs > atMs) return null
    const { runtimeId, outOfMemory } = state
    return { runtimeId, exitCode: state.exitCode ?? exitCode, outOfMemory }
  }

  /**
   * Waits for a late OOM event. If the container exited before this daemon began to watch, reads the past events
   * instead.
   */
  async #detectOom({ Id, State }: ContainerInspectInfo): Promise<void> {
    const endedMs = Date.parse(State.FinishedAt)
    if (!(endedMs < this.#listensSinceMs)) return this.#ooms.settled(Id)
    const startedMs = Date.parse(State.StartedAt)
    const nowMs = this.#deps.clock.wallMs()
    if (await hadOomEvent(this.#deps.engine, Id, startedMs, nowMs)) this.#ooms.add(Id)
  }
}

/** How long after the exit event an OOM event may still arrive. */
const LATE_MS_MAX = 500

/**
 * Tracks which containers ran out of memory. The engine reports an OOM separately from the exit. If the exit comes
 * first, the engine never updates `OOMKilled`, and only the later event reveals it.
 */
type OomTracker = {
  /** Records an OOM event for this container. */
  add(id: string): void
  has(id: string): boolean
  /** Resolves when an OOM event has arrived, or after LATE_MS_MAX. */
  settled(id: string): Promise<void>
  /** Evicts all other containers. */
  keep(ids: ReadonlySet<string>): void
}

const createOomTracker = (clock: Clock): OomTracker => {
  const oomIds = new Set<string>()
  const waiting = new Map<string, { readonly over: Promise<void>; readonly end: () => void }>()
  const wait = (id: string): Promise<void> => {
    const { promise, resolve } = Promise.withResolvers<void>()
    const end = () => {
      cancel()
      waiting.delete(id)
      resolve()
    }
    const cancel = clock.after(LATE_MS_MAX, end)
    waiting.set(id, { over: promise, end })
    return promise
  }
  return {
    add(id) {
      oomIds.add(id)
      waiting.get(id)?.end()
    },
    has: id => oomIds.has(id),
    async settled(id) {
      if (!oomIds.has(id)) await (waiting.get(id)?.over ?? wait(id))
    },
    keep(ids) {
      for (const id of oomIds) if (!ids.has(id)) oomIds.delete(id)
    },
  }
}
