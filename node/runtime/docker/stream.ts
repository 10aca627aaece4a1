/**
 * Parses the engine's multiplexed log stream, in which each record has an 8-byte header. A record holds one line, or a
 * part of a long line (Docker splits at 16 KiB, Podman at 8 KiB). Only the last part ends with a line feed.
 */
import { pipeline, type Readable, Transform } from 'node:stream'
import type { StampedRecord } from '../logs/rotation-loss.ts'
import { LineCutter } from '../logs/text-lines.ts'
import type { LogLine } from '../runtime.ts'

const HEADER_BYTES = 8
const LINE_FEED = 10
const CARRIAGE_RETURN = 13

export type Frame = { readonly stream: 'stdout' | 'stderr'; readonly payload: Buffer }

/** Yields frames as they arrive. Destroys the stream when the consumer stops. */
export async function* framesOf(stream: Readable): AsyncIterable<Frame> {
  let rest: Buffer = Buffer.alloc(0)
  try {
    for await (const chunk of stream) {
      rest = Buffer.concat([rest, chunk as Buffer])
      while (rest.length >= HEADER_BYTES) {
        const end = HEADER_BYTES + rest.readUInt32BE(4)
        if (rest.length < end) break
        yield { stream: rest[0] === 2 ? 'stderr' : 'stdout', payload: rest.subarray(HEADER_BYTES, end) }
        rest = rest.subarray(end)
      }
    }
  } finally {
    stream.destroy()
  }
}

/** Converts TTY output, which the engine does not frame, into one record per line, and turns CRLF into LF. */
export const framedLines = (stream: Readable): Readable => {
  const framed = (line: Buffer): Buffer => {
    const header = Buffer.alloc(HEADER_BYTES)
    header[0] = 1
    const hasReturn = line.at(-2) === CARRIAGE_RETURN && line.at(-1) === LINE_FEED
    const text = hasReturn ? Buffer.concat([line.subarray(0, -2), line.subarray(-1)]) : line
    header.writeUInt32BE(text.length, 4)
    return Buffer.concat([header, text])
  }
  let rest: Buffer = Buffer.alloc(0)
  const lines = new Transform({
    transform(chunk: Buffer, _, done) {
      rest = Buffer.concat([rest, chunk])
      for (let end = rest.indexOf(LINE_FEED); end >= 0; end = rest.indexOf(LINE_FEED)) {
        this.push(framed(rest.subarray(0, end + 1)))
        rest = rest.subarray(end + 1)
      }
      done()
    },
    flush: done => done(null, rest.length > 0 ? framed(rest) : undefined),
  })
  // Errors surface on the returned stream. Destroying that stream also destroys the source.
  return pipeline(stream, lines, () => {})
}

/**
 * Yields lines with the engine's timestamps, which the `timestamps` option puts before each record. A split line gets
 * the time of its first record. Records before the timestamp `from` are skipped.
 */
export async function* linesOf(stream: Readable, from = ''): AsyncIterable<LogLine> {
  const streams = { stdout: new StampedLines('stdout'), stderr: new StampedLines('stderr') }
  let hasBegun = from === ''
  for await (const { stream: name, payload } of framesOf(stream)) {
    hasBegun ||= rawStampOf(payload) >= from
    if (hasBegun) yield* streams[name].feed(payload)
  }
  for (const lines of Object.values(streams)) yield* lines.end()
}

class StampedLines {
  readonly #stream: Frame['stream']
  readonly #cutter = new LineCutter()
  #atMs = 0

  constructor(stream: Frame['stream']) {
    this.#stream = stream
  }

