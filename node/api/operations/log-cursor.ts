/** A cursor into a pod's logs, so that an interrupted read resumes without losing or repeating a line. */
import type { LocalLogLine } from '../../peers/local-logs.ts'

/** How far streams may be out of order: lines of stdout may arrive before older lines of stderr, and the reverse. */
const DISORDER_MS_MAX = 10_000

type Position = { atMs: number; count: number }

type Container = {
  /** Lines at or before this time may have been skipped on purpose, by `tail`. */
  readonly skippedMs: number
  /** For each stream, its latest timestamp and the number of lines with that timestamp. */
  readonly streams: Map<LocalLogLine['stream'], Position>
}

export type LogCursor = {
  /** Must be called before each resumed read. */
  rewind(): void
  /** Returns true if the line is new, and marks it as read. */
  take(line: LocalLogLine): boolean
  /** The time from which the next read starts. Null before the first line. */
  readonly sinceMs: number | null
}

/** `hasAll` is true if the first read started at the first line rather than at a tail. */
export const createLogCursor = ({ hasAll }: { readonly hasAll: boolean }): LogCursor => {
  const containers = new Map<string, Container>()
  /** For each stream that was read before, how many lines with its latest timestamp will be repeated. */
  let repeated = new Map<Position, number>()
  let isResumed = false
  let lastAtMs: number | null = null

  return {
    rewind() {
      isResumed = true
      const positions = [...containers.values()].flatMap(({ streams }) => [...streams.values()])
      repeated = new Map(positions.map(position => [position, position.count]))
    },
    take({ container: name, stream, atMs }) {
      const container = containers.get(name) ?? {
        skippedMs: hasAll ? Number.NEGATIVE_INFINITY : atMs,
        streams: new Map(),
      }
      const last = container.streams.get(stream)
      const left = last === undefined ? undefined : repeated.get(last)
      if (isResumed && containers.has(name) && atMs <= container.skippedMs) return false
      if (last !== undefined && left !== undefined) {
        if (atMs < last.atMs) return false
        if (atMs === last.atMs && left > 0) {
          repeated.set(last, left - 1)
          return false
        }
        repeated.delete(last)
      }
      const isSameTime = last?.atMs === atMs
      container.streams.set(stream, { atMs, count: isSameTime ? last.count + 1 : 1 })
      containers.set(name, container)
      lastAtMs = Math.max(lastAtMs ?? atMs, atMs)
      return true
    },
    get sinceMs() {
      return lastAtMs === null ? null : lastAtMs - DISORDER_MS_MAX
    },
  }
}
