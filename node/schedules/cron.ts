/**
 * Evaluates cron expressions: five fields, optionally with seconds before them and then years after them. Daylight
 * saving time is handled as in Vixie cron: a skipped time fires right after the change, and a repeated time fires once.
 * With `*` or a step in the seconds, minutes or hours, the schedule follows elapsed time instead.
 */
import { Cron } from 'croner'
import { splitCron } from './expressions.ts'

/** Each field has a name and a description of its range, for error messages. */
const SECOND = ['second', 'seconds go from 0 to 59'] as const
const FIELDS = [
  ['minute', 'minutes go from 0 to 59'],
  ['hour', 'hours go from 0 to 23'],
  ['day', 'days of the month go from 1 to 31; L is the last one, and L-2 two days before it'],
  ['month', 'months go from 1 to 12, or JAN to DEC'],
  ['day of the week', 'days of the week go from 0 to 7, or SUN to SAT'],
] as const
const YEAR = ['year', 'years have four digits'] as const

/** Returns the fields of an expression with `count` fields. */
const fieldsOf = (count: number) =>
  count < 6 ? FIELDS : count === 6 ? [SECOND, ...FIELDS] : [SECOND, ...FIELDS, YEAR]

const MODES = { 6: '6-part', 7: '7-part' } as const
const EXAMPLE = 'Each day at 3: 0 3 * * *'
const WEEK: readonly string[] = ['SUN', 'MON', 'TUE', 'WED', 'THU', 'FRI', 'SAT']
/** The largest n in `L-n` (n days before the last day of the month) that exists in every month. */
const DAYS_BEFORE_LAST_MAX = 27

export const nextTime = (text: string, timeZone: string, afterMs: number): number | null => {
  const after = new Date(afterMs)
  const times = splitCron(text)
    .flatMap(cron => parse(cron, timeZone))
    .flatMap(cron => cron.nextRun(after)?.getTime() ?? [])
  return times.length === 0 ? null : Math.min(...times)
}

/** Returns the first validation error, or null if all expressions are valid. */
export const validate = (text: string): string | null => {
  for (const cron of splitCron(text)) {
    const why = validateOne(cron)
    if (why !== null) return why
  }
  return null
}

const validateOne = (cron: string): string | null => {
  if (isParsable(cron)) return nextTime(cron, 'UTC', 0) === null ? `never fires. ${EXAMPLE}` : null
  const fields = cron === '' ? [] : cron.split(/\s+/)
  if (fields.length < 5 || fields.length > 7)
    return `has ${fields.length} fields instead of 5: minute, hour, day, month and day of the week. An optional sixth field at the start is seconds, and a seventh at the end is years. ${EXAMPLE}`
  const known = fieldsOf(fields.length)
  const wrong = fields.findIndex(
    (field, at) => !isParsable(known.map((_, n) => (n === at ? field : '*')).join(' ')),
  )
  if (wrong < 0)
    return 'counts days from the end of the month, so its day of the week requires a plus: 0 3 L-2 * +MON'
  const [name, range] = known[wrong]!
  return `has "${fields[wrong]}" as its ${name}; ${range}. ${EXAMPLE}`
}

const isParsable = (cron: string): boolean => {
  try {
    parse(cron, 'UTC')
    return true
  } catch {
    return false
  }
}

/**
 * Throws for an invalid expression. Each `L-n` day becomes a separate schedule: the last day of the month, offset by n
 * days.
 */
const parse = (cron: string, timezone: string): readonly Cron[] => {
  const fields = cron.split(/\s+/)
  const read = (texts: readonly string[], dayOffset: number): Cron =>
    new Cron(texts.join(' '), {
      timezone,
      paused: true,
      mode: MODES[texts.length as 6 | 7] ?? '5-part',
      fixedTimeRule: 'no-wildcard',
      dayOffset,
    })
  const at = fields.length > 5 ? 3 : 2
  const days = fields[at]?.split(',') ?? []
  const others = days.filter(day => !/^L-\d/i.test(day))
  if (others.length === days.length) return [read(fields, 0)]
  const beforeLast = days.filter(day => !others.includes(day)).map(day => Number(day.slice(2)))
  return [
    ...(others.length === 0 ? [] : [read(fields.with(at, others.join(',')), 0)]),
    ...beforeLast.map(count => {
      if (!(count > 0 && count <= DAYS_BEFORE_LAST_MAX))
        throw new RangeError(`no month has the day L-${count}`)
      return read(fields.with(at, 'L').with(at + 2, shiftWeekdays(fields[at + 2] ?? '', count)), -count)
    }),
  ]
}

/** Shifts a day-of-week field such as `+MON-WED` forward by `days`. */
const shiftWeekdays = (week: string, days: number): string => {
  if (week === '*' || week === '?') return week
  if (!week.startsWith('+')) throw new TypeError('the day of the week needs a plus')
  const numbers = week
    .slice(1)
    .split(',')
    .flatMap(part => {
      const [from = Number.NaN, end = from, ...more] = part.split('-').map(name => {
        const named = WEEK.indexOf(name.toUpperCase())
        return named < 0 && /^[0-7]$/.test(name) ? Number(name) : named
      })
      // Sunday (0) may also end a range.
      const to = end === 0 && from > 0 ? 7 : end
      if (!(from >= 0 && from <= to) || more.length > 0)
        throw new TypeError(`${part} is not a valid day of the week`)
      return Array.from({ length: to - from + 1 }, (_, more) => (from + more + days) % 7)
    })
  return `+${numbers.join(',')}`
}
