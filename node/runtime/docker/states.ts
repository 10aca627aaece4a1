/** What the engine says of containers, as states of the contract. */
import type { ContainerInfo, ContainerInspectInfo } from 'dockerode'
import type { Clock } from '../../async/clock.ts'
import { inspectContainer } from '../engine/calls.ts'
import { type Engine, failureOfRefusal, isStatus } from '../engine/client.ts'
import type { ContainerKey, ContainerState } from '../runtime.ts'
import {
  exitedState,
  isKept,
  isLive,
  keyOfLabels,
  mayBeStarved,
  portsOf,
  runningState,
  startedAtMsOf,
} from './containers.ts'
import type { KnownEngine } from './engine-info.ts'
import { type EngineNews, wasStarved } from './events.ts'
import { hasLostSandbox } from './pod/sandbox.ts'
import { probeOf } from './probe.ts'
import type { Endings } from './teardown.ts'

type StatesParts = {
  readonly engine: Engine
  readonly endings: Endings
  readonly clock: Clock
  readonly abilities: () => Promise<KnownEngine>
  /** Its container exists but is not started yet, by this very program. */
  isBeingStarted(key: ContainerKey): boolean
}

export class ContainerStates {
  readonly #parts: StatesParts
  readonly #memory: ReturnType<typeof createOomTracker>
  /** How runs ended, by container. A kept one is forgotten when it starts again. */
  readonly #ended = new Map<string, ContainerState>()
  /** When the present runs of kept containers started. A listing does not tell. */
  readonly #startedAtMs = new Map<string, number>()
  #listensSinceMs = Number.POSITIVE_INFINITY

  constructor(parts: StatesParts) {
    this.#parts = parts
    this.#memory = createOomTracker(parts.clock)
  }

  /** Events of the engine are passed on from now on. */
  listen(): void {
    this.#listensSinceMs = Math.min(this.#listensSinceMs, this.#parts.clock.wallMs())
  }

  /** The engine tells of a lack of memory. */
  starved(id: string): void {
    this.#memory.told(id)
  }

  /** Before and after each start, and at each end: what is known is of another run. */
  forget(id: string): void {
    this.#ended.delete(id)
    this.#startedAtMs.delete(id)
  }

  /** Forgets all but these. */
  keep(ids: ReadonlySet<string>): void {
    for (const known of [this.#ended, this.#startedAtMs])
      for (const id of known.keys()) if (!ids.has(id)) known.delete(id)
    this.#memory.keep(ids)
  }

  /** Null for a container of others, and for one that is being created or removed. */
  async of(info: ContainerInfo, listed: readonly ContainerInfo[]): Promise<ContainerState | null> {
    const key = keyOfLabels(info.Labels)
    if (key === null || info.State === 'removing') return null
    if (isLive(info) && hasLostSandbox(info, listed)) await this.#parts.endings.stop(info.Id, 0)
    else if (isLive(info)) return this.running(key, info, listed)
    if (info.State === 'created' && this.#parts.isBeingStarted(key)) return null
    if (info.State === 'created' && !isKept(info.Labels)) return this.#dropHalfMade(info.Id)
    return this.ended(key, info.Id)
  }

  async running(
    key: ContainerKey,
    info: ContainerInfo,
    listed: readonly ContainerInfo[],
  ): Promise<ContainerState> {
    const isProbed = Object.keys(portsOf(info.Labels)).length > 0
    const canReach = isProbed ? (await this.#parts.abilities()).canReach : () => true
    const startedAtMs = isKept(info.Labels) ? await this.#startOf(info.Id) : undefined
    return runningState(key, info, probeOf(listed, info, canReach), startedAtMs)
  }

  async #startOf(id: string): Promise<number> {
    const known = this.#startedAtMs.get(id)
    if (known !== undefined) return known
    const startedAtMs = startedAtMsOf(await inspectContainer(this.#parts.engine, id))
    this.#startedAtMs.set(id, startedAtMs)
    return startedAtMs
  }

  /**
   * Left by a program that died between making and starting it: it has never run. Without force, for
   * it may have been started since the engine looked; the engine then refuses.
   */
  async #dropHalfMade(id: string): Promise<null> {
    await this.#parts.endings.remove(id, { force: false, users: 'wait' })
    return null
  }

  /** Null: it is gone. */
  async ended(key: ContainerKey, id: string): Promise<ContainerState | null> {
    const known = this.#ended.get(id)
    if (known !== undefined) return known
    try {
      const inspected = await inspectContainer(this.#parts.engine, id)
      if (mayBeStarved(inspected)) await this.#learnWhy(inspected)
      const state = exitedState(key, inspected, this.#memory.isTold(id))
      if (!inspected.State.Running) this.#ended.set(id, state)
      return state
    } catch (thrown) {
      if (isStatus(thrown, 404)) return null
      throw failureOfRefusal(thrown, 'describe a container')
    }
  }

  /** How a run ended that the engine has told of. Null: the next one has begun, so nobody waits for it. */
  async endOf({ key, id, isKept, atMs, exitCode }: EngineNews & { readonly type: 'died' }) {
    const startedAtMs = this.#startedAtMs.get(id) ?? this.#ended.get(id)?.startedAtMs ?? 0
    if (isKept && startedAtMs > atMs) return null
    // Somebody else may have started it again.
    if (isKept) this.forget(id)
    // Only the container has the reason. Without it, the event's exit code is used.
    const state = await this.ended(key, id).catch(() => null)
    if (state === null) {
      const runtimeId = isKept && startedAtMs > 0 ? `${id}-${startedAtMs}` : id
      return { runtimeId, exitCode, outOfMemory: false }
    }
    if (isKept && state.startedAtMs > atMs) return null
    const { runtimeId, outOfMemory } = state
    return { runtimeId, exitCode: state.exitCode ?? exitCode, outOfMemory }
  }

  /** Events report a lack of memory. For a container that ended before this program listened, the past events are read. */
  async #learnWhy({ Id, State }: ContainerInspectInfo): Promise<void> {
    const endedMs = Date.parse(State.FinishedAt)
    if (!(endedMs < this.#listensSinceMs)) return this.#memory.settled(Id)
    const startedMs = Date.parse(State.StartedAt)
    const nowMs = this.#parts.clock.wallMs()
    if (await wasStarved(this.#parts.engine, Id, startedMs, nowMs)) this.#memory.told(Id)
  }
}

/** How long the word of a lack of memory may come after the word of the end. */
const LATE_MS_MAX = 500

/**
 * Which containers ran out of memory. The engine reports that apart from their end. When the end comes first, it never corrects what it says of
 * the container, and only the later event tells.
 */
type MemoryWords = {
  /** The engine says that this container wants more memory than it may have. */
  told(id: string): void
  isTold(id: string): boolean
  /** Resolves once it was told, at the latest when the word would have come. */
  settled(id: string): Promise<void>
  /** Forgets all but these. */
  keep(ids: ReadonlySet<string>): void
}

const createOomTracker = (clock: Clock): MemoryWords => {
  const starved = new Set<string>()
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
    told(id) {
      starved.add(id)
      waiting.get(id)?.end()
    },
    isTold: id => starved.has(id),
    async settled(id) {
      if (!starved.has(id)) await (waiting.get(id)?.over ?? wait(id))
    },
    keep(ids) {
      for (const id of starved) if (!ids.has(id)) starved.delete(id)
    },
  }
}
