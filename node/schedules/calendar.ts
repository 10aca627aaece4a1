/**
 * Computes the next run time of schedules, which are cron expressions (`cron.ts`) or ISO 8601 intervals
 * (`interval.ts`). The packages behind them take a few megabytes, so each is loaded lazily, with the first schedule
 * that needs it.
 */
import type { NextTime, Schedule, ScheduleTime } from '../../scheduler/index.ts'

type Reader = {
  nextTime(text: string, timeZone: string, afterMs: number): number | null
  validate(text: string): string | null
}

const LOAD = { cron: () => import('./cron.ts'), interval: () => import('./interval.ts') }
type Kind = keyof typeof LOAD

const loading: { [Name in Kind]?: Promise<void> } = {}
const loaded: { [Name in Kind]?: Reader } = {}

const kindOf = (time: ScheduleTime): Kind => ('cron' in time ? 'cron' : 'interval')
const expressionOf = (time: ScheduleTime): string => ('cron' in time ? time.cron : time.interval)

const load = (kind: Kind): Promise<void> => {
  loading[kind] ??= LOAD[kind]().then(reader => {
    loaded[kind] = reader
  })
  return loading[kind]
}

/** Loads the packages that these schedules need, so that `nextTime` can evaluate them synchronously. */
export const loadCalendar = async (schedules: Iterable<Schedule | undefined>): Promise<void> => {
  const kinds = new Set<Kind>()
  for (const schedule of schedules)
    if (schedule && ('cron' in schedule || 'interval' in schedule)) kinds.add(kindOf(schedule))
  await Promise.all([...kinds].map(load))
}

/** Returns a validation error, or null if the schedule is valid. */
export const validateTime = async (time: ScheduleTime): Promise<string | null> => {
  const kind = kindOf(time)
  await load(kind)
  return loaded[kind]!.validate(expressionOf(time))
}

/** Caches the last result for each schedule. It is valid for any start time from `afterMs` up to `nextMs`. */
const cache = new WeakMap<object, { readonly afterMs: number; readonly nextMs: number | null }>()

const cachedNextTime = (time: Parameters<NextTime>[0], reader: Reader, afterMs: number): number | null => {
  const known = cache.get(time)
  if (known && known.afterMs <= afterMs && (known.nextMs === null || afterMs < known.nextMs))
    return known.nextMs
  const nextMs = computeNextTime(time, reader, afterMs)
  cache.set(time, { afterMs, nextMs })
  return nextMs
}

/**
 * Returns null for a time out of range, and for an invalid expression or time zone. The API rejects those, but a
 * restored state may contain some.
 */
const computeNextTime = (time: Parameters<NextTime>[0], reader: Reader, afterMs: number): number | null => {
  try {
    return reader.nextTime(expressionOf(time), time.timeZone ?? 'UTC', afterMs)
  } catch {
    return null
  }
}

/**
 * The most uncached schedules that one plan evaluates. Each takes about 0.5 ms, and a new leader may find thousands.
 */
const UNCACHED_MAX = 10

/**
 * Returns a `nextTime` with a work budget for one scheduling plan. It skips schedules whose package is still loading,
 * and uncached ones beyond the budget. `isComplete` returns false if any was skipped.
 */
export const planningTimes = (): { readonly nextTime: NextTime; isComplete(): boolean } => {
  let newCount = 0
  let isComplete = true
  return {
    isComplete: () => isComplete,
    nextTime(time, afterMs) {
      const reader = loaded[kindOf(time)]
      if (reader && (cache.has(time) || ++newCount <= UNCACHED_MAX))
        return cachedNextTime(time, reader, afterMs)
      if (!reader) void load(kindOf(time))
      isComplete = false
      return null
    },
  }
}

/** Requires `loadCalendar` first, and returns null otherwise. */
export const nextTime: NextTime = (time, afterMs) => {
  const reader = loaded[kindOf(time)]
  return reader ? cachedNextTime(time, reader, afterMs) : null
}
