/** An ISO 8601 interval, as Chronos jobs and workload files have one, as the closest schedule that a CronJob can have. Pure. */

const SHAPE =
  /^(?:R(\d*)\/)?(?:([^/]+)\/)?P(?:(\d+)Y)?(?:(\d+)M)?(?:(\d+)W)?(?:(\d+)D)?(?:T(?:(\d+)H)?(?:(\d+)M)?(?:([\d.]+)S)?)?$/i
const HAS_OFFSET = /(?:Z|:\d\d(?:\.\d+)?[+-]\d\d:?\d\d)$/i
const DAY_SECONDS = 86_400
/** A twelfth of 365.25 days. */
const MONTH_SECONDS = 2_629_800
/** Where an interval without a start counts from: a Monday, the first of its month and year. */
const START = '2001-01-01T00:00'

/** A date whose UTC fields are the local time in the zone. Null: the start cannot be read. */
const parseLocalStart = (start: string, timeZone: string | undefined): Date | null => {
  const hasOffset = HAS_OFFSET.test(start)
  const date = new Date(hasOffset || !/T/i.test(start) ? start : `${start}Z`)
  if (Number.isNaN(date.getTime())) return null
  if (!hasOffset || timeZone === undefined) return date
  try {
    // Swedish dates have the order of ISO 8601.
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

/** The start day and the number of runs are lost, and so is the phase of `@every`. Null: the text is no interval. */
export const formatInterval = (interval: string, timeZone: string | undefined): string | null => {
  const [isInterval, count, start = START, ...amounts] = SHAPE.exec(interval) ?? []
  if (isInterval === undefined) return null
  const [years = 0, ownMonths = 0, weeks = 0, days = 0, hours = 0, minutes = 0, rest = 0] = amounts.map(
    text => Number(text ?? 0),
  )
  const months = years * 12 + ownMonths
  const seconds = (weeks * 7 + days) * DAY_SECONDS + (hours * 60 + minutes) * 60 + rest
  const every = formatEvery(months * MONTH_SECONDS + seconds)
  // `PT24H` is what `@every 24h` is stored as.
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
