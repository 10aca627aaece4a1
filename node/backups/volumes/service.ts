/** Implements `VolumeBackups`: the queues and limits of this node's jobs, its schedule, and the cleanup after crashes. */
import { VOLUME_KIND } from '../../../scheduler/index.ts'
import { Failure, messageOf } from '../../diagnostics/errors.ts'
import { createKeyedLock } from '../../runtime/keyed-lock.ts'
import { backUp } from './back-up.ts'
import { findLatestOfLost, isLost } from './choose.ts'
import { runHook } from './hooks.ts'
import type { JobDeps } from './job-deps.ts'
import { listBackups } from './list.ts'
import { cleanUpRestore, restore } from './restore.ts'
import { type Attempt, findDueGroups } from './schedule.ts'
import { repositoryPathOf } from './snapshots.ts'
import type { VolumeBackups } from './volume-backups.ts'

/** The limit for each kind of job. restic uses all cores, and the node's pods need them too. */
const RUNNING_MAX = 2
/** The limit of running and waiting requests for each kind of job. */
const REQUESTS_MAX = 32
/** The longest pause between checks of the schedule. It bounds the delay after the wall clock has jumped. */
const CHECK_MS_MAX = 60_000
/** Debounces changes of the state. */
const CHECK_MS_MIN = 1_000

export type VolumeBackupService = VolumeBackups & {
  /** Call it when a volume with a schedule has changed. */
  wake(): void
  /** Resolves when no job is running. */
  idle(): Promise<unknown>
}

export const createVolumeBackups = (deps: JobDeps): VolumeBackupService => {
  const { self, consensus, targets, journal, clock, log, stopped } = deps
  const jobs = new Set<Promise<unknown>>()

  const track = <Result>(job: Promise<Result>): Promise<Result> => {
    const settled: Promise<unknown> = job.catch(() => undefined).then(() => jobs.delete(settled))
    jobs.add(settled)
    return job
  }

  /** Returns a queue in which jobs run one at a time for each volume, and RUNNING_MAX at a time in all. */
  const createQueue = (what: string) => {
    const locks = createKeyedLock({ concurrencyMax: RUNNING_MAX })
    let count = 0
    return async <Result>(names: readonly string[], job: () => Promise<Result>): Promise<Result> => {
      if (count >= REQUESTS_MAX)
        throw new Failure('E_BUSY', {
          message: `${REQUESTS_MAX} ${what} are waiting on this node`,
          try: 'try again later',
        })
      // Locks are taken in sorted order, so that overlapping groups cannot deadlock.
      const lockAll = ([name = '', ...rest]: readonly string[]): Promise<Result> =>
        rest.length > 0
          ? locks.withLock(name, () => lockAll(rest))
          : locks.limited(name, () => {
              stopped.throwIfAborted()
              return job()
            })
      count++
      try {
        return await track(lockAll([...new Set(names)].sort()))
      } finally {
        count--
      }
    }
  }
  // Separate queues, so that a restore never waits for backups.
  const [writes, restores, listings] = [
    createQueue('backups'),
    createQueue('restores'),
    createQueue('listings'),
  ]

  const attempts = new Map<string, Attempt>()
  const scheduled = new Set<readonly string[]>()
  let isCleaning = false
  let timer: { readonly atMs: number; cancel(): void } | null = null

  const checkIn = (delayMs: number): void => {
    const atMs = clock.monotonicMs() + delayMs
    if (stopped.aborted || (timer !== null && timer.atMs <= atMs)) return
    timer?.cancel()
    timer = { atMs, cancel: clock.after(delayMs, check) }
  }

  const runScheduled = async (names: readonly string[]): Promise<void> => {
    scheduled.add(names)
    const order = { names, target: null, isScheduled: true, isVerified: false }
    // `backUp` logs and records its failures.
    const isFailed = await writes(names, () => backUp(deps, order, () => undefined)).then(
      () => false,
      () => true,
    )
    for (const name of names) attempts.set(name, { atMs: clock.wallMs(), isFailed })
    scheduled.delete(names)
    checkIn(0)
  }

  const cleanUp = async (): Promise<void> => {
    isCleaning = true
    for (const [id, cleanup] of journal.abandoned())
      try {
        if (cleanup.type === 'restore') await cleanUpRestore(deps, id, cleanup)
        // One attempt, because the hook's container may be gone for good.
        else
          await writes([cleanup.volume], () =>
            runHook(deps, 'after', cleanup).finally(() => journal.remove(id)),
          )
      } catch (thrown) {
        log.warn('failed to clean up after a backup or restore', { error: messageOf(thrown) })
      }
    isCleaning = false
  }

  const check = (): void => {
    timer = null
    const state = consensus.state()
    const hasCleanups = journal.abandoned().length > 0
    if (hasCleanups && !isCleaning) void track(cleanUp())
    for (const name of attempts.keys())
      if (VOLUME_KIND.get(state, name)?.spec.node !== self) attempts.delete(name)
    const nowMs = clock.wallMs()
    const { groups, nextMs } = findDueGroups(state, { self, nowMs, attempts })
    // The other groups wait here instead of in the queue, so that a user's backup is next.
    const free = groups.filter(names => ![...scheduled].flat().some(name => names.includes(name)))
    for (const names of free.slice(0, RUNNING_MAX - scheduled.size)) void runScheduled(names)
    if (hasCleanups || Number.isFinite(nextMs)) checkIn(Math.min(CHECK_MS_MAX, nextMs - nowMs))
  }
  stopped.addEventListener('abort', () => timer?.cancel())
  checkIn(0)

  const service: VolumeBackupService = {
    list: query => listings([query.name], () => listBackups(deps, query)),
    backUp: (order, report) => writes(order.names, () => backUp(deps, order, report)),
    restore(order, report) {
      const names = order.volumes.map(({ name }) => name)
      report({ volume: names.join(', '), phase: 'waiting' })
      return restores(names, () => restore(deps, order, report)).finally(service.wake)
    },
    async restoreLatest(name, signal) {
      const backups = await findLatestOfLost(service, consensus.state(), { name, target: null, signal })
      const volumes = backups.map(from => ({ name: from.volume, from }))
      const order = { volumes, isInPlace: true, isForced: true, signal }
      // A user may have restored the volume meanwhile.
      const restoreLost = async (): Promise<void> => {
        if (volumes.every(each => isLost(consensus.state(), each.name)))
          await restore(deps, order, () => undefined)
      }
      if (volumes.length > 0)
        await restores(
          backups.map(({ volume }) => volume),
          restoreLost,
        ).finally(service.wake)
    },
    remove: ({ volume, location, snapshot }) =>
      writes([volume], async () => {
        const repository = await targets.openForChanging(location, repositoryPathOf(volume))
        await repository
          .run(['forget', snapshot, '--prune'], { signal: stopped })
          .finally(() => repository.close())
      }),
    wake: () => checkIn(CHECK_MS_MIN),
    idle: () => Promise.all(jobs),
  }
  return service
}
