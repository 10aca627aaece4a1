/**
 * Retains the logs of a container's earlier runs. A runtime hands a run's log over before it deletes the run. Each
 * container has a ring of small files below `earlier/` in the data directory, and the oldest file is dropped first,
 * whichever run it belongs to.
 */
import { type FileHandle, mkdir, open, readdir, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { Clock } from '../../async/clock.ts'
import { messageOf } from '../../diagnostics/errors.ts'
import type { Log } from '../../diagnostics/log.ts'
import { folderOf, listFolders, removeFolder } from '../host/container-folders.ts'
import type { ContainerKey, LogLine } from '../runtime.ts'
import { LINE_BYTES_MAX, LineCutter, lastOf } from './text-lines.ts'

export type RetainedLogs = {
  /**
   * Stores the log of an exited run, replacing any earlier copy of the same run. Never throws: a full disk loses logs,
   * but does not block the next run.
   */
  keep(key: ContainerKey, run: string, lines: AsyncIterable<LogLine>): Promise<void>
  /** Oldest first. */
  runs(key: ContainerKey): Promise<readonly string[]>
  /** Yields nothing if the run is not retained. `tail` limits the result to the last lines. */
  read(key: ContainerKey, run: string, tail: number | null): AsyncIterable<LogLine>
  forget(key: ContainerKey): Promise<void>
  /**
   * Garbage-collects the logs of all other containers, unless they were written recently. Such logs remain if the next
   * run never came, or if the daemon crashed during a removal. Called on each listing, but scans only once a day.
   */
  forgetStrays(keys: readonly ContainerKey[]): Promise<void>
}

/**
 * A container's earlier runs use at most 20 files of 1 MiB, plus the last line of each. Each run has at least one file.
 */
export const PARTS_MAX = 20
export const PART_BYTES = 1024 * 1024
const CHUNK_BYTES = 64 * 1024
const DAY_MS = 86_400_000
/** A container that is waiting to restart appears in no listing, and a user may need its logs to see why. */
const STRAY_AGE_MS = 7 * DAY_MS

const CODES = { stdout: 'o', stderr: 'e', gap: 'g' } as const
const STREAMS: Readonly<Record<string, LogLine['stream']>> = { o: 'stdout', e: 'stderr', g: 'gap' }

/**
 * One file of the ring, named `SERIAL.LINES_BEFORE.RUN`: its sequence number, the number of lines that the container
 * printed before it, and its run ID.
 */
type Part = { readonly serial: number; readonly linesBefore: number; readonly run: string }

const nameOf = ({ serial, linesBefore, run }: Part): string =>
  `${serial}.${linesBefore}.${encodeURIComponent(run)}`

const partOf = (name: string): Part | null => {
  const [, serial, linesBefore, run = ''] = /^(\d+)\.(\d+)\.(.+)$/.exec(name) ?? []
  if (serial === undefined) return null
  return { serial: Number(serial), linesBefore: Number(linesBefore), run: decodeURIComponent(run) }
}

export const createRetainedLogs = (options: {
  /** The node's data directory. */
  readonly directory: string
  readonly clock: Clock
  readonly log: Log
}): RetainedLogs => {
  const directory = join(options.directory, 'earlier')
  let sweepDueMs = 0

  const listParts = async (folder: string): Promise<Part[]> => {
    const names = await readdir(folder).catch(() => [])
    const parts = names.map(partOf).filter(part => part !== null)
    return parts.sort((a, b) => a.serial - b.serial)
  }

  const removePart = (folder: string, part: Part) => rm(join(folder, nameOf(part)), { force: true })

  const write = async (folder: string, run: string, lines: AsyncIterable<LogLine>): Promise<void> => {
    await mkdir(folder, { recursive: true, mode: 0o700 })
    const ring = await listParts(folder)
    for (const part of ring.filter(other => other.run === run)) await removePart(folder, part)
    const retained = ring.filter(other => other.run !== run)
    const last = retained.at(-1)
    let lineCount = last === undefined ? 0 : last.linesBefore + (await countLines(join(folder, nameOf(last))))
    const next = async (): Promise<PartWriter> => {
      const part = { serial: (retained.at(-1)?.serial ?? 0) + 1, linesBefore: lineCount, run }
      retained.push(part)
      while (retained.length > PARTS_MAX) {
        const oldest = retained.shift()
        if (oldest !== undefined) await removePart(folder, oldest)
      }
      return PartWriter.open(join(folder, nameOf(part)))
    }
    let writer = await next()
    try {
      for await (const line of lines) {
        if (writer.isFull) {
          await writer.close()
          writer = await next()
        }
        await writer.add(line)
        lineCount += line.lostCount ?? 1
      }
    } catch (thrown) {
      const text = `the rest is missing: ${messageOf(thrown).replaceAll('\n', ' ')}`
      await writer.add({ atMs: options.clock.wallMs(), stream: 'gap', line: text })
      throw thrown
    } finally {
      await writer.close()
    }
  }

  async function* read(key: ContainerKey, run: string): AsyncGenerator<LogLine> {
    const folder = folderOf(directory, key)
    const ring = await listParts(folder)
    // Only the oldest run can have lost its beginning, together with the runs before it.
    let lostCount = ring[0]?.run === run ? ring[0].linesBefore : 0
    for (const part of ring.filter(other => other.run === run))
      for await (const line of linesIn(join(folder, nameOf(part)))) {
        if (lostCount > 0) yield lostLines(lostCount, line.atMs)
        lostCount = 0
        yield line
      }
  }

  return {
    async keep(key, run, lines) {
      try {
        await write(folderOf(directory, key), run, lines)
      } catch (thrown) {
        const { podName, container } = key
        options.log.warn('the logs of an earlier run could not be retained', {
          podName,
          container,
          error: messageOf(thrown),
        })
      }
    },
    runs: async key => [...new Set((await listParts(folderOf(directory, key))).map(({ run }) => run))],
    read: (key, run, tail) => (tail === null ? read(key, run) : lastOf(read(key, run), tail)),
    forget: key => removeFolder(folderOf(directory, key)),
    async forgetStrays(keys) {
      if (options.clock.monotonicMs() < sweepDueMs) return
      sweepDueMs = options.clock.monotonicMs() + DAY_MS
      const live = new Set(keys.map(key => folderOf(directory, key)))
      const strays = (await listFolders(directory)).filter(folder => !live.has(folder))
      for (const folder of strays) {
        const writtenAtMs = (await stat(folder).catch(() => null))?.mtimeMs ?? 0
        if (options.clock.wallMs() - writtenAtMs > STRAY_AGE_MS) await removeFolder(folder)
      }
    },
  }
}

/** All runs of a container: the retained ones, followed by those that the runtime still has. */
export const withEarlier = async (
  retained: RetainedLogs | null,
  key: ContainerKey,
  current: readonly string[],
): Promise<readonly string[]> => {
  const earlier = (await retained?.runs(key)) ?? []
  return [...earlier.filter(run => !current.includes(run)), ...current]
}

/** The marker line for a gap in the log. It counts at least one line, even if only part of a long line is missing. */
export const lostLines = (count: number, atMs: number): LogLine => ({
  atMs,
  stream: 'gap',
  line: `${Math.max(1, count)} ${count > 1 ? 'lines are' : 'line is'} missing here`,
  lostCount: Math.max(1, count),
})

/** Encodes a line as `TIME STREAM TEXT`. */
export const encodeLine = ({ atMs, stream, line, lostCount }: LogLine): Buffer =>
  Buffer.from(`${atMs} ${CODES[stream]} ${lostCount ?? line}\n`)

/** One file of the ring. */
class PartWriter {
  readonly #file: FileHandle
  #waiting: Buffer[] = []
  #waitingBytes = 0
  #bytes = 0

  static async open(path: string): Promise<PartWriter> {
    return new PartWriter(await open(path, 'w', 0o600))
  }

  private constructor(file: FileHandle) {
    this.#file = file
  }

  get isFull(): boolean {
    return this.#bytes >= PART_BYTES
  }

  async add(line: LogLine): Promise<void> {
    const text = encodeLine(line)
    this.#waiting.push(text)
    this.#waitingBytes += text.length
    this.#bytes += text.length
    if (this.#waitingBytes >= CHUNK_BYTES) await this.#flush()
  }

  async close(): Promise<void> {
    await this.#flush().finally(() => this.#file.close())
  }

  async #flush(): Promise<void> {
    const text = Buffer.concat(this.#waiting)
    this.#waiting = []
    this.#waitingBytes = 0
    await this.#file.appendFile(text)
  }
}

/**
 * A stored line can be longer than the original, because each invalid UTF-8 byte becomes a three-byte replacement
 * character.
 */
const STORED_LINE_BYTES_MAX = 4 * LINE_BYTES_MAX

/** Reads a file that was written with `encodeLine`. */
export async function* linesIn(path: string): AsyncGenerator<LogLine> {
  const file = await open(path, 'r').catch(() => null)
  // The file was dropped from the ring in the meantime.
  if (file === null) return
  const cutter = new LineCutter(STORED_LINE_BYTES_MAX)
  for await (const chunk of file.createReadStream({ highWaterMark: CHUNK_BYTES }))
    for (const text of cutter.feed(chunk as Buffer)) yield* parseLine(text)
}

function* parseLine(text: string): Generator<LogLine> {
  const [, atMs, code = '', line = ''] = /^(\d+(?:\.\d+)?) ([oeg]) (.*)$/s.exec(text) ?? []
  const stream = STREAMS[code]
  if (stream === 'gap' && /^\d+$/.test(line)) yield lostLines(Number(line), Number(atMs))
  else if (stream !== undefined) yield { atMs: Number(atMs), stream, line }
}

const countLines = async (path: string): Promise<number> => {
  let count = 0
  for await (const { lostCount = 1 } of linesIn(path)) count += lostCount
  return count
}
