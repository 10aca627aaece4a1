/**
 * The worker thread for the log's database, so that an fsync never blocks the event loop. It handles one job of
 * sqlite-log.ts at a time. Only this thread opens the files.
 */
import assert from 'node:assert'
import { closeSync, openSync, rmSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { parentPort, workerData } from 'node:worker_threads'
import { dropStartGarbage, keepCompiled } from '../../measures/memory-use.ts'
import { classifyError, type DiskError } from '../disk-failure.ts'
import type { LogWrite } from '../storage.ts'
import { DiskDamage, type LoadedLog, openLogDatabase } from './log-database.ts'
import { type PackedEntries, unpackEntries } from './packed-entries.ts'

export type WorkerOptions = { readonly directory: string; readonly bytesMax: number | null }

export type PackedWrite = Omit<LogWrite, 'entries'> & { readonly entries: PackedEntries }

/** `write` commits all its writes in one transaction. */
export type Job =
  | { readonly type: 'load' }
  | { readonly type: 'write'; readonly writes: readonly PackedWrite[] }
  | { readonly type: 'copy'; readonly directory: string }
  | { readonly type: 'close' }

export type JobResult =
  | ({ readonly type: 'done' } & LoadedLog)
  | { readonly type: 'failed'; readonly error: DiskError }

/** After this time without writes, the worker checkpoints and frees space. */
const IDLE_MS = 200

const port = parentPort
assert(port !== null, 'this file runs as a worker')
const options: WorkerOptions = workerData
const database = openLogDatabase(options)
keepCompiled()
dropStartGarbage()
let idleTimer: NodeJS.Timeout | undefined
let fatalError: DiskError | null = null

const toDiskError = (thrown: unknown): DiskError =>
  thrown instanceof DiskDamage
    ? thrown.error
    : classifyError(database.path, findCause(options.directory, thrown))

const unpacked = (write: PackedWrite): LogWrite => ({ ...write, entries: unpackEntries(write.entries) })

const maintain = (): void => {
  try {
    if (database.maintain()) idleTimer = setTimeout(maintain, 0)
  } catch (thrown) {
    const error = toDiskError(thrown)
    // If maintenance fails on a full disk, the next write reports that anyway. Any other error fails all later jobs.
    if (error.code !== 'E_DISK_FULL') fatalError = error
  }
}

const NOTHING: LoadedLog = { saved: null, notes: [] }

const run = (job: Job): LoadedLog => {
  switch (job.type) {
    case 'load':
      return database.load()
    case 'write':
      database.write(job.writes.map(unpacked))
      idleTimer = setTimeout(maintain, IDLE_MS)
      return NOTHING
    case 'copy':
      database.copyTo(job.directory)
      return NOTHING
    case 'close':
      database.close()
      return NOTHING
  }
}

port.on('message', (job: Job) => {
  clearTimeout(idleTimer)
  const reply = (result: JobResult): void => port.postMessage(result)
  if (fatalError !== null && job.type !== 'close') return reply({ type: 'failed', error: fatalError })
  try {
    reply({ type: 'done', ...run(job) })
  } catch (thrown) {
    const error = toDiskError(thrown)
    if (error.code === 'E_DISK_FAILED') fatalError = error
    reply({ type: 'failed', error })
  }
  if (job.type === 'close') port.close()
})

/** The size of the test file, which exceeds the page that SQLite failed to write. */
const BYTES = 64 * 1024
const FILE = 'space.tmp'

/**
 * The codes that may hide a full disk: SQLITE_IOERR_WRITE, and SQLITE_CANTOPEN, because a new file needs space too
 * (sqlite.org/rescode.html).
 */
const AMBIGUOUS_CODES: ReadonlySet<unknown> = new Set([778, 14])

/**
 * SQLite recognises only ENOSPC. It reports other causes, such as an exceeded quota (EDQUOT), as a generic write error
 * without the errno. If a full disk may have caused the SQLite error `thrown`, this writes a test file and returns the
 * system error of that write. Otherwise it returns `thrown`.
 */
const findCause = (directory: string, thrown: unknown): unknown => {
  const code = typeof thrown === 'object' && thrown !== null && 'errcode' in thrown ? thrown.errcode : null
  return AMBIGUOUS_CODES.has(code) ? (tryWrite(directory) ?? thrown) : thrown
}

const tryWrite = (directory: string): unknown => {
  const path = join(directory, FILE)
  try {
    const file = openSync(path, 'w', 0o600)
    try {
      for (let rest = BYTES; rest > 0; ) rest -= writeSync(file, Buffer.alloc(rest))
    } finally {
      closeSync(file)
    }
    return null
  } catch (thrown) {
    return thrown
  } finally {
    rmSync(path, { force: true })
  }
}
