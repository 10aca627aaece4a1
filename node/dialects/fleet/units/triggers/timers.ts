/** Translates between `.timer` units and the schedule of their service. Pure. */
import type { Delays, Schedule } from '../../../../../scheduler/index.ts'
import { type Json, omitEmpty, omitUndefined } from '../../../../api/manifests/json.ts'
import { invalid } from '../../../../diagnostics/errors.ts'
import { assertAtMost, UNIT_LIMITS } from '../syntax/limits.ts'
import { parseSpanMs, type Section } from '../syntax/section.ts'
import { type Calendar, joinCalendars, readCalendar, writeCalendar } from './calendar.ts'

/** Without `Persistent`, a run that would start later than this after its time is skipped. */
const ACCURACY_MS = 60_000
/** The shortest interval of a repeating timer. */
const INTERVAL_MS_MIN = 1_000

/** These three directives are equivalent here, because the cluster starts a timer only when it gets the unit. */
const STARTS = ['OnActiveSec', 'OnBootSec', 'OnStartupSec'] as const
const TIMES = ['OnCalendar', 'OnUnitActiveSec', 'OnUnitInactiveSec', ...STARTS] as const
const EVENTS = ['OnClockChange', 'OnTimezoneChange'] as const

/** Rejects a timer without a time, which would start its service immediately. Throws E_INVALID. */
export const checkTimer = (lines: Section): void => {
  const has = (name: string): boolean => lines.list(name).length > 0
  if (TIMES.some(has)) return
  const event = EVENTS.find(has)
  throw invalid({
    message:
      event === undefined
        ? 'a timer needs a time'
        : `${event} alone is not supported: each node has a clock of its own`,
    try: 'OnCalendar, OnActiveSec or OnUnitActiveSec',
  })
}

/** The time spans of a directive in milliseconds, without duplicates. */
const readSpans = (timer: Section, name: string): readonly number[] => [
  ...new Set(timer.list(name).map(text => parseSpanMs(name, text))),
]

/** The shortest interval of a directive, since it always elapses first. Undefined if the directive is not set. */
const readIntervalMs = (timer: Section, name: string): number | undefined => {
  const spans = readSpans(timer, name)
  if (spans.length === 0) return undefined
  const ms = Math.min(...spans)
  if (ms < INTERVAL_MS_MIN)
    throw invalid(`${name} must be a second or more, got "${timer.list(name).join('", "')}"`)
  return ms
}

const readInitialDelayMs = (timer: Section): number | undefined => {
  const spans = [...new Set(STARTS.flatMap(name => readSpans(timer, name)))]
  if (spans.length > 1)
    throw invalid({
      message: `a timer may have one time after its start, got ${spans.map(ms => `${ms / 1_000}s`).join(' and ')}`,
      try: 'one of OnActiveSec, OnBootSec and OnStartupSec, or a timer and a service for each',
    })
  return spans[0]
}

const readCalendars = (timer: Section): Calendar | null => {
  assertAtMost(timer.list('OnCalendar').length, UNIT_LIMITS.items, 'lines of OnCalendar')
  const [first, ...others] = timer.list('OnCalendar').map(readCalendar)
  if (first === undefined) return null
  const calendar = joinCalendars([first, ...others])
  if (calendar !== null) return calendar
  throw invalid({
    message: 'the lines of OnCalendar have several time zones, and a schedule has one',
    try: 'a timer and a service for each',
  })
}

/** Null if the service has no timer. */
export const readTimer = (timer: Section): Schedule | null => {
  const calendar = readCalendars(timer)
  const intervalMs = readIntervalMs(timer, 'OnUnitActiveSec')
  const delays: Delays = omitUndefined({
    initialDelayMs: readInitialDelayMs(timer),
    delayMs: readIntervalMs(timer, 'OnUnitInactiveSec'),
  })
  const late = timer.flag('Persistent') ? {} : { startWithinMs: ACCURACY_MS }
  const hasDelays = Object.keys(delays).length > 0
  if (calendar !== null) return { ...calendar, ...delays, ...omitUndefined({ intervalMs }), ...late }
  if (hasDelays) return { ...delays, ...omitUndefined({ intervalMs }) }
  return intervalMs === undefined ? null : { interval: `PT${Math.round(intervalMs / 1_000)}S`, ...late }
}

export const writeTimer = (schedule: Schedule | undefined): Json => {
  if (schedule === undefined || 'after' in schedule) return {}
  const [, seconds] = 'interval' in schedule ? (/^PT(\d+)S$/.exec(schedule.interval) ?? []) : []
  const calendar = 'cron' in schedule ? writeCalendar(schedule) : null
  const { initialDelayMs, intervalMs, delayMs } = schedule as Delays
  const span = (ms: number | undefined): readonly string[] =>
    ms === undefined ? [] : [ms % 1_000 === 0 ? `${ms / 1_000}s` : `${ms}ms`]
  const times = omitEmpty<Json>({
    OnCalendar: calendar ?? [],
    OnActiveSec: span(initialDelayMs),
    OnUnitActiveSec: seconds === undefined ? span(intervalMs) : [`${seconds}s`],
    OnUnitInactiveSec: span(delayMs),
  })
  const isPersistent = schedule.startWithinMs === undefined && (calendar !== null || seconds !== undefined)
  return Object.keys(times).length === 0
    ? {}
    : { ...times, ...(isPersistent ? { Persistent: ['true'] } : {}) }
}