  *feed(payload: Buffer): Generator<LogLine> {
    for (let start = 0; start < payload.length; ) {
      const lineFeed = payload.indexOf(LINE_FEED, start)
      const end = lineFeed < 0 ? payload.length : lineFeed + 1
      const stamp = stampOf(payload.subarray(start, end))
      if (!this.#cutter.isOpen) this.#atMs = stamp?.atMs ?? 0
      yield* this.#stamped(this.#cutter.feed(payload.subarray(start + (stamp?.bytes ?? 0), end)))
      start = end
    }
  }

  *end(): Generator<LogLine> {
    yield* this.#stamped(this.#cutter.end())
  }

  *#stamped(lines: Iterable<string>): Generator<LogLine> {
    for (const line of lines) yield { atMs: this.#atMs, stream: this.#stream, line }
  }
}

/** Matches `2026-01-01T00:00:00.123456789Z`, with any UTC offset, and a trailing space. */
const STAMP = /^\d{4}-\d\d-\d\dT[\d:.]+(?:Z|[+-]\d\d:\d\d) /
const STAMP_BYTES_MAX = 40

/** Timestamps have a fixed width, so they can be compared as strings. */
const rawStampOf = (record: Buffer): string =>
  STAMP.exec(record.toString('latin1', 0, STAMP_BYTES_MAX))?.[0] ?? ''

const stampOf = (record: Buffer): { readonly atMs: number; readonly bytes: number } | null => {
  const stamp = rawStampOf(record)
  return stamp === '' ? null : { atMs: Date.parse(stamp.trimEnd()), bytes: stamp.length }
}

export async function* stampedRecordsOf(stream: Readable): AsyncIterable<StampedRecord> {
  for await (const { payload } of framesOf(stream)) yield { atMs: stampOf(payload)?.atMs ?? 0, payload }
}

/** Describes one record: its stream, and whether it completes a line. */
export type RecordEnd = { readonly stream: Frame['stream']; readonly isEnd: boolean }

export async function* recordEndsOf(stream: Readable): AsyncIterable<RecordEnd & { readonly stamp: string }> {
  for await (const { stream: name, payload } of framesOf(stream))
    yield { stream: name, isEnd: payload.at(-1) === LINE_FEED, stamp: rawStampOf(payload) }
}

/**
 * The parts of a line are written close together. If this many records precede a line's first known part, the line has
 * no earlier part.
 */
const NEARBY_RECORDS = 50

/** The number of records to request first when searching for the last `tail` lines. */
export const initialRecordCount = (tail: number): number => tail + 2 * NEARBY_RECORDS

/**
 * Converts a tail in lines to a tail in records, which is what the engine counts. The last `count` records (all, if
 * null) contain the last `tail` lines, plus the ends of `surplus` earlier lines. Returns null if more records are
 * needed to decide. `isAll` means that the engine has no more records.
 */
export const recordsOfTail = (
  records: readonly RecordEnd[],
  tail: number,
  isAll: boolean,
): { readonly count: number | null; readonly surplus: number } | null => {
  const begins = { stdout: null as number | null, stderr: null as number | null }
  const hasEnded = { stdout: isAll, stderr: isAll }
  const lines: { readonly begin: number; readonly isKnown: boolean }[] = []
  records.forEach(({ stream, isEnd }, at) => {
    const begin = begins[stream] ?? at
    begins[stream] = isEnd ? null : begin
    if (!isEnd) return
    lines.push({ begin, isKnown: hasEnded[stream] || begin >= NEARBY_RECORDS })
    hasEnded[stream] = true
  })
  for (const stream of ['stdout', 'stderr'] as const) {
    const begin = begins[stream]
    if (begin !== null) lines.push({ begin, isKnown: hasEnded[stream] || begin >= NEARBY_RECORDS })
  }
  const last = lines.slice(-tail)
  const isKnown = isAll || (last.length === tail && last.every(line => line.isKnown))
  if (!isKnown) return null
  const start = last.reduce((least, { begin }) => Math.min(least, begin), records.length)
  const ended = lines.length - last.length
  const before = records.slice(0, start).filter(({ isEnd }) => isEnd).length
  return { count: isAll && start === 0 ? null : records.length - start, surplus: ended - before }
}
