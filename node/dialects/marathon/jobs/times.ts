/** When a job runs, as Chronos writes it: `R5/2026-12-24T18:00:00Z/P1D`. Pure. */
import type { Schedule } from '../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../api/manifests/document-reader.ts'
import { type Json, type JsonMap, omitEmpty } from '../../../api/manifests/json.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import { assertAtMost, DURATION_LENGTH_MAX, SCHEDULE_LENGTH_MAX } from '../limits.ts'

const SHAPE = /^(R\d*)\/([^/]*)\/(P.+)$/
const OFFSET = /(?:Z|(?<=T.*)[+-]\d\d:?\d\d)$/i
const DURATION = /^P(?!$)(?:(\d+)W)?(?:(\d+)D)?(?:T(?!$)(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d+)?)S)?)?$/
/** In the order of the groups of DURATION. */
const UNIT_SECONDS = [604_800, 86_400, 3_600, 60, 1] as const
/** As the scheduler allows: 31 years. */
const DURATION_MS_MAX = 1e12

/** A job's name as that of a workload: it may have spaces and number signs, and a namespace before it. */
export const jobName = (name: string): string => {
  const at = name.indexOf('/')
  const own = name
    .slice(at + 1)
    .trim()
    .replace(/[^A-Za-z0-9_.-]/g, '_')
    .replace(/^[^A-Za-z0-9]+/, '')
  return `${name.slice(0, at + 1)}${own}`
}

/** `PT15M`. Months and years have no length of their own. */
const parseDurationMs = (duration: string, field: string): number => {
  assertAtMost(field, duration.length, 'characters', DURATION_LENGTH_MAX)
  const found = DURATION.exec(duration)
  const seconds = UNIT_SECONDS.reduce((sum, unit, at) => sum + Number(found?.[at + 1] ?? 0) * unit, 0)
  const ms = Math.round(seconds * 1_000)
  if (found === null || ms > DURATION_MS_MAX)
    throw invalid(`${field} must be a duration such as PT15M or P1D, got "${duration}"`)
  return ms
}

const durationOf = (ms: number): string => `PT${ms / 1_000}S`

/** `PST` and the like are names of Java, too. */
export const parseTimeZone = (name: string): string => {
  try {
    return new Intl.DateTimeFormat('en', { timeZone: name }).resolvedOptions().timeZone
  } catch {
    throw invalid(`scheduleTimeZone must be the name of a time zone, such as Europe/Berlin, got "${name}"`)
  }
}

/** Null: it neither has a time nor follows others. */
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
  const [, count, start = '', duration] = SHAPE.exec(text) ?? []
  if (count === undefined)
    throw invalid(
      `schedule must be as in R/2026-12-24T18:00:00Z/P1D: how often, when first, and each, got "${text}"`,
    )
  const zone = job.text('scheduleTimeZone', '')
  // The zone of the job counts more than that of its start.
  const local = zone === '' ? start : start.replace(OFFSET, '')
  // Chronos counts down, so this job has had its last run. Clients can still start it.
  const isOver = count === 'R0'
  const interval = [isOver ? 'R1' : count, ...(local === '' ? [] : [local]), duration].join('/')
  const timeZone = zone === '' ? {} : { timeZone: parseTimeZone(zone) }
  return { interval, ...timeZone, ...common, ...(isOver ? { suspended: true as const } : {}) }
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
    epsilon: startWithinMs === undefined ? null : durationOf(startWithinMs),
    concurrent: overlap === 'allow' ? true : null,
    disabled: suspended ?? null,
  }) as JsonMap
}
