/** Converts between systemd calendar events (`OnCalendar=Mon..Fri 10:00`) and cron expressions. Pure. */
import { invalid } from '../../../../diagnostics/errors.ts'
import { joinCron, splitCron } from '../../../../schedules/expressions.ts'

const TWICE_A_YEAR = '0 0 1 1,7 *'
const SHORTHANDS: Readonly<Record<string, string>> = {
  minutely: '* * * * *',
  hourly: '0 * * * *',
  daily: '0 0 * * *',
  weekly: '0 0 * * MON',
  monthly: '0 0 1 * *',
  quarterly: '0 0 1 1,4,7,10 *',
  semiannually: TWICE_A_YEAR,
  'semi-annually': TWICE_A_YEAR,
  biannually: TWICE_A_YEAR,
  'bi-annually': TWICE_A_YEAR,
  yearly: '0 0 1 1 *',
  annually: '0 0 1 1 *',
}

const LENGTH_MAX = 200
/** Starts with Monday, as systemd's weekday ranges do. */
const DAYS = ['monday', 'tuesday', 'wednesday', 'thursday', 'friday', 'saturday', 'sunday'] as const
const DATE = /^(?:([\d*,./]+)-)?([\d*,./]+)([-~])([\d*,./]+)$/
const TIME = /^([\d*,./]+):([\d*,./]+)(?::([\d*,./]+))?$/
const ZONE = /^[A-Za-z][\w+-]*(?:\/[\w+-]+)*$/
/** Matches the last seven days of a month, which contain each weekday once. */
const LAST_WEEK = /^0?(?:7\/1|1\.\.0?7)$/

type Reject = (why: string, hint?: string) => never
export type Calendar = { readonly cron: string; readonly timeZone?: string }

type Field = readonly [name: string, first: number, last: number]
const SECOND: Field = ['second', 0, 59]
const MINUTE: Field = ['minute', 0, 59]
const HOUR: Field = ['hour', 0, 23]
const DAY: Field = ['day', 1, 31]
const MONTH: Field = ['month', 1, 12]
/** The range of years that systemd accepts. */
const YEAR: Field = ['year', 1970, 2199]
/** A day that is counted from the end of the month. */
const DAY_FROM_END: Field = ['day', 1, 28]

/** Expands a two-digit year: `27` is 2027. */
const fullYear = (digits: string): string =>
  digits.length > 2 ? digits : String(Number(digits) + (Number(digits) < 70 ? 2_000 : 1_900))

/** Converts a numeric field (`0/15`, `1..5`, `08`) to cron syntax. */
const toCronField = (text: string, [name, first, last]: Field, reject: Reject): string =>
  text
    .split(',')
    .map(part => {
      if (part === '*') return part
      const [, from, to, step] = /^(\d{1,4})(?:\.\.(\d{1,4}))?(?:\/(\d{1,4}))?$/.exec(part) ?? []
      const [start, end] = [Number(from), Number(to ?? (step === undefined ? from : last))]
      const isValid = start >= first && start <= end && end <= last
      if (!isValid || (step !== undefined && (Number(step) === 0 || Number(step) > last)))
        return reject(
          `has the ${name} ${part}`,
          `a ${name} from ${first} to ${last}, or a range such as 2..4`,
        )
      return `${start}${to === undefined && step === undefined ? '' : `-${end}`}${step === undefined ? '' : `/${Number(step)}`}`
    })
    .join(',')

/** Parses `Mon..Wed,Sat` into ranges of indexes into DAYS. */
const dayRanges = (text: string, reject: Reject): readonly (readonly [number, number])[] =>
  text
    .replace(/,$/, '')
    .split(',')
    .map(part => {
      const [from = 0, to = from, ...more] = part.split(/\.\.|-/).map(name => {
        const at = DAYS.findIndex(day => day === name.toLowerCase() || day.slice(0, 3) === name.toLowerCase())
        return at < 0 ? reject(`has the day ${name}`, 'Mon, Tue, Wed, Thu, Fri, Sat or Sun') : at
      })
      if (to < from || more.length > 0)
        reject(`has the days ${part}`, 'ranges from Monday to Sunday, such as Sat..Sun,Mon')
      return [from, to]
    })

const dayName = (at: number): string => DAYS[at]!.slice(0, 3).toUpperCase()

/**
 * Converts days that are counted from the end of the month to cron's `L` syntax. Both `7/1` and `1..7` mean the last
 * seven days.
 */
