/**
 * Timestamps for a process's output. The log file has none, so an index file beside it holds marks: the end position of
 * the output at a given time. A line gets the time of the first mark that covers its end, so its timestamp is the same
 * on every read.
 */
import { appendFile, open, readFile, rename, stat, writeFile } from 'node:fs/promises'
import { endOf, readRange } from './output-file.ts'

type Mark = { readonly end: number; readonly atMs: number }

/** Above this size, every second mark in the older half of the index is dropped. */
const INDEX_BYTES_MAX = 128 * 1_024
const START: Mark = { end: 0, atMs: 0 }

const indexOf = (path: string): string => `${path}.times`

export class OutputTimes {
  readonly #path: string
  #marks: Mark[] = []
  /** The number of bytes of the index that have been loaded. */
  #readBytes = 0

  constructor(path: string) {
    this.#path = path
  }

  /** Ensures that a mark covers `position`. Call it after reading output, before looking up its times. */
  async cover(position: number): Promise<void> {
    if (this.#last.end >= position) return
    await this.#load()
    if (this.#last.end >= position) return
    const { end, atMs } = await endOf(this.#path, await readRange(this.#path))
    const mark = { end: Math.max(end, position), atMs: Math.max(Math.floor(atMs), this.#last.atMs) }
    // On a full disk, the mark stays in this reader's memory only.
    await appendFile(indexOf(this.#path), formatMark(mark), { mode: 0o600 }).catch(() => undefined)
    // Another reader may have appended a mark first, and that mark takes precedence.
    await this.#load()
    if (this.#last.end < position) this.#marks.push(mark)
  }

  /** Splits bytes that start at `position` into parts with one timestamp each. */
  *split(bytes: Buffer, position: number): Generator<{ readonly bytes: Buffer; readonly atMs: number }> {
    const end = position + bytes.length
    let at = position
    for (let next = this.#after(at); at < end; next++) {
      const mark = this.#marks[next] ?? this.#last
      const stop = next < this.#marks.length ? Math.min(mark.end, end) : end
      if (stop > at) yield { bytes: bytes.subarray(at - position, stop - position), atMs: mark.atMs }
      at = Math.max(at, stop)
    }
  }

  /** The timestamp of the output that ends at `position`. */
  at(position: number): number {
    return (this.#marks[this.#after(position - 1)] ?? this.#last).atMs
  }

  /** Returns a position before which all output is older than `sinceMs`. */
  async startOf(sinceMs: number): Promise<number> {
    await this.#load()
    return this.#marks.findLast(({ atMs }) => atMs < sinceMs)?.end ?? 0
  }

  get #last(): Mark {
    return this.#marks.at(-1) ?? START
  }

  /** Binary search for the index of the first mark that ends after `position`. */
  #after(position: number): number {
    let [low, high] = [0, this.#marks.length]
    while (low < high) {
      const middle = (low + high) >> 1
      if ((this.#marks[middle] ?? START).end > position) high = middle
      else low = middle + 1
    }
    return low
  }

  async #load(): Promise<void> {
    const file = await open(indexOf(this.#path), 'r').catch(() => null)
    if (file === null) return
    try {
      const { size } = await file.stat()
      if (size < this.#readBytes) {
        this.#marks = []
        this.#readBytes = 0
      }
      const buffer = Buffer.alloc(size - this.#readBytes)
      const { bytesRead } = await file.read(buffer, 0, buffer.length, this.#readBytes)
      const text = buffer.toString('latin1', 0, bytesRead)
      const whole = text.slice(0, text.lastIndexOf('\n') + 1)
      this.#readBytes += whole.length
      for (const mark of parseMarks(whole)) if (mark.end > this.#last.end) this.#marks.push(mark)
    } finally {
      await file.close()
    }
  }
}

const formatMark = ({ end, atMs }: Mark): string => `${end} ${atMs}\n`

const parseMarks = (text: string): Mark[] =>
  text.split('\n').flatMap(line => {
    const [, end, atMs] = /^(\d+) (\d+)$/.exec(line) ?? []
    return end === undefined ? [] : [{ end: Number(end), atMs: Number(atMs) }]
  })

/** Adds a mark if the output has grown. It is called every few seconds, which sets the resolution of the timestamps. */
export const markTime = async (path: string): Promise<void> => {
  const [output, index] = await Promise.all([path, indexOf(path)].map(each => stat(each).catch(() => null)))
  if (output == null || output.size === 0) return
  if (index != null && index.mtimeMs >= output.mtimeMs) return
  if (index != null && index.size > INDEX_BYTES_MAX) await thin(path)
  const { end } = await endOf(path, await readRange(path))
  await new OutputTimes(path).cover(end)
}

const thin = async (path: string): Promise<void> => {
  const text = await readFile(indexOf(path), 'latin1')
  const { from } = await readRange(path)
  const marks = parseMarks(text).filter(({ end }) => end > from)
  const half = marks.length / 2
  const kept = marks.filter((_, at) => at >= half || at % 2 === 1)
  await writeFile(`${indexOf(path)}.new`, kept.map(formatMark).join(''), { mode: 0o600 })
  await rename(`${indexOf(path)}.new`, indexOf(path))
}
