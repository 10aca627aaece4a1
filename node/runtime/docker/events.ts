/**
 * Watches the engine for container exits and for its own availability. Uses one event stream, which reconnects with
 * backoff.
 */

import type { Readable } from 'node:stream'
import type Dockerode from 'dockerode'
import { backoffMs } from '../../../scheduler/index.ts'
import type { Clock } from '../../async/clock.ts'
import { pause } from '../../async/stream.ts'
import { failureOf } from '../../diagnostics/errors.ts'
import { jsonLines } from '../engine/calls.ts'
import { type Engine, unavailable } from '../engine/client.ts'
import type { ContainerKey } from '../runtime.ts'
import { isRetained, keyOfLabels, LABEL, ownerFilter } from './containers.ts'

/**
 * An `oom` event means that the container exceeded its memory limit. It may arrive before or after the `died` event.
 */
export type WatchEvent =
  | {
      readonly type: 'died'
      readonly key: ContainerKey
      readonly id: string
      readonly isKept: boolean
      /** By the engine's clock. */
      readonly atMs: number
      readonly exitCode: number | null
    }
  | { readonly type: 'oom'; readonly id: string }
  | { readonly type: 'paused'; readonly key: ContainerKey; readonly isPaused: boolean }
  /** The pod's sandbox (pause container) has exited, so the pod has lost its network. */
  | { readonly type: 'sandbox-died'; readonly id: string }
  /** The engine is reachable. Earlier events may have been missed. */
  | { readonly type: 'available' }
  | { readonly type: 'unavailable'; readonly reason: string }

const CONNECT_DEADLINE_MS = 5_000
/** The timeout for reading past events. That stream normally closes at the end of the current second. */
const PAST_DEADLINE_MS = 3_000
const RETRY_MS = 100
const RETRY_MS_MAX = 3_000

type EngineEvent = {
  readonly timeNano?: number
  readonly Action?: string
  readonly Actor?: { readonly ID?: string; readonly Attributes?: Readonly<Record<string, string>> }
}

/**
 * Emits `available` on each (re)connection and `unavailable` once per outage. Returns a function that stops the watch.
 */
export const watchEngine = (
  engine: Engine,
  options: {
    readonly owner: { readonly cluster: string; readonly node: string }
    readonly clock: Clock
    readonly emit: (parsed: WatchEvent) => void
  },
): (() => void) => {
  const { owner, clock, emit } = options
  const end = new AbortController()
  let isDown = false
  /**
   * Each connection replays the events since this time, because the engine responds before it subscribes, and because
   * connections break.
   */
  let sinceMs = clock.wallMs()
  const exits = createDedupe()

  const open = (): Promise<Readable> =>
    engine.stream({ what: 'stream events', withinMs: CONNECT_DEADLINE_MS }, abortSignal => {
      // Podman emits `die`, but its filter for that event is `died`.
      const filters = {
        type: ['container'],
        event: ['die', 'died', 'oom', 'pause', 'unpause'],
        label: ownerFilter(owner),
      }
      // dockerode accepts an abort signal here and below, although its types omit it.
      const since = Math.min(sinceMs, clock.wallMs()) / 1_000
      const query = { since, filters, abortSignal } as Dockerode.GetEventsOptions
      return engine.docker.getEvents(query)
    })

  const watchOnce = async (): Promise<void> => {
    const stream = await open()
    const close = () => stream.destroy()
    end.signal.addEventListener('abort', close, { once: true })
    try {
      isDown = false
      emit({ type: 'available' })
      for await (const event of jsonLines<EngineEvent>(stream)) {
        sinceMs = Math.max(sinceMs, Math.floor((event.timeNano ?? 0) / 1_000_000))
        const parsed = parseEvent(event)
        if (parsed === null || end.signal.aborted) continue
        if (
          parsed.type !== 'died' ||
          exits.isFirst(parsed.isKept ? `${parsed.id} ${parsed.atMs}` : parsed.id)
        )
          emit(parsed)
      }
      throw unavailable(engine.socket, 'it closed its event stream')
    } finally {
      end.signal.removeEventListener('abort', close)
      stream.destroy()
    }
  }

  const watch = async (): Promise<void> => {
    let failures = 0
    while (!end.signal.aborted) {
      try {
        await watchOnce()
      } catch (thrown) {
        if (end.signal.aborted) return
        const wasUp = !isDown
        isDown = true
        const failure = failureOf(thrown, 'E_RUNTIME_UNAVAILABLE')
        if (wasUp) emit({ type: 'unavailable', reason: failure.why ?? failure.message })
        failures = wasUp ? 0 : failures + 1
      }
      await pause(clock, backoffMs(RETRY_MS, RETRY_MS_MAX, failures), end.signal)
    }
  }

  void watch()
  return () => end.abort()
}

/** The size of the deduplication set. It exceeds the number of events that the engine can replay. */
const REMEMBERED_MAX = 1_000

const createDedupe = (): { isFirst(id: string): boolean } => {
  const seen = new Set<string>()
  return {
    isFirst(id) {
      if (seen.has(id)) return false
      const [oldest] = seen
      if (oldest !== undefined && seen.size >= REMEMBERED_MAX) seen.delete(oldest)
      seen.add(id)
      return true
    },
  }
}

/** Searches the engine's past events for an OOM in this container, from before the watch began. */
export const hadOomEvent = async (
  engine: Engine,
  id: string,
  fromMs: number,
  nowMs: number,
): Promise<boolean> => {
  const stream = await engine.stream(
    { what: 'list past events', withinMs: CONNECT_DEADLINE_MS },
    abortSignal => {
      const filters = { type: ['container'], event: ['oom'], container: [id] }
      // Podman returns no events for a range with fractional seconds.
      const period = { since: Math.floor(fromMs / 1_000), until: Math.ceil(nowMs / 1_000) }
      return engine.docker.getEvents({ ...period, filters, abortSignal } as Dockerode.GetEventsOptions)
    },
  )
  const deadline = setTimeout(() => stream.destroy(), PAST_DEADLINE_MS)
  try {
    for await (const event of jsonLines<EngineEvent>(stream))
      if (parseEvent(event)?.type === 'oom') return true
    return false
  } catch {
    // Past events are best effort, so a read error is ignored.
    return false
  } finally {
    clearTimeout(deadline)
  }
}

const parseEvent = (event: EngineEvent): WatchEvent | null => {
  const attributes = event.Actor?.Attributes ?? {}
  const key = keyOfLabels(attributes)
  const id = event.Actor?.ID
  if (id === undefined) return null
  if (key === null)
    return event.Action === 'die' && attributes[LABEL.serves] === undefined
      ? { type: 'sandbox-died', id }
      : null
  if (event.Action === 'oom') return { type: 'oom', id }
  if (event.Action === 'pause' || event.Action === 'unpause')
    return { type: 'paused', key, isPaused: event.Action === 'pause' }
  if (event.Action !== 'die') return null
  const exitCode = Number(attributes.exitCode ?? Number.NaN)
  const atMs = Math.floor((event.timeNano ?? 0) / 1_000_000)
  return {
    type: 'died',
    key,
    id,
    isKept: isRetained(attributes),
    atMs,
    exitCode: Number.isInteger(exitCode) ? exitCode : null,
  }
}
