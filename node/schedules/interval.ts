/**
 * Evaluates ISO 8601 repeating intervals, such as `R5/2026-12-24T18:00:00Z/P1D` or `PT15M`. Days, weeks, months and
 * years follow the time zone's calendar, while hours, minutes and seconds are elapsed time. A time that daylight saving
 * time skips fires right after the change.
 */
import { Temporal } from 'temporal-polyfill'

const SHAPE = /^(?:R(\d{0,9})\/)?(?:([^/[]+)\/)?(P[^/]+)$/
/**
 * The default start: a Monday that is the first day of its year. So `PT15M` fires on each quarter hour, `P1W` on
 * Mondays and `P1M` on the first of the month.
 */
const START = '2001-01-01T00:00'
const HAS_OFFSET = /(?:Z|T.*[+-]\d\d(?::?\d\d)?)$/i
/** A year has 365.2425 days. */
const YEAR_MS = 31_556_952_000
const SHORTEST_MS = 1_000

const EXAMPLE = 'Every 15 minutes: PT15M. Daily for five days: R5/2026-12-24T18:00:00Z/P1D'

type Interval = {
  /** The local start time in `timeZone`. */
  readonly start: Temporal.PlainDateTime
  readonly timeZone: string
  /** The calendar part of the period: years, months, weeks and days. */
  readonly dates: Temporal.Duration
  /** The rest of the period: hours, minutes and seconds. */
  readonly timeMs: number
  /** The approximate length of the whole period. */
  readonly lengthMs: number
  readonly count: number
}

export const nextTime = (text: string, timeZone: string, afterMs: number): number | null => {
  const interval = parse(text, timeZone)
  const startMs = timeAt(interval, 0)
  let number = Math.max(0, Math.floor((afterMs - startMs) / interval.lengthMs))
  while (number > 0 && timeAt(interval, number - 1) > afterMs) number--
  while (timeAt(interval, number) <= afterMs) number++
  return number < interval.count ? timeAt(interval, number) : null
}

/** Returns a validation error, or null if the interval is valid. */
export const validate = (text: string): string | null => {
  const [, count, start, duration] = SHAPE.exec(text) ?? []
  if (duration === undefined) return `is not an ISO 8601 interval. ${EXAMPLE}`
  if (count === '0' || (count && start === undefined))
    return `${count === '0' ? 'has no run' : 'needs a start to count from'}. ${EXAMPLE}`
  try {
    if (parse(text, 'UTC').lengthMs < SHORTEST_MS) return 'is shorter than a second'
    nextTime(text, 'UTC', 0)
    return null
  } catch {
    return `has ${isDuration(duration) ? `"${start}" as its start` : `"${duration}" as its duration`}. ${EXAMPLE}`
  }
}

const isDuration = (text: string): boolean => {
  try {
    Temporal.Duration.from(text)
    return true
  } catch {
    return false
  }
}

const parse = (text: string, timeZone: string): Interval => {
  const [, count = '', start = START, duration = ''] = SHAPE.exec(text)!
  const { years, months, weeks, days, hours, minutes, seconds, milliseconds } =
    Temporal.Duration.from(duration)
  const timeMs = ((hours * 60 + minutes) * 60 + seconds) * 1000 + milliseconds
  return {
    start: HAS_OFFSET.test(start)
      ? Temporal.Instant.from(start).toZonedDateTimeISO(timeZone).toPlainDateTime()
      : Temporal.PlainDateTime.from(start),
    timeZone,
    dates: Temporal.Duration.from({ years, months, weeks, days }),
    timeMs,
    lengthMs: (years + months / 12) * YEAR_MS + (weeks * 7 + days) * 86_400_000 + timeMs,
    count: count === '' ? Number.POSITIVE_INFINITY : Number(count),
  }
}

/**
 * Returns the time of occurrence `number`, counted from 0. It is computed from the start, so that the 31st stays the
 * 31st after a shorter month.
 */
const timeAt = ({ start, timeZone, dates, timeMs }: Interval, number: number): number => {
  const local = start.add({
    years: dates.years * number,
    months: dates.months * number,
    weeks: dates.weeks * number,
    days: dates.days * number,
  })
  const found = local.toZonedDateTime(timeZone)
  const isSkipped = !found.toPlainDateTime().equals(local)
  const day = (isSkipped && found.getTimeZoneTransition('previous')) || found
  return day.epochMilliseconds + timeMs * number
}
