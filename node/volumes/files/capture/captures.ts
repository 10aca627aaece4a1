/**
 * Lends the images of volumes to backups and standbys. An image stays on disk after its release, so that the next capture
 * is incremental. While a slow reader such as a backup holds it, a second image keeps standby copies going.
 */
import { backoffMs } from '../../../../scheduler/index.ts'
import type { Clock } from '../../../async/clock.ts'
import { createNotifier, pause } from '../../../async/stream.ts'
import { hasCode, invalid } from '../../../diagnostics/errors.ts'
import type { VolumeDirectories } from '../../../runtime/pod-sandbox.ts'
import { watchingSpace } from '../disk-space.ts'
import type { Capture, CaptureOptions, VolumeFiles } from '../volume-files.ts'
import type { Imager, Instant, Subject } from './imager.ts'

const FIRST = 'capture'
const SECOND = 'capture-2'
const POLL_MS = 1_000
/** After the second pause in a row that reaches its limit, captures fail at once for this long, doubling each time. */
const BACKOFF_MS_MIN = 60_000
const BACKOFF_MS_MAX = 900_000

export type CapturesDeps = {
  readonly directories: VolumeDirectories
  readonly imager: Imager
  readonly clock: Clock
  /** A second image costs a full copy, so a capture waits until the first has been held for this long. */
  readonly holdMsMax: number
}

type Held = Instant & {
  readonly label: string
  readonly subjects: readonly Subject[]
  readonly isConsistent: boolean
  /** On the monotonic clock. The images are at least this recent. */
  readonly beganMs: number
  readonly heldSinceMs: number
  holders: number
}

type Volume = {
  /** Set while one of its images is updated or deleted. */
  isBusy: boolean
  readonly held: Set<Held>
  readonly updatedAtMs: Map<string, number>
  overdue: { readonly count: number; readonly untilMs: number; readonly failure: unknown } | null
}

export const createCaptures = (deps: CapturesDeps): Pick<VolumeFiles, 'capture' | 'discardCaptures'> => {
  const { directories, imager, clock, holdMsMax } = deps
  const volumes = new Map<string, Volume>()
  const changed = createNotifier()

  const volumeOf = (name: string): Volume => {
    const volume = volumes.get(name) ?? {
      isBusy: false,
      held: new Set(),
      updatedAtMs: new Map(),
      overdue: null,
    }
    volumes.set(name, volume)
    return volume
  }

  const heldOf = (names: readonly string[]): readonly Held[] =>
    names.flatMap(name => [...volumeOf(name).held])

  const lend = (held: Held): Capture => {
    held.holders++
    let isReleased = false
    return {
      asOfMs: held.asOfMs,
      pausedMs: held.pausedMs,
      pathOf(name) {
        const subject = held.subjects.find(subject => subject.name === name)
        if (subject === undefined) throw invalid(`the capture does not include volume ${name}`)
        return subject.image
      },
      async release() {
        if (isReleased) return
        isReleased = true
        if (--held.holders === 0) for (const { name } of held.subjects) volumeOf(name).held.delete(held)
        changed.notify()
      },
    }
  }

  const exclusively = async <T>(names: readonly string[], act: () => Promise<T>): Promise<T> => {
    const group = names.map(volumeOf)
    for (const volume of group) volume.isBusy = true
    try {
      return await act()
    } finally {
      for (const volume of group) volume.isBusy = false
      changed.notify()
    }
  }

  const remove = async (name: string, label: string): Promise<void> => {
    if (heldOf([name]).some(held => held.label === label)) return
    volumeOf(name).updatedAtMs.delete(label)
    await directories.removeSide(name, label)
  }

  const noteOverdue = (volume: Volume, failure: unknown): void => {
    const count = (volume.overdue?.count ?? 0) + 1
    const delayMs = count === 1 ? 0 : backoffMs(BACKOFF_MS_MIN, BACKOFF_MS_MAX, count - 2)
    volume.overdue = { count, untilMs: clock.monotonicMs() + delayMs, failure }
  }

  const update = async (
    names: readonly string[],
    label: string,
    options: CaptureOptions,
  ): Promise<Capture> => {
    const group = names.map(volumeOf)
    for (const { overdue } of group)
      if (options.pause && overdue !== null && clock.monotonicMs() < overdue.untilMs) throw overdue.failure
    const subjects: Subject[] = []
    for (const name of names) {
      if (label === FIRST) await remove(name, SECOND)
      subjects.push({ name, live: await directories.live(name), image: await directories.side(name, label) })
    }
    const beganMs = clock.monotonicMs()
    const ageMs = beganMs - Math.min(...group.map(({ updatedAtMs }) => updatedAtMs.get(label) ?? -Infinity))
    try {
      const instant = await watchingSpace(
        subjects[0]?.image ?? '',
        { clock, signal: options.signal },
        signal => imager(subjects, { pause: options.pause, signal, ageMs }),
      )
      const heldSinceMs = clock.monotonicMs()
      const held = {
        ...instant,
        label,
        subjects,
        isConsistent: options.pause,
        beganMs,
        heldSinceMs,
        holders: 0,
      }
      for (const volume of group) {
        volume.held.add(held)
        volume.updatedAtMs.set(label, heldSinceMs)
        if (options.pause) volume.overdue = null
      }
      return lend(held)
    } catch (thrown) {
      if (hasCode(thrown, 'E_TIMEOUT') && !options.signal.aborted)
        for (const volume of group) noteOverdue(volume, thrown)
      // The live volume needs the space more.
      if (hasCode(thrown, 'E_DISK_FULL')) for (const name of names) await remove(name, label)
      throw thrown
    }
  }

  /** Returns null if the capture must wait. */
  const chooseLabel = (names: readonly string[]): string | null => {
    if (names.some(name => volumeOf(name).isBusy)) return null
    const held = heldOf(names)
    const first = held.find(({ label }) => label === FIRST)
    if (first === undefined) return FIRST
    const isSlow = clock.monotonicMs() - first.heldSinceMs >= holdMsMax
    return isSlow && held.every(({ label }) => label === FIRST) ? SECOND : null
  }

  return {
    async capture(requested, options) {
      const names = [...new Set(requested)]
      if (names.length === 0) throw invalid('a capture requires at least one volume')
      const requestedMs = clock.monotonicMs()
      const isSuitable = ({ subjects, isConsistent, beganMs }: Held): boolean =>
        beganMs >= requestedMs &&
        (isConsistent || !options.pause) &&
        names.every(name => subjects.some(subject => subject.name === name))
      let hasSpaceForSecond = true
      for (;;) {
        options.signal.throwIfAborted()
        const shared = heldOf(names).find(isSuitable)
        if (shared !== undefined) return lend(shared)
        const label = chooseLabel(names)
        if (label === FIRST || (label === SECOND && hasSpaceForSecond))
          try {
            return await exclusively(names, () => update(names, label, options))
          } catch (thrown) {
            if (label === FIRST || !hasCode(thrown, 'E_DISK_FULL')) throw thrown
            hasSpaceForSecond = false
            continue
          }
        const woken = new AbortController()
        await Promise.race([
          changed.next(),
          pause(clock, POLL_MS, AbortSignal.any([options.signal, woken.signal])),
        ])
        woken.abort()
      }
    },
    async discardCaptures(name) {
      if (volumeOf(name).isBusy) return
      await exclusively([name], async () => {
        for (const label of [FIRST, SECOND]) await remove(name, label)
      })
      const { isBusy, held } = volumeOf(name)
      if (!isBusy && held.size === 0) volumes.delete(name)
    },
  }
}
