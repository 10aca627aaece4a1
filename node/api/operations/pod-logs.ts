/** Reads the logs of one pod on any node. A followed stream resumes after an interruption where it stopped. */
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

/** The delay before an interrupted stream is requested again, for example after the pod's node has failed. */
const RETRY_MS = 2_000

export type PodLogLine = {
  /** The pod's name, such as `web.2`. */
  readonly pod: string
  /** The node's name. */
  readonly node: string
  readonly container: string
  /** An ISO 8601 timestamp with millisecond precision. */
  readonly at: string
  /** A `gap` line explains why log lines are missing at that point. */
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
  /** Null selects all containers. */
  readonly container: string | null
}

/** Never throws: an error becomes a line in the `gap` stream. */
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

  const mayHaveMore = (): boolean => {
    const now = gateway.state().pods.get(pod.id)
    return !signal.aborted && now !== undefined && !isEnded(now.state)
  }

  /** Returns the options that resume the stream at the cursor. */
  const resumeOptions = (): Omit<LogOptions, 'signal'> => {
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
    for (let tries = 0; tries === 0 || mayHaveMore(); tries++) {
      if (tries > 0) cursor.rewind()
      try {
        for await (const line of read(resumeOptions())) {
          if (!cursor.take(line)) continue
          lastReason = null
          yield view(line)
        }
      } catch (thrown) {
        const { code, message } = failureOf(thrown)
        // E_NOT_FOUND is not reported for a pod that has not started yet, because no lines are missing.
        const isSuppressed =
          signal.aborted || message === lastReason || (code === 'E_NOT_FOUND' && mayHaveMore())
        lastReason = message
        if (!isSuppressed) yield gap(message)
      }
      if (mayHaveMore()) await pause(clock, RETRY_MS, signal)
    }
  }

  return request.follow ? followed() : past()
}
