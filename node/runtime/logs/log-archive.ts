/**
 * The last output of containers that were removed, such as those that a deploy has replaced. A container pins its image and its files, so
 * only the end of its log stays: one file below `archive/` in the data directory, for as long as the cluster remembers the pod.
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
  /** Of the whole node. The oldest files go first. */
  readonly totalBytesMax: number
}

const LIMITS: ArchiveLimits = {
  linesMax: 10_000,
  fileBytesMax: 2 * 1024 * 1024,
  totalBytesMax: 128 * 1024 * 1024,
}
/** What a file costs at least, so that many small ones are limited, too. */
const BLOCK_BYTES = 4_096
/** The successor of a pod may be waiting. */
const READ_MS_MAX = 5_000

export type ArchiveOptions = {
  /** The node's data directory. */
  readonly directory: string
  readonly log: Log
  /** Whether somebody may read the output of a pod. Null: not known yet, so nothing is deleted. */
  isReadable(pod: string): boolean | null
  readonly limits?: ArchiveLimits
}

type Entry = {
  readonly pod: string
  readonly container: string
  readonly run: string
  readonly bytes: number
}

/** No part has a comma once it is encoded. */
const fileNameOf = ({ pod, container, run }: Omit<Entry, 'bytes'>): string =>
  [pod, container, run].map(encodeURIComponent).join(',')

const idOf = ({ pod, container }: Pick<Entry, 'pod' | 'container'>): string => `${pod}/${container}`

/** The same runtime, whose `runs` and `logs` also know the last run of removed containers. */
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
    const doomed: Entry[] = []
    let bytes = 0
    for (const entry of [...all.values()].reverse()) {
      const isWanted = isReadable(entry.pod) !== false
      if (isWanted) bytes += Math.ceil(Math.max(1, entry.bytes) / BLOCK_BYTES) * BLOCK_BYTES
      if (!isWanted || bytes > limits.totalBytesMax) doomed.push(entry)
    }
    for (const entry of doomed) all.delete(idOf(entry))
    for (const entry of doomed) await rm(pathOf(entry), { force: true }).catch(() => undefined)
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
    // Atomic write. The name of a leftover has too many parts, and it is deleted at the next start.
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
      // A full disk costs the output, and does not hold up a deploy.
      await archive(key).catch(thrown =>
        log.warn('the output of a removed container could not be kept', {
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
      const present = await runtime.runs(key)
      const entry = present.length > 0 ? undefined : await find(key)
      return entry === undefined ? present : [entry.run]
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

/** The last lines within the limits, with a line for each gap. Holds no more than the limits in memory. */
const encodeEnd = async (
  lines: AsyncIterable<LogLine>,
  { linesMax, fileBytesMax }: ArchiveLimits,
  signal: AbortSignal,
): Promise<Buffer> => {
  const kept: Buffer[] = []
  let bytes = 0
  let cutAtMs: number | null = null
  let lastAtMs = 0
  for await (const line of lines) {
    const encoded = encodeLine(line)
    kept.push(encoded)
    bytes += encoded.length
    lastAtMs = line.atMs
    while (kept.length > linesMax || bytes > fileBytesMax) {
      const dropped = kept.shift() as Buffer
      bytes -= dropped.length
      cutAtMs = Number.parseFloat(dropped.toString('latin1', 0, 32))
    }
  }
  const gap = (atMs: number, line: string): Buffer => encodeLine({ atMs, stream: 'gap', line })
  return Buffer.concat([
    ...(cutAtMs === null
      ? []
      : [gap(cutAtMs, 'earlier lines are missing: a replaced pod keeps the end of its output')]),
    ...kept,
    ...(signal.aborted ? [gap(lastAtMs, 'the rest is missing: the engine took too long to return it')] : []),
  ])
}
