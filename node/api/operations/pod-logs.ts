/** The logs of one pod, wherever it runs. While it is followed, they go on after an interruption where they stopped. */
import { isEnded, type Pod, slotKey } from '../../../scheduler/index.ts'
import type { Clock } from '../../async/clock.ts'
import { pause } from '../../async/stream.ts'
import { failureOf } from '../../diagnostics/errors.ts'
import type { LocalLogLine, LocalLogs, LogOptions } from '../../peers/local-logs.ts'
import type { PeerApi } from '../../peers/peer-api.ts'
import type { Gateway } from '../gateway/gateway.ts'
import { nameOfNode } from '../requests/names.ts'
import { createLogCursor } from './log-cursor.ts'
import { isoTime } from './view-input.ts'

/** Before a followed pod's logs are requested again, after its node has failed. */
const RETRY_MS = 2_000

export type PodLogLine = {
  /** `web.2` */
  readonly pod: string
  /** Its name. */
  readonly node: string
  readonly container: string
  /** ISO 8601, in milliseconds. */
  readonly at: string
  /** `gap`: the line says why others are missing there. */
  readonly stream: 'stdout' | 'stderr' | 'gap'
  readonly line: string
}

export type PodLogsDeps = {
  readonly gateway: Gateway
  readonly peers: Pick<PeerApi, 'logs'>
  readonly localLogs: LocalLogs
  readonly selfId: string
  readonly clock: Clock
}

export type PodLogsRequest = LogOptions & {
  /** Null: all containers. */
  readonly container: string | null
}

/** Never throws: an error becomes one line of the stream `gap`. */
export const readPodLogs = (
  deps: PodLogsDeps,
  pod: Pod,
  request: PodLogsRequest,
): AsyncIterable<PodLogLine> => {
  const { gateway, peers, localLogs, selfId, clock } = deps
  const { container, signal, tail, sinceMs = 0, isPrevious = false } = request
  const node = nameOfNode(gateway.state(), pod.node)
  const name = slotKey(pod.workload, pod.slot)
  const cursor = createLogCursor({ hasAll: tail === null })

  const view = ({ container: from, atMs, stream, line }: LocalLogLine): PodLogLine => ({
    pod: name,
    node,
    container: from,
    at: isoTime(atMs),
    stream,
    line,
  })
  const gap = (reason: string): PodLogLine =>
    view({ container: container ?? '', atMs: clock.wallMs(), stream: 'gap', line: reason })

  const read = (options: Omit<LogOptions, 'signal' | 'isPrevious'>): AsyncIterable<LocalLogLine> => {
    const all = { ...options, isPrevious, signal }
    if (pod.node === selfId) return localLogs(pod.id, container, all)
    return peers.logs({ id: pod.node, name: node }, pod.id, container, all)
  }

  const mayComeYet = (): boolean => {
    const now = gateway.state().pods.get(pod.id)
    return !signal.aborted && now !== undefined && !isEnded(now.state)
  }

  /** After an interruption, where the next reading begins. */
  const rest = (): Omit<LogOptions, 'signal'> => {
    const from = cursor.sinceMs
    if (from === null) return { follow: true, tail, sinceMs }
    return { follow: true, tail: null, sinceMs: Math.max(from, sinceMs) }
  }

  async function* past(): AsyncGenerator<PodLogLine> {
    try {
      for await (const line of read({ follow: false, tail, sinceMs })) if (cursor.take(line)) yield view(line)
    } catch (thrown) {
      if (!signal.aborted) yield gap(failureOf(thrown).message)
    }
  }

  async function* followed(): AsyncGenerator<PodLogLine> {
    let lastReason: string | null = null
    for (let tries = 0; tries === 0 || mayComeYet(); tries++) {
      if (tries > 0) cursor.rewind()
      try {
        for await (const line of read(rest())) {
          if (!cursor.take(line)) continue
          lastReason = null
          yield view(line)
        }
      } catch (thrown) {
        const { code, message } = failureOf(thrown)
        // A pod that has not started yet has no logs, and none are missing.
        const isTold = signal.aborted || message === lastReason || (code === 'E_NOT_FOUND' && mayComeYet())
        lastReason = message
        if (!isTold) yield gap(message)
      }
      if (mayComeYet()) await pause(clock, RETRY_MS, signal)
    }
  }

  return request.follow ? followed() : past()
}
