/**
 * Records this node's usage history: at each full minute of wall time, the CPU and memory of the machine and of its
 * pods by workload, and the requests that it served for sites. Nothing enters the Raft log. The API merges the
 * histories of all nodes on request (`api/operations/usage/`).
 */
import type { NodeId } from '../../../scheduler/index.ts'
import type { Clock } from '../../async/clock.ts'
import type { Consensus } from '../../consensus/consensus.ts'
import { messageOf } from '../../diagnostics/errors.ts'
import type { Log } from '../../diagnostics/log.ts'
import type { SiteRequests } from '../../network/sites/request-counts.ts'
import { type HistoryQuery, MINUTE_MS, type Series } from '../../peers/history-message.ts'
import type { Runtime } from '../../runtime/runtime.ts'
import type { HistoryCache } from './cache-file.ts'
import { Rings } from './rings.ts'
import { buildSamples, livePodsOn, type Reading } from './samples.ts'

export type RecorderParts = {
  readonly self: NodeId
  readonly consensus: Pick<Consensus, 'state' | 'status'>
  readonly runtime: Pick<Runtime, 'stats'>
  readonly cache: HistoryCache
  readonly clock: Clock
  readonly log: Log
  machine(): Reading['machine']
  /** Returns the requests since the previous call. */
  takeRequests(): Promise<readonly SiteRequests[]>
}

export type Recorder = {
  read(query: HistoryQuery): readonly Series[]
  /** Saves the history. */
  stop(): Promise<void>
}

/** A crash loses at most this much history. */
const SAVE_EVERY_MINUTES = 10
/** If the engine takes longer, the sample has a gap for the workloads. */
const ENGINE_MS_MAX = 20_000

export const startRecorder = async (parts: RecorderParts): Promise<Recorder> => {
  const { self, consensus, runtime, cache, clock, log } = parts
  const rings = new Rings()
  let isStopped = false
  /** Cancels the pending timer: that of the next sample, or the engine's timeout. */
  let cancel = (): void => undefined
  let saving = Promise.resolve()
  /** Single-flight, so that requests do not pile up on a hung engine. */
  let isEngineBusy = false

  const readContainers = async (): Promise<Reading['containers']> => {
    if (runtime.stats === undefined || isEngineBusy || livePodsOn(consensus.state(), self).length === 0)
      return []
    const timeout = Promise.withResolvers<Reading['containers']>()
    const cancelTimeout = clock.after(ENGINE_MS_MAX, () => timeout.resolve([]))
    cancel = cancelTimeout
    isEngineBusy = true
    const reading = runtime
      .stats({ isBrief: true })
      .catch(() => [])
      .finally(() => {
        isEngineBusy = false
      })
    return Promise.race([reading, timeout.promise]).finally(cancelTimeout)
  }

  const readMachine = (): Reading => ({
    machine: parts.machine(),
    monotonicMs: clock.monotonicMs(),
    wallMs: clock.wallMs(),
    containers: [],
  })

  const save = (): Promise<void> => {
    saving = saving
      .then(() => cache.save(rings))
      .catch(thrown => log.debug('failed to save the usage history', { error: messageOf(thrown) }))
    return saving
  }

  /** Records the minute that has just ended. Rounds, because a timer may fire slightly early by the wall clock. */
  const record = async (): Promise<void> => {
    const machine = readMachine()
    const minute = Math.round(machine.wallMs / MINUTE_MS) - 1
    const [requests, containers] = await Promise.all([parts.takeRequests(), readContainers()])
    if (isStopped) return
    const after = { ...machine, containers }
    const { role, hasQuorum } = consensus.status()
    const view = { state: consensus.state(), self, isLeader: role === 'leader', hasQuorum }
    rings.write(minute, buildSamples({ ...view, before, after, requests }))
    before = after
    if (minute % SAVE_EVERY_MINUTES === 0) void save()
  }

  const schedule = (round: (minutes: number) => number): void => {
    if (isStopped) return
    const nowMs = clock.wallMs()
    cancel = clock.after((round(nowMs / MINUTE_MS) + 1) * MINUTE_MS - nowMs, () => {
      void record()
        .catch(thrown => log.warn('failed to sample the resource usage', { error: messageOf(thrown) }))
        .then(() => schedule(Math.round))
    })
  }

  await cache.load(rings)
  // Startup does not wait for the engine, so the first minute has no CPU usage of containers that were running.
  let before = readMachine()
  schedule(Math.floor)
  return {
    read: query => rings.read(query),
    stop() {
      isStopped = true
      cancel()
      return save()
    },
  }
}
