/**
 * Translates Chronos schedules, which are ISO 8601 repeating intervals (`R5/2026-12-24T18:00:00Z/P1D`) or lists of
 * parent jobs. Pure.
 */
import type { Schedule } from '../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../api/manifests/document-reader.ts'
import { type Json, type JsonMap, omitEmpty } from '../../../api/manifests/json.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import { assertAtMost, DURATION_LENGTH_MAX, SCHEDULE_LENGTH_MAX } from '../limits.ts'

const INTERVAL = /^(R\d*)\/([^/]*)\/(P.+)$/
const OFFSET = /(?:Z|(?<=T.*)[+-]\d\d:?\d\d)$/i
const DURATION = /^P(?!$)(?:(\d+)W)?(?:(\d+)D)?(?:T(?!$)(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d+)?)S)?)?$/
/** The seconds in each unit, in the order of the capture groups of DURATION. */
const UNIT_SECONDS = [604_800, 86_400, 3_600, 60, 1] as const
/** The scheduler's limit, about 31 years. */
const DURATION_MS_MAX = 1e12

/** Converts a job name to a workload name. A job name may contain spaces and `#`, and may have a namespace prefix. */
export const jobName = (name: string): string => {
  const at = name.indexOf('/')
  const own = name
    .slice(at + 1)
    .trim()
    .replace(/[^A-Za-z0-9_.-]/g, '_')
    .replace(/^[^A-Za-z0-9]+/, '')
  return `${name.slice(0, at + 1)}${own}`
}

/** Parses an ISO 8601 duration such as `PT15M`. Rejects months and years, which have no fixed length. */
const parseDurationMs = (duration: string, field: string): number => {
  assertAtMost(field, duration.length, 'characters', DURATION_LENGTH_MAX)
  const found = DURATION.exec(duration)
  const seconds = UNIT_SECONDS.reduce((sum, unit, at) => sum + Number(found?.[at + 1] ?? 0) * unit, 0)
  const ms = Math.round(seconds * 1_000)
  if (found === null || ms > DURATION_MS_MAX)
    throw invalid(`${field} must be a duration such as PT15M or P1D, got "${duration}"`)
  return ms
}

const formatDuration = (ms: number): string => `PT${ms / 1_000}S`

/** Returns the canonical name of a time zone. Also accepts abbreviations such as `PST`, as Java does. */
export const parseTimeZone = (name: string): string => {
  try {
    return new Intl.DateTimeFormat('en', { timeZone: name }).resolvedOptions().timeZone
  } catch {
    throw invalid(`scheduleTimeZone must be the name of a time zone, such as Europe/Berlin, got "${name}"`)
  }
}

/** Null if the job has neither a schedule nor parents. */
export const readSchedule = (job: DocumentReader): Schedule | null => {
  const parents = job.texts('parents')
  const text = job.text('schedule', '')
  if (parents.length > 0 && text !== '') throw invalid('a job has either a schedule or parents, not both')
  const common = {
    ...(job.has('epsilon') ? { startWithinMs: parseDurationMs(job.text('epsilon'), 'epsilon') } : {}),
    ...(job.flag('concurrent') ? { overlap: 'allow' as const } : {}),
    ...(job.flag('disabled') ? { suspended: true as const } : {}),
  }
  if (parents.length > 0) return { after: parents.map(jobName), ...common }
  if (text === '') return null
  assertAtMost('schedule', text.length, 'characters', SCHEDULE_LENGTH_MAX)
  const [, count, start = '', duration] = INTERVAL.exec(text) ?? []
  if (count === undefined)
    throw invalid(`schedule must be a repeating interval such as R/2026-12-24T18:00:00Z/P1D, got "${text}"`)
  const zone = job.text('scheduleTimeZone', '')
  // The job's time zone takes precedence over the offset in its start time.
  const local = zone === '' ? start : start.replace(OFFSET, '')
  // Chronos counts repetitions down, so `R0` means that none remain. Clients can still start the job manually.
  const isExhausted = count === 'R0'
  const interval = [isExhausted ? 'R1' : count, ...(local === '' ? [] : [local]), duration].join('/')
  const timeZone = zone === '' ? {} : { timeZone: parseTimeZone(zone) }
  return { interval, ...timeZone, ...common, ...(isExhausted ? { suspended: true as const } : {}) }
}

export const writeSchedule = (schedule: Schedule | undefined): JsonMap => {
  if (schedule === undefined) return {}
  const { timeZone, startWithinMs, overlap, suspended } = schedule
  const [, count = 'R', start = '', duration = ''] =
    'interval' in schedule ? (/^(?:(R\d*)\/)?(?:([^/]+)\/)?(P.+)$/.exec(schedule.interval) ?? []) : []
  return omitEmpty<Json>({
    schedule: 'interval' in schedule ? `${count}/${start}/${duration}` : null,
    parents: 'after' in schedule ? schedule.after : null,
    scheduleTimeZone: timeZone ?? null,
    epsilon: startWithinMs === undefined ? null : formatDuration(startWithinMs),
    concurrent: overlap === 'allow' ? true : null,
    disabled: suspended ?? null,
  }) as JsonMap
}
