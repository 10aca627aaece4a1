/**
 * Reads and rotates the logs of supervised processes. A process writes one file per stream itself, and the daemon caps
 * their size. The cap is not enforced while the daemon is down.
 */
import { join } from 'node:path'
import type { Clock } from '../../async/clock.ts'
import { mergeOrdered, pause } from '../../async/stream.ts'
import {
  countLines,
  endOf,
  lineFeedsIn,
  OutputReader,
  readRange,
  startOfTail,
  trim,
} from '../logs/output-file.ts'
import { markTime, OutputTimes } from '../logs/output-times.ts'
import { lostLines } from '../logs/retained-logs.ts'
import { LineCutter, lastOf } from '../logs/text-lines.ts'
import type { LogLine } from '../runtime.ts'

/** The bytes retained per stream. The oldest lines are dropped once a file exceeds twice this size. */
export const LOG_BYTES_MAX = 10 * 1_024 * 1_024
export const FOLLOW_INTERVAL_MS = 100

export const STREAMS = ['stdout', 'stderr'] as const
type Stream = (typeof STREAMS)[number]

export const fileOf = (folder: string, stream: Stream): string => join(folder, `${stream}.log`)

/** Records a timestamp for new output, and drops the oldest lines above the cap. Returns whether any were dropped. */
export const rotate = async (folder: string, bytesMax = LOG_BYTES_MAX): Promise<boolean> => {
  const wereOver = []
  for (const stream of STREAMS) {
    await markTime(fileOf(folder, stream))
    wereOver.push(await trim(fileOf(folder, stream), bytesMax))
  }
  return wereOver.includes(true)
}

export type ReadOptions = {
  readonly follow: boolean
  readonly tail: number | null
  /** Defaults to the beginning of the log. */
  readonly sinceMs?: number
  readonly signal: AbortSignal
  readonly clock: Clock
  /** Polled between reads while following. */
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
    // Checked before reading, so that output written just before the exit is still read.
    const isLast = !options.isRunning() || signal.aborted
    yield* fresh(isLast)
    if (isLast) return
    await pause(options.clock, FOLLOW_INTERVAL_MS, options.signal)
  }
}

/** The complete log of an exited process. */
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
  /** The number of lines before the current position, including dropped lines. */
  #lineCount: number

  static async open(
    stream: Stream,
    folder: string,
    { tail, sinceMs = 0 }: Pick<ReadOptions, 'tail' | 'sinceMs'>,
  ): Promise<StreamReader> {
    const path = fileOf(folder, stream)
    const times = new OutputTimes(path)
    const range = await readRange(path)
    const { end } = await endOf(path, range)
    const startOfLast =
      tail === null ? range.from : tail === 0 ? end : await startOfTail(path, range, end, tail)
    const position = Math.max(startOfLast, sinceMs === 0 ? 0 : await times.startOf(sinceMs))
    if (position <= range.from) return new StreamReader(stream, path, times, { position: 0, lineCount: 0 })
    const lineCount = range.lostCount + (await countLines(path, range, range.from, position))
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

  /** Yields the lines written since the last call. With `isLast`, also yields a final unterminated line. */
  async *fresh({ isLast }: { readonly isLast: boolean }): AsyncGenerator<LogLine> {
    const line = (text: string, atMs: number): LogLine => ({ atMs, stream: this.#stream, line: text })
    for await (const next of this.#output.read()) {
      if ('lostCount' in next) {
        // A partly read line counts as lost.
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
