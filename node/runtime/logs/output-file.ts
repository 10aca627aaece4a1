/**
 * Log rotation for a file that a process appends to directly. The process cannot be made to reopen the file, so the
 * oldest lines are dropped by punching a hole, which loses no concurrent write. Where that is unsupported, it falls
 * back to copy and truncate.
 *
 * Positions are offsets into all bytes that the run has ever written. A sidecar file, `PATH.kept`, records the retained
 * range.
 */
import { execFile } from 'node:child_process'
import { closeSync, ftruncateSync, openSync, readSync, renameSync, writeFileSync, writeSync } from 'node:fs'
import { open, readFile, rm, stat, writeFile } from 'node:fs/promises'

/** The retained range of the output: everything from position `from` on. */
export type OutputRange = {
  readonly from: number
  /** The number of lines that were dropped before `from`. */
  readonly lostCount: number
  /** The position of the main file's first byte. Retained output before it is in the rotated file, `PATH.1`. */
  readonly origin: number
}

const CHUNK_BYTES = 64 * 1_024
/**
 * Above this size, the number of dropped lines is estimated. A program can print faster than its lines can be counted,
 * and a file may have grown without limit while the daemon was down.
 */
const COUNTED_BYTES_MAX = 32 * 1_024 * 1_024
const SAMPLE_BYTES = 1_024 * 1_024
/** File systems limit a file's length, including holes. The file is truncated before it reaches that limit. */
const LENGTH_MAX = 2 ** 40
const PUNCH_DEADLINE_MS = 10_000
const SIDECAR_LENGTH = 64
const LINE_FEED = 10

const rotatedOf = (path: string): string => `${path}.1`
const sidecarOf = (path: string): string => `${path}.kept`

const sizeOf = async (path: string): Promise<number> => (await stat(path).catch(() => null))?.size ?? 0

export const readRange = async (path: string): Promise<OutputRange> => {
  const sidecar = await readFile(sidecarOf(path), 'utf8').catch(() => '')
  const [, from, lostCount, origin] = /^(\d+) (\d+) (\d+) *\n$/.exec(sidecar) ?? []
  // Without a sidecar, nothing was dropped yet, or an older version rotated the file.
  if (origin === undefined) return { from: 0, lostCount: 0, origin: await sizeOf(rotatedOf(path)) }
  return { from: Number(from), lostCount: Number(lostCount), origin: Number(origin) }
}

/** The sidecar has a fixed length, so that it can be overwritten in place on a full disk. */
const formatSidecar = ({ from, lostCount, origin }: OutputRange): string =>
  `${`${from} ${lostCount} ${origin}`.padEnd(SIDECAR_LENGTH)}\n`

const writeSidecar = (path: string, range: OutputRange): Promise<void> =>
  writeFile(sidecarOf(path), formatSidecar(range), { flag: 'r+' }).catch((thrown: NodeJS.ErrnoException) => {
    if (thrown.code !== 'ENOENT') throw thrown
    return writeFile(sidecarOf(path), formatSidecar(range), { mode: 0o600 })
  })

/** Returns the current end position and the time of the last write. */
export const endOf = async (path: string, { origin }: OutputRange) => {
  const found = await stat(path).catch(() => null)
  return { end: origin + (found?.size ?? 0), atMs: found?.mtimeMs ?? 0 }
}

/** Reads one chunk from `position`. Returns an empty buffer at the end. */
export const readFrom = async (
  path: string,
  { origin }: OutputRange,
  position: number,
  bytesMax = CHUNK_BYTES,
): Promise<Buffer> => {
  if (position >= origin) return readPart(path, position - origin, bytesMax)
  const start = origin - (await sizeOf(rotatedOf(path)))
  return readPart(rotatedOf(path), position - start, Math.min(bytesMax, origin - position))
}

const readPart = async (path: string, at: number, bytesMax: number): Promise<Buffer> => {
  const file = await open(path, 'r').catch(() => null)
  if (file === null) return Buffer.alloc(0)
  try {
    const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(bytesMax), 0, bytesMax, at)
    return buffer.subarray(0, bytesRead)
  } finally {
    await file.close()
  }
}

async function* chunksOf(
  path: string,
  range: OutputRange,
  from: number,
  end: number,
): AsyncGenerator<Buffer> {
  for (let at = from; at < end; ) {
    const chunk = await readFrom(path, range, at, Math.min(CHUNK_BYTES, end - at))
    if (chunk.length === 0) return
    at += chunk.length
    yield chunk
  }
}

export const countLines = async (
  path: string,
  range: OutputRange,
  from: number,
  end: number,
): Promise<number> => {
  let count = 0
  for await (const chunk of chunksOf(path, range, from, end)) count += lineFeedsIn(chunk)
  return count
}

export const lineFeedsIn = (bytes: Buffer): number => {
  let count = 0
  for (let at = bytes.indexOf(LINE_FEED); at >= 0; at = bytes.indexOf(LINE_FEED, at + 1)) count++
  return count
}

