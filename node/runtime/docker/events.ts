/**
 * Watches the engine: containers that end, and whether it answers at all. One stream of events, opened again with
 * back-off when it breaks.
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
import { isKept, keyOfLabels, LABEL, ownerFilter } from './containers.ts'

/** `starved`: the container wanted more memory than it may have; the engine says so before or after its end. */
export type EngineNews =
  | {
      readonly type: 'died'
      readonly key: ContainerKey
      readonly id: string
      readonly isKept: boolean
      /** By the clock of the engine. */
      readonly atMs: number
      readonly exitCode: number | null
    }
  | { readonly type: 'starved'; readonly id: string }
  | { readonly type: 'paused'; readonly key: ContainerKey; readonly isPaused: boolean }
  /** What the containers of a pod share has ended, and their network with it. */
  | { readonly type: 'sandbox-died'; readonly id: string }
  /** Events may have been missed before this. */
  | { readonly type: 'available' }
  | { readonly type: 'unavailable'; readonly reason: string }

const CONNECT_DEADLINE_MS = 5_000
/** It ends by itself when the present second does. */
const PAST_DEADLINE_MS = 3_000
const RETRY_MS = 100
const RETRY_MS_MAX = 3_000

type EngineEvent = {
  readonly timeNano?: number
  readonly Action?: string
  readonly Actor?: { readonly ID?: string; readonly Attributes?: Readonly<Record<string, string>> }
}

/** Tells `available` at each (re)connection and `unavailable` once per outage. Returns what ends the watch. */
export const watchEngine = (
  engine: Engine,
  options: {
    readonly owner: { readonly cluster: string; readonly node: string }
    readonly clock: Clock
    readonly tell: (news: EngineNews) => void
  },
): (() => void) => {
  const { owner, clock, tell } = options
  const end = new AbortController()
  let isDown = false
  /** The engine tells again what it told since then: it answers before it listens, and connections break. */
  let sinceMs = clock.wallMs()
  const ends = createOnceOnly()

  const open = (): Promise<Readable> =>
    engine.stream({ what: 'tell its events', withinMs: CONNECT_DEADLINE_MS }, abortSignal => {
      // Podman tells of `die`, and wants to be asked for `died`.
      const filters = {
        type: ['container'],
        event: ['die', 'died', 'oom', 'pause', 'unpause'],
        label: ownerFilter(owner),
      }
      // The library takes a signal here and below; its types do not say so.
      const since = Math.min(sinceMs, clock.wallMs()) / 1_000
      const wanted = { since, filters, abortSignal } as Dockerode.GetEventsOptions
      return engine.docker.getEvents(wanted)
    })

  const watchOnce = async (): Promise<void> => {
    const stream = await open()
    const close = () => stream.destroy()
    end.signal.addEventListener('abort', close, { once: true })
    try {
      isDown = false
      tell({ type: 'available' })
      for await (const event of jsonLines<EngineEvent>(stream)) {
        sinceMs = Math.max(sinceMs, Math.floor((event.timeNano ?? 0) / 1_000_000))
        const news = newsOf(event)
        if (news === null || end.signal.aborted) continue
        if (news.type !== 'died' || ends.isFirst(news.isKept ? `${news.id} ${news.atMs}` : news.id))
          tell(news)
      }
      throw unavailable(engine.socket, 'it closed its stream of events')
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
        if (wasUp) tell({ type: 'unavailable', reason: failure.why ?? failure.message })
        failures = wasUp ? 0 : failures + 1
      }
      await pause(clock, backoffMs(RETRY_MS, RETRY_MS_MAX, failures), end.signal)
    }
  }

  void watch()
  return () => end.abort()
}

/** As many as the engine remembers, and more. */
const REMEMBERED_MAX = 1_000

const createOnceOnly = (): { isFirst(id: string): boolean } => {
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

/** Whether the engine has told of a lack of memory in this container before anybody listened. */
export const wasStarved = async (
  engine: Engine,
  id: string,
  fromMs: number,
  nowMs: number,
): Promise<boolean> => {
  const stream = await engine.stream(
    { what: 'tell past events', withinMs: CONNECT_DEADLINE_MS },
    abortSignal => {
      const filters = { type: ['container'], event: ['oom'], container: [id] }
      // Podman finds nothing between parts of seconds.
      const period = { since: Math.floor(fromMs / 1_000), until: Math.ceil(nowMs / 1_000) }
      return engine.docker.getEvents({ ...period, filters, abortSignal } as Dockerode.GetEventsOptions)
    },
  )
  const deadline = setTimeout(() => stream.destroy(), PAST_DEADLINE_MS)
  try {
    for await (const event of jsonLines<EngineEvent>(stream))
      if (newsOf(event)?.type === 'starved') return true
    return false
  } catch {
    // What the engine doesn't tell about the past is not worth a failure.
    return false
  } finally {
    clearTimeout(deadline)
  }
}

const newsOf = (event: EngineEvent): EngineNews | null => {
  const attributes = event.Actor?.Attributes ?? {}
  const key = keyOfLabels(attributes)
  const id = event.Actor?.ID
  if (id === undefined) return null
  if (key === null)
    return event.Action === 'die' && attributes[LABEL.serves] === undefined
      ? { type: 'sandbox-died', id }
      : null
  if (event.Action === 'oom') return { type: 'starved', id }
  if (event.Action === 'pause' || event.Action === 'unpause')
    return { type: 'paused', key, isPaused: event.Action === 'pause' }
  if (event.Action !== 'die') return null
  const exitCode = Number(attributes.exitCode ?? Number.NaN)
  const atMs = Math.floor((event.timeNano ?? 0) / 1_000_000)
  return {
    type: 'died',
    key,
    id,
    isKept: isKept(attributes),
    atMs,
    exitCode: Number.isInteger(exitCode) ? exitCode : null,
  }
}
