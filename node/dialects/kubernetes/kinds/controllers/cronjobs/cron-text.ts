/**
 * Reads the text of a schedule as the original server does (robfig/cron v3, the standard parser). What comes out means the same to the
 * calendar of the cluster, which reads some forms differently or not at all. Pure.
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

/** As Go reads it, in milliseconds: `1h30m`, `1.5h`. Null: it is no duration. */
const durationOf = (text: string): number | null => {
  if (/^[+-]?0$/.test(text)) return 0
  if (text.replace(PART, '').replace(/^[+-]/, '') !== '' || !/\d/.test(text)) return null
  const sum = [...text.matchAll(PART)].reduce((ms, [, count, unit]) => ms + Number(count) * UNITS[unit!]!, 0)
  return text.startsWith('-') ? -sum : sum
}

type Time = { readonly cron: string } | { readonly interval: string }

type Bounds = { readonly least: number; readonly most: number; readonly names: readonly string[] }
const bounds = (least: number, most: number, names = ''): Bounds => ({ least, most, names: names.split(' ') })

const FIELDS = [
  bounds(0, 59),
  bounds(0, 23),
  bounds(1, 31),
  bounds(1, 12, 'jan feb mar apr may jun jul aug sep oct nov dec'),
  bounds(0, 6, 'sun mon tue wed thu fri sat'),
] as const

const SHORT: Readonly<Record<string, string>> = {
  '@yearly': '0 0 1 1 *',
  '@annually': '0 0 1 1 *',
  '@monthly': '0 0 1 * *',
  '@weekly': '0 0 * * 0',
  '@daily': '0 0 * * *',
  '@midnight': '0 0 * * *',
  '@hourly': '0 * * * *',
}
const EVERY = '@every '

/** Of jobs that only clients begin, such as `59 23 31 2 *`: an interval that has ended. */
export const NEVER = 'R1/2001-01-01T00:00:00Z/P1D'

const DAYS_OF_MONTH = [31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31] as const

/** Its numbers, and a text that the calendar takes. */
type Range = { readonly first: number; readonly last: number; readonly step: number; readonly isAny: boolean }

const numberOf = (text: string): number => (/^[+-]?\d{1,18}$/.test(text) ? Number(text) : Number.NaN)

/** Null: it is no range. */
const rangeOf = (part: string, { least, most, names }: Bounds): Range | null => {
  const [range = '', stepText, ...more] = part.split('/')
  const [start = '', end, ...others] = range.split('-')
  const numberNamed = (text: string): number => {
    const at = text === '' ? -1 : names.indexOf(text.toLowerCase())
    return at < 0 ? numberOf(text) : at + least
  }
  const isAny = start === '*' || start === '?'
  const first = isAny ? least : numberNamed(start)
  const given = isAny ? most : end === undefined ? first : numberNamed(end)
  const step = stepText === undefined ? 1 : numberOf(stepText)
  // `5/15` means `5-59/15`.
  const last = stepText !== undefined && end === undefined ? most : given
  const isWhole = more.length === 0 && (isAny || others.length === 0)
  const isRight = isWhole && first >= least && first <= last && last <= most && step > 0
  return isRight && !Number.isNaN(given) ? { first, last, step, isAny: isAny && step === 1 } : null
}

const textOf = ({ first, last, step }: Range, { least, most }: Bounds): string => {
  if (first === last || step > last - first) return String(first)
  const range = first === least && last === most && step > 1 ? '*' : `${first}-${last}`
  return step === 1 ? range : `${range}/${step}`
}

const hasDay = (ranges: readonly Range[], isFitting: (day: number) => boolean): boolean =>
  ranges.some(({ first, last, step }) => {
    for (let day = first; day <= last; day += step) if (isFitting(day)) return true
    return false
  })

/** A day of the month and one of the week must both fit if one of them is `*`. Otherwise one is enough. */
const comes = (fields: readonly (readonly Range[])[]): boolean => {
  const [minutes, hours, days, months, weekdays] = fields as [Range[], Range[], Range[], Range[], Range[]]
  const isDate = hasDay(months, month => hasDay(days, day => day <= DAYS_OF_MONTH[month - 1]!))
  const isBoth = [...days, ...weekdays].some(({ isAny }) => isAny)
  const isDay = isBoth ? isDate && weekdays.length > 0 : isDate || (weekdays.length > 0 && months.length > 0)
  return minutes.length > 0 && hours.length > 0 && isDay
}

const everyOf = (text: string): Time | null => {
  const duration = durationOf(text)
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
 * Signs of expressions that workload files have beyond the original server: the last day of a month, the last Monday, both days with a
 * plus, seconds, years, and several expressions. Clients get them to read, and hand them in again.
 */
const OWN_SIGNS = /L|#|\+[A-Z]|;|(?:[^\s;]+\s+){5}[^\s;]/
const OWN_SHAPE = /^(?:[\w*,/#+?-]+\s+){4,6}[\w*,/#+?-]+$/

const readOwn = (text: string): Time | null =>
  OWN_SIGNS.test(text) && splitCron(text).every(cron => OWN_SHAPE.test(cron)) ? { cron: text } : null

/** The patterns above take super-linear time. */
const TEXT_LENGTH_MAX = 512

/** Null: it is no schedule. */
export const readTime = (text: string): Time | null => {
  if (text.length > TEXT_LENGTH_MAX) return null
  if (text.startsWith(EVERY)) return everyOf(text.slice(EVERY.length))
  if (text.startsWith('@')) return Object.hasOwn(SHORT, text) ? { cron: SHORT[text]! } : null
  const fields = text.split(/\s+/).filter(field => field !== '')
  if (fields.length !== FIELDS.length) return readOwn(text)
  const read = fields.map((field, at) =>
    field
      .split(',')
      .filter(part => part !== '')
      .map(part => rangeOf(part, FIELDS[at]!)),
  )
  if (!read.every((ranges): ranges is Range[] => !ranges.includes(null))) return readOwn(text)
  if (!comes(read)) return { interval: NEVER }
  const texts = read.map((ranges, at) =>
    ranges.some(({ isAny }) => isAny) ? '*' : ranges.map(range => textOf(range, FIELDS[at]!)).join(','),
  )
  return { cron: texts.join(' ') }
}