const daysFromEnd = (text: string, reject: Reject): string => {
  toCronField(text, DAY_FROM_END, reject)
  const days = text.split(',').flatMap(part => {
    const [range = '', repetition] = part.split('/')
    const [from = 0, to = repetition === undefined ? from : 1] = range.split('..').map(Number)
    // A repetition without an upper bound continues to the last day of the month.
    const step = Number(repetition ?? 1)
    return Array.from({ length: 1 + Math.floor(Math.abs(to - from) / step) }, (_, at) =>
      from < to ? from + at * step : from - at * step,
    )
  })
  return [...new Set(days)]
    .sort((a, b) => b - a)
    .map(day => (day === 1 ? 'L' : `L-${day - 1}`))
    .join(',')
}

/**
 * Returns the cron fields for the day of the month and the weekday. A leading plus on the weekday means that both must
 * match.
 */
const readDays = (
  week: ReturnType<typeof dayRanges>,
  day: string,
  isFromEnd: boolean,
  reject: Reject,
): readonly [day: string, week: string] => {
  const names = week.map(([from, to]) => (from === to ? dayName(from) : `${dayName(from)}-${dayName(to)}`))
  if (isFromEnd && week.length > 0 && LAST_WEEK.test(day)) {
    const each = DAYS.flatMap((_, at) => (week.some(([from, to]) => from <= at && at <= to) ? [at] : []))
    return ['*', each.map(at => `${dayName(at)}#L`).join(',')]
  }
  const ofMonth = isFromEnd && day !== '*' ? daysFromEnd(day, reject) : toCronField(day, DAY, reject)
  if (names.length === 0) return [ofMonth, '*']
  return [ofMonth, `${ofMonth === '*' ? '' : '+'}${names.join(',')}`]
}

/** Converts a Unix timestamp such as `@1893456000` to a UTC date. Returns other input unchanged. */
const expandTimestamp = (text: string): string => {
  const [, seconds] = /^\s*@(\d{1,10})\s*$/.exec(text) ?? []
  if (seconds === undefined) return text
  return `${new Date(Number(seconds) * 1_000).toISOString().slice(0, 19).replace('T', ' ')} UTC`
}

/** Throws E_INVALID. */
export const readCalendar = (text: string): Calendar => {
  const reject: Reject = (why, hint = 'a form such as "Mon..Fri 10:00", "*-*-1 03:00" or daily') => {
    throw invalid({ message: `OnCalendar=${text} ${why}`, try: hint })
  }
  if (text.length > LENGTH_MAX) reject('is too long')
  const parts = expandTimestamp(text).trim().split(/\s+/)
  const take = (shape: RegExp): RegExpExecArray | null => {
    const found = shape.exec(parts[0] ?? '')
    if (found !== null) parts.shift()
    return found
  }
  const word = parts[0]?.toLowerCase() ?? ''
  const known = Object.hasOwn(SHORTHANDS, word) ? SHORTHANDS[word] : undefined
  const [days] = take(/^[A-Za-z].*$/) ?? []
  const date = known === undefined ? take(DATE) : null
  const time = known === undefined ? take(TIME) : null
  const [zone] = take(ZONE) ?? []
  if (parts.length > 0 || (days ?? date ?? time) === null) reject('cannot be read')
  const timeZone = zone === undefined ? {} : { timeZone: zone.toLowerCase() === 'utc' ? 'UTC' : zone }
  if (known !== undefined) return { cron: known, ...timeZone }
  const [, year = '*', month = '*', sign, day = '*'] = date ?? []
  const [, hour = '0', minute = '0', second = '0'] = time ?? []
  if (/(?<!\.)\.(?!\.)/.test(second)) reject('has a part of a second', 'whole seconds')
  const week = days === undefined ? [] : dayRanges(days, reject)
  const [ofMonth, ofWeek] = readDays(week, day, sign === '~', reject)
  const years = toCronField(year.replace(/(?<![\d/])\d{1,2}(?!\d)/g, fullYear), YEAR, reject)
  const seconds = toCronField(second, SECOND, reject)
  const fields = [
    ...(seconds === '0' && years === '*' ? [] : [seconds]),
    toCronField(minute, MINUTE, reject),
    toCronField(hour, HOUR, reject),
    ofMonth,
    toCronField(month, MONTH, reject),
    ofWeek,
    ...(years === '*' ? [] : [years]),
  ]
  return { cron: fields.join(' '), ...timeZone }
}

