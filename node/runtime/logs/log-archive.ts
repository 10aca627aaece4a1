/**
 * Archives the last logs of removed containers, such as those that a deploy has replaced. Keeping the container would
 * pin its image and files. So only the tail of its log stays, as one file below `archive/` in the data directory, for
 * as long as the cluster remembers the pod.
 */
import { mkdir, readdir, rename, rm, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { messageOf } from '../../diagnostics/errors.ts'
import type { Log } from '../../diagnostics/log.ts'
import type { ContainerKey, LogLine, Runtime } from '../runtime.ts'
import { encodeLine, linesIn } from './retained-logs.ts'
import { lastOf } from './text-lines.ts'

export type ArchiveLimits = {
  readonly linesMax: number
  readonly fileBytesMax: number
  /** The limit for the whole node. The oldest files are deleted first. */
  readonly totalBytesMax: number
}

const LIMITS: ArchiveLimits = {
  linesMax: 10_000,
  fileBytesMax: 2 * 1024 * 1024,
  totalBytesMax: 128 * 1024 * 1024,
}
/** Sizes are rounded up to this, so that the limit also bounds the number of small files. */
const BLOCK_BYTES = 4_096
/** The timeout for reading the logs. It is short because the pod's replacement may be waiting. */
const READ_MS_MAX = 5_000

export type ArchiveOptions = {
  /** The node's data directory. */
  readonly directory: string
  readonly log: Log
  /**
   * Whether clients can still request a pod's logs. Null if that is not known yet, in which case nothing is deleted.
   */
  isReadable(pod: string): boolean | null
  readonly limits?: ArchiveLimits
}

type Entry = {
  readonly pod: string
  readonly container: string
  readonly run: string
  readonly bytes: number
}

/** The comma is a safe separator, because the parts are URL-encoded. */
const fileNameOf = ({ pod, container, run }: Omit<Entry, 'bytes'>): string =>
  [pod, container, run].map(encodeURIComponent).join(',')

const idOf = ({ pod, container }: Pick<Entry, 'pod' | 'container'>): string => `${pod}/${container}`

/** Wraps a runtime so that `runs` and `logs` also cover the last run of removed containers. */
export const withLogArchive = (runtime: Runtime, options: ArchiveOptions): Runtime => {
  const { log, isReadable, limits = LIMITS } = options
  const folder = join(options.directory, 'archive')
  const pathOf = (entry: Omit<Entry, 'bytes'>): string => join(folder, fileNameOf(entry))
  let loading: Promise<Map<string, Entry>> | null = null
  /** Oldest first. */
  const entries = (): Promise<Map<string, Entry>> => {
    loading ??= loadEntries(folder)
    return loading
  }

  const find = async (key: ContainerKey): Promise<Entry | undefined> =>
    isReadable(key.pod) === false ? undefined : (await entries()).get(idOf(key))

  const prune = async (): Promise<void> => {
    const all = await entries()
    const evicted: Entry[] = []
    let bytes = 0
    for (const entry of [...all.values()].reverse()) {
      const isWanted = isReadable(entry.pod) !== false
      if (isWanted) bytes += Math.ceil(Math.max(1, entry.bytes) / BLOCK_BYTES) * BLOCK_BYTES
      if (!isWanted || bytes > limits.totalBytesMax) evicted.push(entry)
    }
    for (const entry of evicted) all.delete(idOf(entry))
    for (const entry of evicted) await rm(pathOf(entry), { force: true }).catch(() => undefined)
  }

  const archive = async (key: ContainerKey): Promise<void> => {
    const all = await entries()
    if (isReadable(key.pod) !== true || all.has(idOf(key))) return
    const run = (await runtime.runs(key)).at(-1)
    if (run === undefined) return
    const signal = AbortSignal.timeout(READ_MS_MAX)
    const lines = runtime.logs(key, { run, follow: false, tail: limits.linesMax + 1, signal })
    const content = await encodeEnd(lines, limits, signal)
    const entry = { pod: key.pod, container: key.container, run, bytes: content.length }
    await mkdir(folder, { recursive: true, mode: 0o700 })
    // Atomic write. A leftover draft has too many name parts, so the next daemon start deletes it.
    const draft = `${pathOf(entry)},draft`
    try {
      await writeFile(draft, content, { mode: 0o600 })
      await rename(draft, pathOf(entry))
    } finally {
      await rm(draft, { force: true })
    }
    all.set(idOf(entry), entry)
    await prune()
  }

  return {
    ...runtime,
    async remove(key) {
      // A full disk loses the logs, but does not block a deploy.
      await archive(key).catch(thrown =>
        log.warn('the logs of a removed container could not be archived', {
          pod: key.podName,
          error: messageOf(thrown),
        }),
      )
      return runtime.remove(key)
    },
    async list() {
      const found = await runtime.list()
      await prune()
      return found
    },
    async runs(key) {
      const current = await runtime.runs(key)
      const entry = current.length > 0 ? undefined : await find(key)
      return entry === undefined ? current : [entry.run]
    },
    async *logs(key, how) {
      const entry = await find(key)
      if (entry === undefined || (how.run ?? entry.run) !== entry.run) return yield* runtime.logs(key, how)
      const lines = linesIn(pathOf(entry))
      yield* how.tail === null ? lines : lastOf(lines, how.tail)
    },
  }
}

const loadEntries = async (folder: string): Promise<Map<string, Entry>> => {
  const found: (Entry & { readonly atMs: number })[] = []
  for (const name of await readdir(folder).catch(() => [])) {
    const path = join(folder, name)
    try {
      const [pod = '', container = '', run, more] = name.split(',').map(decodeURIComponent)
      const { size, mtimeMs } = await stat(path)
      if (run === undefined || more !== undefined) await rm(path)
      else found.push({ pod, container, run, bytes: size, atMs: mtimeMs })
    } catch {
      // Not a file of the archive.
    }
  }
  return new Map(found.sort((a, b) => a.atMs - b.atMs).map(entry => [idOf(entry), entry]))
}

/** Encodes the last lines that fit the limits, with a marker line for each gap. Memory use stays within the limits. */
const encodeEnd = async (
  lines: AsyncIterable<LogLine>,
  { linesMax, fileBytesMax }: ArchiveLimits,
  signal: AbortSignal,
): Promise<Buffer> => {
  const tail: Buffer[] = []
  let bytes = 0
  let cutAtMs: number | null = null
  let lastAtMs = 0
  for await (const line of lines) {
    const encoded = encodeLine(line)
    tail.push(encoded)
    bytes += encoded.length
    lastAtMs = line.atMs
    while (tail.length > linesMax || bytes > fileBytesMax) {
      const dropped = tail.shift() as Buffer
      bytes -= dropped.length
      cutAtMs = Number.parseFloat(dropped.toString('latin1', 0, 32))
    }
  }
  const gap = (atMs: number, line: string): Buffer => encodeLine({ atMs, stream: 'gap', line })
  return Buffer.concat([
    ...(cutAtMs === null
      ? []
      : [gap(cutAtMs, 'earlier lines are missing: a replaced pod keeps the end of its output')]),
    ...tail,
    ...(signal.aborted ? [gap(lastAtMs, 'the rest is missing: the engine took too long to return it')] : []),
  ])
}
