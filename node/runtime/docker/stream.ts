/**
 * The engine's framed output: eight bytes of header before each record. A record holds one line, or a part of one that was
 * too long for the engine (Docker cuts at 16 KiB, Podman at 8); only the last part ends with a line feed.
 */
import { pipeline, type Readable, Transform } from 'node:stream'
import type { StampedRecord } from '../logs/rotation-loss.ts'
import { LineCutter } from '../logs/text-lines.ts'
import type { LogLine } from '../runtime.ts'

const HEADER_BYTES = 8
const LINE_FEED = 10
const CARRIAGE_RETURN = 13

export type Frame = { readonly stream: 'stdout' | 'stderr'; readonly payload: Buffer }

/** Frames of a stream as they come; destroys the stream when nobody reads on. */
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

/** The engine frames no output of a terminal: here each line becomes a record, without the carriage return before its end. */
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
  // Errors come out of what is returned, and its end is that of the stream.
  return pipeline(stream, lines, () => {})
}

/**
 * Lines with the engine's own time, which `timestamps` puts before each record: a line of several has that of its first.
 * `from`: the stamp of the first record that counts.
 */
export async function* linesOf(stream: Readable, from = ''): AsyncIterable<LogLine> {
  const streams = { stdout: new StampedLines('stdout'), stderr: new StampedLines('stderr') }
  let hasBegun = from === ''
  for await (const { stream: name, payload } of framesOf(stream)) {
    hasBegun ||= textOfStamp(payload) >= from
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
      yield* this.#told(this.#cutter.feed(payload.subarray(start + (stamp?.bytes ?? 0), end)))
      start = end
    }
  }

  *end(): Generator<LogLine> {
    yield* this.#told(this.#cutter.end())
  }

  *#told(lines: Iterable<string>): Generator<LogLine> {
    for (const line of lines) yield { atMs: this.#atMs, stream: this.#stream, line }
  }
}

/** `2026-01-01T00:00:00.123456789Z` with any offset, and a space. */
const STAMP = /^\d{4}-\d\d-\d\dT[\d:.]+(?:Z|[+-]\d\d:\d\d) /
const STAMP_BYTES_MAX = 40

/** All of one length, so that they compare as text. */
const textOfStamp = (record: Buffer): string =>
  STAMP.exec(record.toString('latin1', 0, STAMP_BYTES_MAX))?.[0] ?? ''

const stampOf = (record: Buffer): { readonly atMs: number; readonly bytes: number } | null => {
  const stamp = textOfStamp(record)
  return stamp === '' ? null : { atMs: Date.parse(stamp.trimEnd()), bytes: stamp.length }
}

export async function* stampedRecordsOf(stream: Readable): AsyncIterable<StampedRecord> {
  for await (const { payload } of framesOf(stream)) yield { atMs: stampOf(payload)?.atMs ?? 0, payload }
}

/** Of each record, in the engine's order: its stream, and whether a line ends with it. */
export type RecordEnd = { readonly stream: Frame['stream']; readonly isEnd: boolean }

export async function* recordEndsOf(stream: Readable): AsyncIterable<RecordEnd & { readonly stamp: string }> {
  for await (const { stream: name, payload } of framesOf(stream))
    yield { stream: name, isEnd: payload.at(-1) === LINE_FEED, stamp: textOfStamp(payload) }
}

/** Parts of one line come at once: with so many records before a line's first known part, none of it is further back. */
const NEARBY_RECORDS = 50

/** How many records to ask for at first, to find out which hold the last `tail` lines. */
export const firstLook = (tail: number): number => tail + 2 * NEARBY_RECORDS

/**
 * The engine counts records from the end, people lines: `count` records hold the last `tail` lines (null: all records do),
 * with the ends of `surplus` earlier lines among them. Null: more records must be looked at. `isAll`: the engine has no more.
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
  const wanted = lines.slice(-tail)
  const isKnown = isAll || (wanted.length === tail && wanted.every(line => line.isKnown))
  if (!isKnown) return null
  const start = wanted.reduce((least, { begin }) => Math.min(least, begin), records.length)
  const ended = lines.length - wanted.length
  const before = records.slice(0, start).filter(({ isEnd }) => isEnd).length
  return { count: isAll && start === 0 ? null : records.length - start, surplus: ended - before }
}
