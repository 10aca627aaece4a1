/** The workload file fields for batch jobs and their schedules. */
import * as z from 'zod'
import type { Schedule, WorkloadSpec } from '../../../../scheduler/index.ts'
import { omitUndefined } from '../../../api/manifests/json.ts'
import { isInterval, parseDuration, parseInterval } from '../../../api/manifests/quantities.ts'
import { joinCron } from '../../../schedules/expressions.ts'
import { flag, int, loose, type Report, read, textOrList } from './readers.ts'
import { COUNT_MAX } from './service-fields.ts'

const RUNS_KEPT_MAX = 1_000
/** The default history limits, the same as for a Kubernetes CronJob. */
const KEEP_DEFAULT = { succeeded: 3, failed: 1 }

const keepShape = {
  /** The number of successful runs to retain. Default: 3. */
  succeeded: int(0, RUNS_KEPT_MAX).optional(),
  /** The number of failed runs to retain. Default: 1. */
  failed: int(0, RUNS_KEPT_MAX).optional(),
}

const scheduleShape = {
  /** A cron expression such as `0 3 * * *`, or a list of them. */
  cron: textOrList(loose).optional(),
  /** An ISO 8601 interval such as `PT15M`. Beside another trigger, a duration such as `1h`. */
  interval: loose.optional(),
  /** Starts one run this long after the schedule was created, changed or resumed. */
  initialDelay: read(parseDuration).optional(),
  /** Starts a run this long after the previous one completed. */
  delay: read(parseInterval).optional(),
  /** Starts a run each time that all these batches have succeeded again. */
  after: textOrList(loose).optional(),
  /** A time zone such as `Europe/Berlin`. Default: UTC. */
  timeZone: loose.optional(),
  /** A run that cannot start within this time is missed. */
  startWithin: read(parseInterval).optional(),
  /** What happens when a run is due while the previous one is active. Default: `skip`. */
  overlap: z.enum(['allow', 'skip', 'replace']).optional(),
  /** If true, no run starts automatically. */
  suspended: flag,
  /** How many completed runs are retained. */
  keep: z.strictObject(keepShape).optional(),
}

export const batchShape = {
  /** The number of pods of a batch that run at a time. Default: all. */
  parallelism: int(1, COUNT_MAX).optional(),
  /** The batch fails if it has not succeeded after this time. */
  activeDeadline: read(parseInterval).optional(),
  /** The workload is removed this long after it completes. */
  ttlAfterEnd: read(parseDuration).optional(),
  /** When a batch runs: a cron expression, an interval such as `PT15M`, or a map. */
  schedule: z
    .preprocess(
      value =>
        typeof value === 'string' ? (isInterval(value) ? { interval: value } : { cron: value }) : value,
      z.strictObject(scheduleShape),
    )
    .optional(),
  /** Environment variables that a run may be given, with their defaults. `~` marks a required one. */
  parameters: z.record(z.string(), loose.nullable()).optional(),
}

type BatchFields = z.infer<z.ZodObject<typeof batchShape>>
type Batch = Pick<
  WorkloadSpec,
  'parallelism' | 'activeDeadlineMs' | 'ttlAfterEndMs' | 'schedule' | 'parameters'
>

export const completeBatch = ({ schedule, ...fields }: BatchFields, report: Report): Batch =>
  omitUndefined({
    parallelism: fields.parallelism,
    activeDeadlineMs: fields.activeDeadline,
    ttlAfterEndMs: fields.ttlAfterEnd,
    schedule: schedule && (completeSchedule(schedule, report) ?? undefined),
    parameters: fields.parameters,
  })

type ScheduleFields = NonNullable<BatchFields['schedule']>

/** Builds the timing part of a schedule. Reports an error and returns null if the timing is missing or invalid. */
const completeTimes = (
  { cron, interval, after, initialDelay, delay }: ScheduleFields,
  report: Report,
): Schedule | null => {
  const delays = omitUndefined({ initialDelayMs: initialDelay, delayMs: delay })
  const isCombined = cron !== undefined || Object.keys(delays).length > 0
  if (after !== undefined && interval === undefined && !isCombined) return { after }
  if (after !== undefined || (interval === undefined && !isCombined)) {
    report(['schedule'], {
      message:
        'requires one of cron, interval, initialDelay, delay and after; after cannot be combined with the others',
    })
    return null
  }
  const calendar = cron === undefined ? {} : { cron: joinCron(cron) }
  if (interval === undefined) return { ...calendar, ...delays }
  if (!isCombined) return { interval }
  // Convert an ISO 8601 duration such as `PT1H30M` to `1h30m`.
  const parsed = parseInterval(/^PT[\dHMS]+$/.test(interval) ? interval.slice(2).toLowerCase() : interval)
  if (parsed.ok) return { ...calendar, ...delays, intervalMs: parsed.value }
  report(['schedule', 'interval'], {
    message: `counts from the previous run when combined with cron, initialDelay or delay, so it must be a duration such as 1h, got "${interval}"`,
  })
  return null
}

const completeSchedule = (fields: ScheduleFields, report: Report): Schedule | null => {
  const times = completeTimes(fields, report)
  if (times === null) return null
  const { startWithin, overlap, keep } = fields
  return {
    ...times,
    ...omitUndefined({
      timeZone: fields.timeZone,
      startWithinMs: startWithin,
      overlap: overlap === 'skip' ? undefined : overlap,
      suspended: fields.suspended,
      keep: keep && { ...KEEP_DEFAULT, ...omitUndefined(keep) },
    }),
  }
}
