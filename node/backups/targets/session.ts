/** An open repository on this machine: its scratch directory, cache and tunnel, and the rules for each run of restic. */
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { Clock } from '../../async/clock.ts'
import { pause } from '../../async/stream.ts'
import { hasCode } from '../../diagnostics/errors.ts'
import type { ResticCache } from '../restic/cache.ts'
import { fullFailure } from '../restic/errors.ts'
import { type RunOptions, runRestic } from '../restic/run.ts'
import type { Backend } from './backend.ts'
import { measureSpareBytes, RESERVE_REASON, removePartialPacks } from './disk-reserve.ts'

export type Connection = Backend & {
  /** The directory on this node's disk that has the repository. Backups stop at the disk's reserve. */
  readonly disk?: string
  /** The repository itself, if it is on this node's disk. */
  readonly directory?: string
  /** Aborts with a Failure when the tunnel to another node cannot be opened. */
  readonly broken?: AbortSignal
  close?(): void
}

export type SessionOptions = {
  readonly subject: string
  /** Names the repository's cache. */
  readonly id: string
  readonly password: string
  readonly keyId: string | undefined
  readonly isReadOnly: boolean
  connect(scratch: string): Promise<Connection>
}

export type SessionDeps = {
  readonly scratchRoot: string
  readonly cache: ResticCache
  readonly clock: Clock
  /** Aborts when the daemon stops. */
  readonly stopped: AbortSignal
}

export type Session = {
  run(args: readonly string[], options?: RunOptions): Promise<Buffer>
  close(): Promise<void>
}

const DISK_CHECK_MS = 100
/** Outlasts the short exclusive locks of `forget` and `key remove`. */
const LOCK_ATTEMPTS_MAX = 4
const LOCK_RETRY_MS = 3_000

export const openSession = async (deps: SessionDeps, options: SessionOptions): Promise<Session> => {
  const { subject, password, keyId, isReadOnly } = options
  const { clock } = deps
  await mkdir(deps.scratchRoot, { recursive: true, mode: 0o700 })
  const scratch = await mkdtemp(join(deps.scratchRoot, 'run-'))
  const removeScratch = () => rm(scratch, { recursive: true, force: true }).catch(() => undefined)
  const cache = await deps.cache.acquire(options.id)
  const connection = await options.connect(scratch).catch(async (thrown: unknown) => {
    await Promise.all([removeScratch(), cache.release()])
    throw thrown
  })
  const access = {
    ...connection,
    subject,
    env: {
      ...connection.env,
      RESTIC_PASSWORD: password,
      RESTIC_CACHE_DIR: cache.path,
      TMPDIR: scratch,
      ...(keyId ? { RESTIC_KEY_HINT: keyId } : {}),
    },
    // Reads bypass the cache, so that they notice a damaged repository.
    options: [...connection.options, ...(isReadOnly ? ['--no-lock', '--no-cache'] : [])],
    secrets: [...connection.secrets, password],
  }

  const runOnce = async (args: readonly string[], given: RunOptions): Promise<Buffer> => {
    const { disk, broken } = connection
    const watch = disk !== undefined && args.includes('backup') ? await watchDisk(disk, subject, clock) : null
    const signals = [deps.stopped, given.signal, broken, watch?.full].filter(each => each !== undefined)
    try {
      return await runRestic(access, args, { ...given, signal: AbortSignal.any(signals) }, clock)
    } finally {
      watch?.stop()
    }
  }

  const runUnlocked = async (args: readonly string[], given: RunOptions): Promise<Buffer> => {
    const signal = given.signal ?? deps.stopped
    for (let attempt = 1; ; attempt++) {
      try {
        return await runOnce(args, given)
      } catch (thrown) {
        if (isReadOnly || !hasCode(thrown, 'E_BACKUP_LOCKED') || attempt === LOCK_ATTEMPTS_MAX) throw thrown
      }
      // Removes only the locks of processes that have exited, and locks that were not refreshed for 30 minutes.
      if (attempt === 1) await runOnce(['unlock'], { signal })
      else await pause(clock, LOCK_RETRY_MS, signal)
    }
  }

  let closing: Promise<unknown> | undefined
  return {
    async run(args, given = {}) {
      try {
        return await runUnlocked(args, given)
      } catch (thrown) {
        // Releases the space that the incomplete backup took. No snapshot refers to that data.
        if (hasCode(thrown, 'E_BACKUP_FULL') && args.includes('backup')) {
          // First, because prune needs space for its lock.
          if (connection.directory !== undefined)
            await removePartialPacks(connection.directory).catch(() => undefined)
          await runOnce(['prune', '--max-repack-size', '0'], {}).catch(() => undefined)
        }
        throw thrown
      }
    },
    async close() {
      connection.close?.()
      closing ??= Promise.all([removeScratch(), cache.release()])
      await closing
    },
  }
}

/** `full` aborts when the disk's free space falls to its reserve. */
const watchDisk = async (path: string, subject: string, clock: Clock) => {
  const full = new AbortController()
  let isStopped = false
  const check = async (): Promise<void> => {
    // restic reports a disk that cannot be read.
    const spareBytes = await measureSpareBytes(path).catch(() => 0)
    if (spareBytes < 0) full.abort(fullFailure(subject, RESERVE_REASON))
    else if (!isStopped) clock.after(DISK_CHECK_MS, check)
  }
  await check()
  const stop = (): void => {
    isStopped = true
  }
  return { full: full.signal, stop }
}