/** Merges two expressions that differ in at most one field. Null if they cannot be merged. */
const mergeCron = (one: string, other: string): string | null => {
  const [fields, more] = [one.split(' '), other.split(' ')]
  if (fields.length !== more.length) return null
  const differing = fields.flatMap((field, at) => (field === more[at] ? [] : [at]))
  const [only] = differing
  if (only === undefined) return one
  const both = [fields[only]!, more[only]!]
  if (differing.length > 1 || both.filter(text => text.includes('#')).length === 1) return null
  return fields.with(only, both.includes('*') ? '*' : both.join(',').replace(',+', ',')).join(' ')
}

/**
 * Returns the union of several `OnCalendar` lines. Null if their time zones differ, because a schedule has only one.
 */
export const joinCalendars = ([first, ...others]: readonly [Calendar, ...Calendar[]]): Calendar | null => {
  if (others.some(({ timeZone }) => timeZone !== first.timeZone)) return null
  const expressions = [first.cron]
  for (const { cron } of others) {
    const merged = mergeCron(expressions.at(-1)!, cron)
    if (merged === null) expressions.push(cron)
    else expressions.splice(-1, 1, merged)
  }
  return { ...first, cron: joinCron(expressions) }
}

/** Converts the weekdays `MON-FRI` or `1-5` to systemd syntax. Null if systemd cannot express them. */
const writeWeek = (week: string): string | null => {
  const names = week.split(',').map(part => {
    const [from = -1, to = from, ...more] = part.split('-').map(name => {
      const at = DAYS.findIndex(day => day.slice(0, 3) === name.toLowerCase())
      return /^[0-7]$/.test(name) ? (Number(name) + 6) % 7 : at
    })
    if (from < 0 || to < 0 || more.length > 0) return null
    const label = (at: number): string => dayName(at).charAt(0) + dayName(at).slice(1).toLowerCase()
    if (from <= to) return from === to ? label(from) : `${label(from)}..${label(to)}`
    // A cron range may start on Sunday, so it wraps around systemd's week.
    return Array.from({ length: to + 8 - from }, (_, at) => label((from + at) % 7)).join(',')
  })
  return names.includes(null) ? null : names.join(',')
}

/** Returns the equivalent `OnCalendar` values. Null if systemd cannot express the schedule. */
export const writeCalendar = ({ cron, timeZone }: Calendar): readonly string[] | null => {
  const lines = splitCron(cron).map(writeExpression)
  return lines.includes(null)
    ? null
    : lines.map(line => (timeZone === undefined ? line! : `${line} ${timeZone}`))
}

const IN_MONTH = /^[\d*,/-]+$/
const FROM_END = /^L(?:-\d+)?(?:,L(?:-\d+)?)*$/

const writeExpression = (cron: string): string | null => {
  const texts = cron.split(' ')
  if (texts.length < 5 || texts.length > 7) return null
  const [second = '', minute = '', hour = '', day = '', month = '', week = '', year = '*'] =
    texts.length === 5 ? ['0', ...texts] : texts
  if (!IN_MONTH.test(second + minute + hour + month + year)) return null
  const isLastWeek = /^[A-Z]{3}#L(?:,[A-Z]{3}#L)*$/.test(week)
  const isFromEnd = FROM_END.test(day)
  if ((isLastWeek && day !== '*') || (!isFromEnd && !IN_MONTH.test(day))) return null
  // Without a plus, cron matches the day of the month or the weekday. systemd always requires both.
  if (!isLastWeek && week !== '*' && week.startsWith('+') !== (day !== '*')) return null
  const days = week === '*' ? '' : writeWeek(week.replace(/^\+/, '').replaceAll('#L', ''))
  if (days === null) return null
  const plain = (text: string, [, first, last]: Field): string =>
    text
      .replace(/(^|,)\*\//g, `$1${first}/`)
      .replaceAll(`-${last}/`, '/')
      .replaceAll('-', '..')
  const fromEnd = (): string =>
    day
      .split(',')
      .map(each => 1 + Number(each.slice(2)))
      .join(',')
  const date = isLastWeek ? '~7/1' : isFromEnd ? `~${fromEnd()}` : `-${plain(day, DAY)}`
  const time = `${plain(hour, HOUR)}:${plain(minute, MINUTE)}:${second === '0' ? '00' : plain(second, SECOND)}`
  return `${days}${days === '' ? '' : ' '}${plain(year, YEAR)}-${plain(month, MONTH)}${date} ${time}`
}
