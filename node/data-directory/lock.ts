/**
 * The exclusive lock on a data directory. A process must hold it before it reads or changes files there. The OS
 * releases it when the process exits, even after a crash.
 */
import { closeSync, existsSync, openSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { classifyError, failureOfDiskError } from '../consensus/disk-failure.ts'
import { Failure } from '../diagnostics/errors.ts'
import { socketPath } from '../files/paths.ts'
import { isSocketLive } from '../files/unix-socket.ts'

/**
 * The lock file. It is always empty, and never removed, because a new file with the same name would have a separate
 * lock. Node.js has no file locking API, so SQLite takes the lock. That needs no write, so it works on a full disk.
 */
const FILE = 'tutti.lock'
/** Older versions lock only their Raft log. */
const OLD_LOCKED_FILES = ['raft.db']

export type DirectoryLock = {
  /** Idempotent. */
  release(): void
}

/** The directory must exist. Throws E_CONFLICT if another process uses it. */
export const lockDirectory = async (directory: string): Promise<DirectoryLock> => {
  const path = join(directory, FILE)
  const isTaken =
    OLD_LOCKED_FILES.some(name => findLockHolder(join(directory, name)) !== null) ||
    (await isSocketLive(socketPath(directory)))
  if (isTaken) throw inUse(directory)
  let file: DatabaseSync | null = null
  try {
    // An existing file must not be opened here: closing any descriptor of a file releases this process's POSIX locks on
    // it.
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
    .map(name => findLockHolder(join(directory, name)))
    .find(one => one !== null)
  const holder = pid === undefined ? 'another process' : `process ${pid}`
  return new Failure('E_CONFLICT', {
    message: `the data directory ${directory} is in use by ${holder}`,
    why: 'two processes with the same files would corrupt the Raft log',
    try: `${pid === undefined ? 'stop that node' : `see what it is: ps -fp ${pid}, and stop it`}, or choose another directory with --data`,
    facts: { directory, pid: pid ?? null },
  })
}

/**
 * Returns the PID that holds a lock on the file, from proc_locks(5) on Linux. Null if there is none or it is unknown.
 * Does not open the file.
 */
export const findLockHolder = (path: string): number | null => {
  const file = statSync(path, { throwIfNoEntry: false })
  if (file === undefined) return null
  let locks: string
  try {
    locks = readFileSync('/proc/locks', 'utf8')
  } catch {
    return null
  }
  // Splits the device number as makedev(3) describes.
  const major = (file.dev >>> 8) & 0xfff
  const minor = (file.dev & 0xff) | ((file.dev >>> 12) & ~0xff)
  const fileId = `${hex(major)}:${hex(minor)}:${file.ino}`
  for (const line of locks.split('\n')) {
    const [, , , , pid, lockedId] = line.trim().split(/\s+/)
    if (lockedId === fileId && Number(pid) > 0) return Number(pid)
  }
  return null
}

const hex = (part: number): string => part.toString(16).padStart(2, '0')
