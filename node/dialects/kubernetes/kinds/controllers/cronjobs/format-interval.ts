/**
 * Formats an ISO 8601 repeating interval, as used by Chronos jobs and workload files, as the closest CronJob schedule.
 * Pure.
 */

const SHAPE =
  /^(?:R(\d*)\/)?(?:([^/]+)\/)?P(?:(\d+)Y)?(?:(\d+)M)?(?:(\d+)W)?(?:(\d+)D)?(?:T(?:(\d+)H)?(?:(\d+)M)?(?:([\d.]+)S)?)?$/i
const HAS_OFFSET = /(?:Z|:\d\d(?:\.\d+)?[+-]\d\d:?\d\d)$/i
const DAY_SECONDS = 86_400
/** A twelfth of 365.25 days. */
const MONTH_SECONDS = 2_629_800
/** The default start of an interval: a Monday that is also the first day of its month and year. */
const START = '2001-01-01T00:00'

/** Returns a date whose UTC fields hold the local time in `timeZone`. Null if `start` or the zone is invalid. */
const parseLocalStart = (start: string, timeZone: string | undefined): Date | null => {
  const hasOffset = HAS_OFFSET.test(start)
  const date = new Date(hasOffset || !/T/i.test(start) ? start : `${start}Z`)
  if (Number.isNaN(date.getTime())) return null
  if (!hasOffset || timeZone === undefined) return date
  try {
    // The Swedish locale formats dates in ISO 8601 order.
    return parseLocalStart(date.toLocaleString('sv-SE', { timeZone }).replace(' ', 'T'), undefined)
  } catch {
    return null
  }
}

const formatEvery = (seconds: number): string => {
  const parts = [
    [Math.floor(seconds / 3_600), 'h'],
    [Math.floor(seconds / 60) % 60, 'm'],
    [seconds % 60, 's'],
  ] as const
  return `@every ${parts.map(([count, unit]) => (count === 0 ? '' : count + unit)).join('')}`
}

/** Lossy: drops the start date, the repeat count and the phase of `@every`. Null if `interval` is invalid. */
export const formatInterval = (interval: string, timeZone: string | undefined): string | null => {
  const [isInterval, count, start = START, ...amounts] = SHAPE.exec(interval) ?? []
  if (isInterval === undefined) return null
  const [years = 0, ownMonths = 0, weeks = 0, days = 0, hours = 0, minutes = 0, rest = 0] = amounts.map(
    text => Number(text ?? 0),
  )
  const months = years * 12 + ownMonths
  const seconds = (weeks * 7 + days) * DAY_SECONDS + (hours * 60 + minutes) * 60 + rest
  const every = formatEvery(months * MONTH_SECONDS + seconds)
  // `@every 24h` is stored as `PT24H`, and must be rendered as `@every` again.
  const first = interval.startsWith('PT') ? null : parseLocalStart(start, timeZone)
  if (first === null) return every
  const time = `${first.getUTCMinutes()} ${first.getUTCHours()}`
  const [day, month] = [first.getUTCDate(), first.getUTCMonth()]
  if (count === '1') return `${time} ${day} ${month + 1} *`
  if (months === 0 && seconds === DAY_SECONDS) return `${time} * * *`
  if (months === 0 && seconds === 7 * DAY_SECONDS) return `${time} * * ${first.getUTCDay()}`
  if (seconds !== 0 || 12 % months !== 0) return every
  const listed = Array.from({ length: 12 / months }, (_, at) => (month % months) + at * months + 1)
  return `${time} ${day} ${months === 1 ? '*' : listed.join()} *`
}