/** Finds the start of the last `tail` lines before `end`, by scanning backwards in chunks. */
export const startOfTail = async (
  path: string,
  range: OutputRange,
  end: number,
  tail: number,
): Promise<number> => {
  let count = 0
  for (let stop = end; stop > range.from; ) {
    const start = Math.max(range.from, stop - CHUNK_BYTES, stop > range.origin ? range.origin : 0)
    const chunk = await readFrom(path, range, start, stop - start)
    for (
      let at = chunk.lastIndexOf(LINE_FEED);
      at >= 0;
      at = at === 0 ? -1 : chunk.lastIndexOf(LINE_FEED, at - 1)
    )
      if (start + at !== end - 1 && ++count >= tail) return start + at + 1
    stop = start
  }
  return range.from
}

/**
 * If more than twice `bytesMax` is retained, drops the oldest lines until about `bytesMax` remains. Returns whether it
 * dropped any.
 */
export const trim = async (path: string, bytesMax: number): Promise<boolean> => {
  const before = await readRange(path)
  const { end } = await endOf(path, before)
  if (end - before.from <= 2 * bytesMax) return false
  const from = await lineAfter(path, before, end - bytesMax, end)
  const measure = from - before.from > COUNTED_BYTES_MAX ? estimateLines : countLines
  const lostCount = before.lostCount + (await measure(path, before, before.from, from))
  const range = { ...before, from, lostCount }
  // Written first, so that readers can distinguish the hole from output.
  await writeSidecar(path, range)
  if (from < range.origin) return true
  const isShort = end - range.origin < LENGTH_MAX
  const isPunched = from === range.origin || (isShort && (await punch(path, from - range.origin)))
  if (isPunched) await rm(rotatedOf(path), { force: true })
  else await copyTruncate(path, range, end)
  return true
}

/** Extrapolates from samples at the start and the end of the range. */
const estimateLines: typeof countLines = async (path, range, from, end) => {
  const first = await countLines(path, range, from, from + SAMPLE_BYTES)
  const last = await countLines(path, range, end - SAMPLE_BYTES, end)
  return Math.round(((first + last) / (2 * SAMPLE_BYTES)) * (end - from))
}

const lineAfter = async (
  path: string,
  range: OutputRange,
  position: number,
  end: number,
): Promise<number> => {
  let at = position
  for await (const chunk of chunksOf(path, range, position, end - 1)) {
    const lineFeed = chunk.indexOf(LINE_FEED)
    if (lineFeed >= 0) return at + lineFeed + 1
    at += chunk.length
  }
  return position
}

/** Returns false if hole punching is unsupported by the file system, or by `fallocate` as in busybox. */
const punch = (path: string, bytes: number): Promise<boolean> =>
  new Promise(done => {
    const args = ['--punch-hole', '--offset', '0', '--length', String(bytes), path]
    execFile('fallocate', args, { timeout: PUNCH_DEADLINE_MS }, error => done(error === null))
  })

/**
 * Copies the retained output to the rotated file and truncates the main file. Anything written between the last read
 * and the truncation is lost, so that part is synchronous.
 */
const copyTruncate = async (path: string, range: OutputRange, end: number): Promise<void> => {
  const copy = `${rotatedOf(path)}.new`
  await writeFile(copy, chunksOf(path, range, range.from, end), { mode: 0o600 })
  let origin = range.from + (await sizeOf(copy))
  const source = openSync(path, 'r+')
  const target = openSync(copy, 'a')
  try {
    const chunk = Buffer.allocUnsafe(CHUNK_BYTES)
    for (let bytes = -1; bytes !== 0; origin += bytes) {
      bytes = readSync(source, chunk, 0, chunk.length, origin - range.origin)
      writeSync(target, chunk, 0, bytes)
    }
    ftruncateSync(source)
  } finally {
    closeSync(source)
    closeSync(target)
  }
  renameSync(copy, rotatedOf(path))
  writeFileSync(sidecarOf(path), formatSidecar({ ...range, origin }))
}

/** Reads a process's output incrementally, from a given position. */
export class OutputReader {
  readonly #path: string
  #position: number

  constructor(path: string, position: number) {
    this.#path = path
    this.#position = position
  }

  /** Yields all bytes written so far. If unread output was dropped, yields the new retained range before continuing. */
  async *read(): AsyncGenerator<Buffer | OutputRange> {
    const { end } = await endOf(this.#path, await readRange(this.#path))
    while (this.#position < end) {
      const before = await readRange(this.#path)
      const bytes = await readFrom(this.#path, before, Math.max(this.#position, before.from))
      const range = await readRange(this.#path)
      if (this.#position < range.from) {
        this.#position = range.from
        yield range
      } else if (range.origin === before.origin) {
        if (bytes.length === 0) return
        this.#position += bytes.length
        yield bytes
      }
      // Otherwise the file was truncated during the read, and the bytes may be from another position. The loop retries.
    }
  }
}
