/**
 * `LogStore` on top of the SQLite worker. All waiting writes share the next transaction (group commit), so that many
 * proposals cost one fsync.
 */
import { Worker } from 'node:worker_threads'
import type { SavedState } from '../../../raft/index.ts'
import { type ErrorText, Failure, messageOf } from '../../diagnostics/errors.ts'
import type { Log } from '../../diagnostics/log.ts'
import { workerEnvironment } from '../../measures/memory-use.ts'
import { failureOfDiskError } from '../disk-failure.ts'
import type { LogStore, LogWrite } from '../storage.ts'
import { buffersOf, packEntries } from './packed-entries.ts'
import type { Job, JobResult, PackedWrite, WorkerOptions } from './sqlite-worker.ts'

/** Limits the writes in one transaction, and so the latency of the first one. */
const GROUP_WRITES_MAX = 512
/**
 * Caps the worker's young generation, which V8 would size at 48 MB. The worker holds only the data that it is writing.
 */
const YOUNG_MB_MAX = 4

type Waiting = {
  readonly job: Job
  resolve(saved: SavedState | null): void
  reject(failure: Failure): void
}

export type SqliteLog = LogStore & {
  /**
   * Copies the files, including queued writes, into an existing directory. The copy is durable when the promise
   * resolves.
   */
  copyTo(directory: string): Promise<void>
}

/** Creates `directory` if it is missing. `bytesMax` limits the size of the database file, and null means no limit. */
export const openSqliteLog = (options: {
  readonly directory: string
  readonly bytesMax?: number | null
  readonly log: Log
}): SqliteLog => {
  const workerData: WorkerOptions = { directory: options.directory, bytesMax: options.bytesMax ?? null }
  const worker = new Worker(new URL('./sqlite-worker.ts', import.meta.url), {
    workerData,
    name: 'raft-log',
    env: workerEnvironment(),
    resourceLimits: { maxYoungGenerationSizeMb: YOUNG_MB_MAX },
  })
  const queue: Waiting[] = []
  let running: readonly Waiting[] = []
  /**
   * While set, writes are rejected with this failure until the next load. A write after a failed one would leave a gap.
   */
  let broken: Failure | null = new Failure('E_DISK_FAILED', 'the log was not loaded yet')
  let closing: Promise<void> | null = null
  let hasExited = false

  const next = (): readonly Waiting[] => {
    const isWrite = (waiting: Waiting | undefined): boolean => waiting?.job.type === 'write'
    let count = 1
    if (isWrite(queue[0])) while (count < GROUP_WRITES_MAX && isWrite(queue[count])) count += 1
    return queue.splice(0, count)
  }

  const pump = (): void => {
    while (running.length === 0 && queue.length > 0) {
      const group = next()
      const first = group[0]!.job
      if (first.type === 'write' && broken !== null) {
        for (const waiting of group) waiting.reject(broken)
        continue
      }
      running = group
      const job = first.type === 'write' ? merge(group) : first
      worker.postMessage(job, transferList(job))
    }
  }

  worker.on('message', (result: JobResult) => {
    const group = running
    running = []
    const first = group[0]?.job
    if (result.type === 'failed') {
      const failure = failureOfDiskError(result.error)
      broken = failure
      options.log.error('disk', { code: failure.code, message: failure.message })
      for (const waiting of group) waiting.reject(failure)
    } else {
      if (first?.type === 'load') broken = null
      for (const note of result.notes) options.log.info('disk', { note })
      for (const waiting of group) waiting.resolve(result.saved)
    }
    pump()
  })

  const onExit = (cause: string): void => {
    hasExited = true
    const failure = new Failure('E_DISK_FAILED', `the disk worker ended: ${cause}`)
    for (const waiting of [...running, ...queue.splice(0)]) {
      if (waiting.job.type === 'close') waiting.resolve(null)
      else waiting.reject(failure)
    }
    running = []
  }
  const terminate = async (): Promise<void> => void (await worker.terminate())
  worker.on('error', thrown => onExit(messageOf(thrown)))
  worker.on('exit', code => onExit(`exit ${code}`))

  const enqueue = (job: Job): Promise<SavedState | null> =>
    new Promise((resolve, reject) => {
      if (hasExited) return reject(new Failure('E_DISK_FAILED', CLOSED))
      queue.push({ job, resolve, reject })
      pump()
    })

  return {
    load: () =>
      closing === null ? enqueue({ type: 'load' }) : Promise.reject(new Failure('E_DISK_FAILED', CLOSED)),
    async write(write) {
      if (closing !== null) throw new Failure('E_DISK_FAILED', CLOSED)
      await enqueue({ type: 'write', writes: [packed(write)] })
    },
    async copyTo(directory) {
      if (closing !== null) throw new Failure('E_DISK_FAILED', CLOSED)
      await enqueue({ type: 'copy', directory })
    },
    close() {
      closing ??= hasExited ? Promise.resolve() : enqueue({ type: 'close' }).then(terminate)
      return closing
    },
  }
}

const CLOSED: ErrorText = { message: 'the log is closed', why: 'the node is stopping' }

const merge = (group: readonly Waiting[]): Job => ({
  type: 'write',
  writes: group.flatMap(({ job }) => (job.type === 'write' ? job.writes : [])),
})

const packed = (write: LogWrite): PackedWrite => ({ ...write, entries: packEntries(write.entries) })

const transferList = (job: Job): ArrayBuffer[] =>
  job.type === 'write' ? job.writes.flatMap(({ entries }) => buffersOf(entries)) : []
