/**
 * Output of supervised processes: a file for each stream, written by the process itself, kept below a cap by the node.
 * While the node is down the cap is not held.
 */
import { join } from 'node:path'
import type { Clock } from '../../async/clock.ts'
import { mergeOrdered, pause } from '../../async/stream.ts'
import {
  countLines,
  endOf,
  keptOutputOf,
  lineFeedsIn,
  OutputReader,
  startOfTail,
  trim,
} from '../logs/output-file.ts'
import { noteTime, OutputTimes } from '../logs/output-times.ts'
import { lostLines } from '../logs/retained-logs.ts'
import { LineCutter, lastOf } from '../logs/text-lines.ts'
import type { LogLine } from '../runtime.ts'

/** This much of each stream stays; above twice of it the oldest lines go. */
export const LOG_BYTES_MAX = 10 * 1_024 * 1_024
export const FOLLOW_INTERVAL_MS = 100

export const STREAMS = ['stdout', 'stderr'] as const
type Stream = (typeof STREAMS)[number]

export const fileOf = (folder: string, stream: Stream): string => join(folder, `${stream}.log`)

/** Takes the oldest lines of what is over the cap, and notes when the others came. False when there was nothing to take. */
export const rotate = async (folder: string, bytesMax = LOG_BYTES_MAX): Promise<boolean> => {
  const wereOver = []
  for (const stream of STREAMS) {
    await noteTime(fileOf(folder, stream))
    wereOver.push(await trim(fileOf(folder, stream), bytesMax))
  }
  return wereOver.includes(true)
}

export type ReadOptions = {
  readonly follow: boolean
  readonly tail: number | null
  /** Absent: from the beginning. */
  readonly sinceMs?: number
  readonly signal: AbortSignal
  readonly clock: Clock
  /** Asked between reads while following. */
  readonly isRunning: () => boolean
}

export async function* readLogs(folder: string, options: ReadOptions): AsyncIterable<LogLine> {
  const { follow, tail, signal } = options
  const readers = await Promise.all(STREAMS.map(stream => StreamReader.open(stream, folder, options)))
  const fresh = (isLast: boolean): AsyncIterable<LogLine> =>
    mergeOrdered(
      readers.map(reader => reader.fresh({ isLast })),
      (a, b) => a.atMs - b.atMs,
    )
  const past = fresh(!follow)
  yield* tail === null ? past : lastOf(past, tail)
  while (follow) {
    // Asked before reading: what was written before the end is still read after it.
    const isLast = !options.isRunning() || signal.aborted
    yield* fresh(isLast)
    if (isLast) return
    await pause(options.clock, FOLLOW_INTERVAL_MS, options.signal)
  }
}

/** All that a process which has ended printed. */
export const pastOutput = (folder: string, clock: Clock): AsyncIterable<LogLine> =>
  readLogs(folder, {
    follow: false,
    tail: null,
    signal: new AbortController().signal,
    clock,
    isRunning: () => false,
  })

class StreamReader {
  readonly #stream: Stream
  readonly #output: OutputReader
  readonly #times: OutputTimes
  #cutter = new LineCutter()
  #position: number
  /** How many lines came before the present position, those included that are lost. */
  #lineCount: number

  static async open(
    stream: Stream,
    folder: string,
    { tail, sinceMs = 0 }: Pick<ReadOptions, 'tail' | 'sinceMs'>,
  ): Promise<StreamReader> {
    const path = fileOf(folder, stream)
    const times = new OutputTimes(path)
    const kept = await keptOutputOf(path)
    const { end } = await endOf(path, kept)
    const startOfLast =
      tail === null ? kept.from : tail === 0 ? end : await startOfTail(path, kept, end, tail)
    const position = Math.max(startOfLast, sinceMs === 0 ? 0 : await times.startOf(sinceMs))
    if (position <= kept.from) return new StreamReader(stream, path, times, { position: 0, lineCount: 0 })
    const lineCount = kept.lostCount + (await countLines(path, kept, kept.from, position))
    return new StreamReader(stream, path, times, { position, lineCount })
  }

  private constructor(
    stream: Stream,
    path: string,
    times: OutputTimes,
    { position, lineCount }: { readonly position: number; readonly lineCount: number },
  ) {
    this.#stream = stream
    this.#output = new OutputReader(path, position)
    this.#times = times
    this.#position = position
    this.#lineCount = lineCount
  }

  /** What has come since the last look. `isLast`: a line without an end is one, too. */
  async *fresh({ isLast }: { readonly isLast: boolean }): AsyncGenerator<LogLine> {
    const line = (text: string, atMs: number): LogLine => ({ atMs, stream: this.#stream, line: text })
    for await (const next of this.#output.read()) {
      if ('lostCount' in next) {
        // A line of which only the beginning was read is one of them.
        this.#cutter = new LineCutter()
        await this.#times.cover(next.from)
        yield lostLines(next.lostCount - this.#lineCount, this.#times.at(next.from))
        this.#lineCount = next.lostCount
        this.#position = next.from
        continue
      }
      const start = this.#position
      this.#position += next.length
      this.#lineCount += lineFeedsIn(next)
      await this.#times.cover(this.#position)
      for (const { bytes, atMs } of this.#times.split(next, start))
        for (const text of this.#cutter.feed(bytes)) yield line(text, atMs)
    }
    if (isLast) for (const text of this.#cutter.end()) yield line(text, this.#times.at(this.#position))
  }
}
