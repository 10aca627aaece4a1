/** The workload file fields for batch jobs and their schedules. */
import { z } from 'zod'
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
  succeeded: int(0, RUNS_KEPT_MAX).optional(),
  failed: int(0, RUNS_KEPT_MAX).optional(),
}

const scheduleShape = {
  cron: textOrList(loose).optional(),
  interval: loose.optional(),
  initialDelay: read(parseDuration).optional(),
  delay: read(parseInterval).optional(),
  after: textOrList(loose).optional(),
  timeZone: loose.optional(),
  startWithin: read(parseInterval).optional(),
  overlap: z.enum(['allow', 'skip', 'replace']).optional(),
  suspended: flag,
  keep: z.strictObject(keepShape).optional(),
}

export const batchShape = {
  parallelism: int(1, COUNT_MAX).optional(),
  activeDeadline: read(parseInterval).optional(),
  ttlAfterEnd: read(parseDuration).optional(),
  schedule: z
    .preprocess(
      value =>
        typeof value === 'string' ? (isInterval(value) ? { interval: value } : { cron: value }) : value,
      z.strictObject(scheduleShape),
    )
    .optional(),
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
