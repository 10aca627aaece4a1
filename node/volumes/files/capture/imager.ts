/**
 * Updates the images of a group of volumes to one instant, like the pre-copy of a live migration: passes while the pods
 * run, and a final pass while they are paused. The result counts only if nothing could write during the final pass.
 */
import type { Clock } from '../../../async/clock.ts'
import { conflict, Failure } from '../../../diagnostics/errors.ts'
import { createKeyedLock } from '../../../runtime/keyed-lock.ts'
import type { VolumeUser, VolumeUsers } from '../../../runtime/pod-sandbox.ts'
import { type HashSet, StampMemory } from '../changes.ts'
import type { CaptureOptions } from '../volume-files.ts'
import { type Mirror, supportsReflinks } from './large-files.ts'
import { isUnchanged, runPass } from './pass.ts'
import type { Patcher } from './patcher.ts'
import { type Pause, preparePause } from './pause.ts'

/** Preparing passes repeat until one is this short, so that little has changed during the last one. */
const SHORT_PASS_MS = 5_000
const PREPARING_PASSES_MAX = 3
/** Limits both the pauses of one capture, and the final passes in one pause. */
const ATTEMPTS_MAX = 3
/** An older image has probably left the page cache, and the pause must not wait for the disk. */
const CACHED_MS = 60_000

export type Subject = { readonly name: string; readonly live: string; readonly image: string }
export type Instant = { readonly asOfMs: number; readonly pausedMs: number }
export type ImagerDeps = {
  readonly users: VolumeUsers
  readonly patcher: Patcher
  readonly clock: Clock
  readonly pauseMsMax: number
}

/** `ageMs` is the time since these images were last updated. */
export type Imager = (
  subjects: readonly Subject[],
  options: CaptureOptions & { readonly ageMs: number },
) => Promise<Instant>

type Job = Subject & Mirror & { stamps: HashSet; digest: bigint; hasLargeFiles: boolean }

export const createImager = ({ users, patcher, clock, pauseMsMax }: ImagerDeps): Imager => {
  const memory = new StampMemory()
  /** One pause at a time: a container may use several groups, and each pause is shorter with all CPUs. */
  const { withLock } = createKeyedLock({ concurrencyMax: 1 })

  const pass = async (
    jobs: readonly Job[],
    options: Omit<Parameters<typeof runPass>[2], 'patcher'>,
  ): Promise<void> => {
    for (const job of jobs) Object.assign(job, await runPass(job, job.stamps, { ...options, patcher }))
  }

  const listWriters = async (jobs: readonly Job[]): Promise<readonly VolumeUser[]> =>
    (await users.list(jobs.map(({ name, live }) => ({ name, path: live })))).filter(
      ({ canWrite }) => canWrite,
    )

  const hasNewWriter = async (jobs: readonly Job[], writers: readonly VolumeUser[]): Promise<boolean> =>
    (await listWriters(jobs)).some(({ id }) => writers.every(writer => writer.id !== id))

  /** Returns false if the files keep changing, if a process was continued, or if another container has started. */
  const passUntilStable = async (
    jobs: readonly Job[],
    writers: readonly VolumeUser[],
    pause: Pause | null,
    signal: AbortSignal,
  ): Promise<boolean> => {
    const work = { isUrgent: pause !== null, signal }
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      // A command that was executed in the container since the last attempt stops too.
      await pause?.stop(signal)
      await pass(jobs, { ...work, isFinal: true, skipsBusyFiles: false })
      const results = await Promise.all(jobs.map(({ live, digest }) => isUnchanged(live, digest, work)))
      if (pause?.isIntact() === false) return false
      if (results.every(Boolean)) return true
      if (await hasNewWriter(jobs, writers)) return false
    }
    return false
  }

  /** Returns null if something may have written meanwhile, such as a pod that has just started. */
  const finish = async (
    jobs: readonly Job[],
    writers: readonly VolumeUser[],
    signal: AbortSignal,
  ): Promise<Instant | null> => {
    signal.throwIfAborted()
    const pause =
      writers.length === 0 ? null : await preparePause(writers, { users, clock, limitMs: pauseMsMax })
    const [asOfMs, beganMs] = [clock.wallMs(), clock.monotonicMs()]
    const overdue = new AbortController()
    const cancel = clock.after(pauseMsMax, () => pause !== null && overdue.abort(tooLong(jobs, pauseMsMax)))
    const limited = AbortSignal.any([signal, overdue.signal])
    // The pods do not wait until the pass has noticed the abort.
    const resume = (): void => void pause?.resume()
    limited.addEventListener('abort', resume)
    try {
      if (!(await passUntilStable(jobs, writers, pause, limited))) return null
      limited.throwIfAborted()
    } finally {
      cancel()
      limited.removeEventListener('abort', resume)
      await pause?.resume()
    }
    const pausedMs = pause === null ? 0 : Math.round(clock.monotonicMs() - beganMs)
    return (await hasNewWriter(jobs, writers)) ? null : { asOfMs, pausedMs }
  }

  const update = async (
    jobs: readonly Job[],
    { pause, signal, ageMs }: Parameters<Imager>[1],
  ): Promise<Instant> => {
    const background = { isUrgent: false, signal }
    const hasWriters = pause && (await listWriters(jobs)).length > 0
    for (let count = 0; count < (hasWriters ? PREPARING_PASSES_MAX : 1); count++) {
      const beganMs = clock.monotonicMs()
      const skipsBusyFiles = !hasWriters || count > 0 || ageMs < CACHED_MS
      await pass(jobs, { ...background, isFinal: false, skipsBusyFiles })
      if (clock.monotonicMs() - beganMs < SHORT_PASS_MS) break
    }
    if (!pause) {
      const asOfMs = clock.wallMs()
      await pass(jobs, { ...background, isFinal: true, skipsBusyFiles: false })
      return { asOfMs, pausedMs: 0 }
    }
    if (hasWriters && jobs.some(({ hasLargeFiles }) => hasLargeFiles)) await patcher.warmUp()
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const instant =
        (await listWriters(jobs)).length === 0
          ? await finish(jobs, [], signal)
          : await withLock('pause', async () => finish(jobs, await listWriters(jobs), signal))
      if (instant !== null) return instant
    }
    throw conflict({
      message: `volume ${namesOf(jobs)} changed during each of ${ATTEMPTS_MAX} attempts to capture it`,
      why: 'its containers keep restarting, or a process outside of them writes to its files',
      try: 'tutti ps',
    })
  }

  return async (subjects, options) => {
    const jobs: Job[] = []
    for (const subject of subjects) {
      const stamps = await memory.take(subject.image, subject.live)
      const hasReflinks = await supportsReflinks(subject.image)
      jobs.push({ ...subject, hasReflinks, stamps, digest: 0n, hasLargeFiles: false })
    }
    const instant = await update(jobs, options)
    for (const { image, live, stamps } of jobs) await memory.put(image, live, stamps)
    return instant
  }
}

const namesOf = (jobs: readonly Job[]): string => jobs.map(({ name }) => name).join(', ')

const tooLong = (jobs: readonly Job[], limitMs: number): Failure =>
  new Failure('E_TIMEOUT', {
    message: `volume ${namesOf(jobs)} cannot be captured within a pause of ${limitMs / 1_000} s`,
    why: 'it has too many files, or the files that are being written are too large for this disk',
    try: 'keep volumes on XFS or btrfs, which clone large files at once, or back up a dump without a pause',
  })
