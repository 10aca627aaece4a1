/**
 * Parses a CronJob schedule as Kubernetes does (the standard parser of robfig/cron v3), and normalizes it for Tutti's
 * cron parser, which rejects some forms and interprets others differently. Pure.
 */
import { splitCron } from '../../../../../schedules/expressions.ts'

const UNITS: Readonly<Record<string, number>> = {
  ns: 1e-6,
  us: 1e-3,
  µs: 1e-3,
  μs: 1e-3,
  ms: 1,
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
}

const PART = /(\d+(?:\.\d*)?|\.\d+)(ns|us|µs|μs|ms|s|m|h)/g

/** Parses a Go duration, such as `1h30m` or `1.5h`, into milliseconds. Null if invalid. */
const parseDuration = (text: string): number | null => {
  if (/^[+-]?0$/.test(text)) return 0
  if (text.replace(PART, '').replace(/^[+-]/, '') !== '' || !/\d/.test(text)) return null
  const sum = [...text.matchAll(PART)].reduce((ms, [, count, unit]) => ms + Number(count) * UNITS[unit!]!, 0)
  return text.startsWith('-') ? -sum : sum
}

type Time = { readonly cron: string } | { readonly interval: string }

type Bounds = { readonly min: number; readonly max: number; readonly names: readonly string[] }
const bounds = (min: number, max: number, names = ''): Bounds => ({ min, max, names: names.split(' ') })

const FIELDS = [
  bounds(0, 59),
  bounds(0, 23),
  bounds(1, 31),
  bounds(1, 12, 'jan feb mar apr may jun jul aug sep oct nov dec'),
  bounds(0, 6, 'sun mon tue wed thu fri sat'),
] as const

const MACROS: Readonly<Record<string, string>> = {
  '@yearly': '0 0 1 1 *',
  '@annually': '0 0 1 1 *',
  '@monthly': '0 0 1 * *',
  '@weekly': '0 0 * * 0',
  '@daily': '0 0 * * *',
  '@midnight': '0 0 * * *',
  '@hourly': '0 * * * *',
}
const EVERY = '@every '

/**
 * An expired interval. Replaces a schedule that never fires, such as `59 23 31 2 *`, which CronJobs use when they are
 * only triggered manually.
 */
export const NEVER = 'R1/2001-01-01T00:00:00Z/P1D'

const DAYS_OF_MONTH = [31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31] as const

/** One comma-separated element of a cron field. `isAny` is true for `*` or `?` with a step of 1. */
type Range = { readonly first: number; readonly last: number; readonly step: number; readonly isAny: boolean }

const parseInteger = (text: string): number => (/^[+-]?\d{1,18}$/.test(text) ? Number(text) : Number.NaN)

/** Null if the range is malformed or out of bounds. */
const parseRange = (part: string, { min, max, names }: Bounds): Range | null => {
  const [range = '', stepText, ...more] = part.split('/')
  const [start = '', end, ...others] = range.split('-')
  const numberNamed = (text: string): number => {
    const at = text === '' ? -1 : names.indexOf(text.toLowerCase())
    return at < 0 ? parseInteger(text) : at + min
  }
  const isAny = start === '*' || start === '?'
  const first = isAny ? min : numberNamed(start)
  const given = isAny ? max : end === undefined ? first : numberNamed(end)
  const step = stepText === undefined ? 1 : parseInteger(stepText)
  // `5/15` means `5-59/15`.
  const last = stepText !== undefined && end === undefined ? max : given
  const isWellFormed = more.length === 0 && (isAny || others.length === 0)
  const isValid = isWellFormed && first >= min && first <= last && last <= max && step > 0
  return isValid && !Number.isNaN(given) ? { first, last, step, isAny: isAny && step === 1 } : null
}

const formatRange = ({ first, last, step }: Range, { min, max }: Bounds): string => {
  if (first === last || step > last - first) return String(first)
  const range = first === min && last === max && step > 1 ? '*' : `${first}-${last}`
  return step === 1 ? range : `${range}/${step}`
}

const hasDay = (ranges: readonly Range[], matches: (day: number) => boolean): boolean =>
  ranges.some(({ first, last, step }) => {
    for (let day = first; day <= last; day += step) if (matches(day)) return true
    return false
  })

/**
 * Whether the schedule ever fires. Day of month and day of week must both match if either is `*`. Otherwise one match
 * is enough.
 */
const everFires = (fields: readonly (readonly Range[])[]): boolean => {
  const [minutes, hours, days, months, weekdays] = fields as [Range[], Range[], Range[], Range[], Range[]]
  const isDate = hasDay(months, month => hasDay(days, day => day <= DAYS_OF_MONTH[month - 1]!))
  const isBoth = [...days, ...weekdays].some(({ isAny }) => isAny)
  const isDay = isBoth ? isDate && weekdays.length > 0 : isDate || (weekdays.length > 0 && months.length > 0)
  return minutes.length > 0 && hours.length > 0 && isDay
}

const parseEvery = (text: string): Time | null => {
  const duration = parseDuration(text)
  if (duration === null) return null
  const seconds = Math.max(1, Math.floor(duration / 1_000))
  const parts = [
    [Math.floor(seconds / 3_600), 'H'],
    [Math.floor(seconds / 60) % 60, 'M'],
    [seconds % 60, 'S'],
  ] as const
  return { interval: `PT${parts.map(([count, unit]) => (count === 0 ? '' : count + unit)).join('')}` }
}

/**
 * Detects Tutti's cron extensions, which Kubernetes lacks: `L` (last day), `#` (nth weekday), `+` (both day fields must
 * match), seconds, years, and several expressions. They are accepted because a client may read such a schedule and
 * write it back.
 */
const EXTENSIONS = /L|#|\+[A-Z]|;|(?:[^\s;]+\s+){5}[^\s;]/
const CRON_SHAPE = /^(?:[\w*,/#+?-]+\s+){4,6}[\w*,/#+?-]+$/

const parseExtended = (text: string): Time | null =>
  EXTENSIONS.test(text) && splitCron(text).every(cron => CRON_SHAPE.test(cron)) ? { cron: text } : null

/** Limits the input because the regular expressions above take super-linear time. */
const TEXT_LENGTH_MAX = 512

/** Returns the schedule as a cron expression or an ISO 8601 interval. Null if invalid. */
export const parseSchedule = (text: string): Time | null => {
  if (text.length > TEXT_LENGTH_MAX) return null
  if (text.startsWith(EVERY)) return parseEvery(text.slice(EVERY.length))
  if (text.startsWith('@')) return Object.hasOwn(MACROS, text) ? { cron: MACROS[text]! } : null
  const fields = text.split(/\s+/).filter(field => field !== '')
  if (fields.length !== FIELDS.length) return parseExtended(text)
  const read = fields.map((field, at) =>
    field
      .split(',')
      .filter(part => part !== '')
      .map(part => parseRange(part, FIELDS[at]!)),
  )
  if (!read.every((ranges): ranges is Range[] => !ranges.includes(null))) return parseExtended(text)
  if (!everFires(read)) return { interval: NEVER }
  const texts = read.map((ranges, at) =>
    ranges.some(({ isAny }) => isAny) ? '*' : ranges.map(range => formatRange(range, FIELDS[at]!)).join(','),
  )
  return { cron: texts.join(' ') }
}
