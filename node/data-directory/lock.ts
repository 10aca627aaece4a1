/**
 * The lock of a data directory. A process must hold it before it reads or changes files there. The system releases it when the process
 * ends, even after a crash.
 */
import { closeSync, existsSync, openSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { classifyError, failureOfDiskError } from '../consensus/disk-failure.ts'
import { Failure } from '../diagnostics/errors.ts'
import { socketPath } from '../files/paths.ts'
import { isAnswering } from '../files/unix-socket.ts'

/**
 * Always empty. It is never removed, because a new file with the same name would have another lock. Node has no function for file locks, so
 * SQLite takes it. SQLite writes nothing for that, so it works on a full disk.
 */
const FILE = 'tutti.lock'
/** Older programs only lock their log. */
const OLD_LOCKED_FILES = ['raft.db']

export type DirectoryLock = {
  /** Idempotent. */
  release(): void
}

/** The directory must exist. Throws E_CONFLICT if another process uses it. */
export const lockDirectory = async (directory: string): Promise<DirectoryLock> => {
  const path = join(directory, FILE)
  const isTaken =
    OLD_LOCKED_FILES.some(name => holderOf(join(directory, name)) !== null) ||
    (await isAnswering(socketPath(directory)))
  if (isTaken) throw inUse(directory)
  let file: DatabaseSync | null = null
  try {
    // An existing file must not be opened here: closing it would release a lock of this process.
    if (!existsSync(path)) closeSync(openSync(path, 'a', 0o600))
    file = new DatabaseSync(path)
    file.exec('PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = MEMORY; BEGIN EXCLUSIVE')
  } catch (thrown) {
    file?.close()
    const failure = failureOfDiskError(classifyError(path, thrown))
    throw failure.code === 'E_CONFLICT' ? inUse(directory) : failure
  }
  const locked = file
  return { release: () => void (locked.isOpen && locked.close()) }
}

const inUse = (directory: string): Failure => {
  const pid = [FILE, ...OLD_LOCKED_FILES]
    .map(name => holderOf(join(directory, name)))
    .find(one => one !== null)
  const who = pid === undefined ? 'another process' : `process ${pid}`
  return new Failure(
    'E_CONFLICT',
    {
      message: `the data directory ${directory} is in use by ${who}`,
      why: 'two programs with the same files would destroy the log of the node',
      try: `${pid === undefined ? 'stop that node' : `see what it is: ps -fp ${pid}, and stop it`}, or choose another directory with --data`,
    },
    { facts: { directory, pid: pid ?? null } },
  )
}

/** The process with a lock on the file, on Linux (proc_locks(5)); null: none, or unknown. Does not open the file. */
export const holderOf = (path: string): number | null => {
  const file = statSync(path, { throwIfNoEntry: false })
  if (file === undefined) return null
  let locks: string
  try {
    locks = readFileSync('/proc/locks', 'utf8')
  } catch {
    return null
  }
  // makedev(3)
  const major = (file.dev >>> 8) & 0xfff
  const minor = (file.dev & 0xff) | ((file.dev >>> 12) & ~0xff)
  const place = `${hex(major)}:${hex(minor)}:${file.ino}`
  for (const line of locks.split('\n')) {
    const [, , , , pid, where] = line.trim().split(/\s+/)
    if (where === place && Number(pid) > 0) return Number(pid)
  }
  return null
}

const hex = (part: number): string => part.toString(16).padStart(2, '0')
