/**
 * The first run of a job. Tutti's scheduler skips times before a job was written, but Chronos still runs them within
 * the job's `epsilon` (its tolerance for late starts).
 */
import { isSame, type Schedule } from '../../../../scheduler/index.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import { nextTime } from '../../../schedules/calendar.ts'
import { parseTimeZone } from './times.ts'

/** The default `epsilon` of Chronos. */
const EPSILON_MS = 60_000
const EMPTY_START = /^(R\d*)\/\//

/**
 * Formats a time as `2026-12-24T19:00:00.000+01:00`, because a job with a time zone reads its start as a local time.
 */
const formatInZone = (ms: number, timeZone: string): string => {
  const parts = new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' }).format(ms)
  const [offset = '+00:00', sign = '+', hours = 0, minutes = 0] = /([+-])(\d\d):(\d\d)$/.exec(parts) ?? []
  const offsetMs = Number(`${sign}1`) * (Number(hours) * 60 + Number(minutes)) * 60_000
  return new Date(ms + offsetMs).toISOString().replace('Z', offset)
}

/** Replaces an empty start time in the schedule with the current time. */
export const withStart = (job: JsonMap, nowMs: number): JsonMap => {
  const { schedule, scheduleTimeZone: zone } = job
  if (typeof schedule !== 'string' || !EMPTY_START.test(schedule)) return job
  const start =
    typeof zone === 'string' && zone !== ''
      ? formatInZone(nowMs, parseTimeZone(zone))
      : new Date(nowMs).toISOString()
  return { ...job, schedule: schedule.replace(EMPTY_START, `$1/${start}/`) }
}

const timesOf = (schedule: Schedule | undefined) =>
  schedule !== undefined && 'interval' in schedule ? [schedule.interval, schedule.timeZone ?? null] : null

/**
 * Whether a write that changes the schedule must start the first run itself. Call it only after the write was accepted,
 * which loads the calendar module.
 */
export const isFirstRunDue = (
  before: Schedule | undefined,
  after: Schedule | undefined,
  nowMs: number,
): boolean => {
  if (after === undefined || !('interval' in after) || after.suspended) return false
  if (isSame(timesOf(before), timesOf(after))) return false
  // Pass a copy, because the calendar caches its last result for each schedule object.
  const firstMs = nextTime({ ...after }, 0)
  return firstMs !== null && firstMs <= nowMs && nowMs - firstMs <= (after.startWithinMs ?? EPSILON_MS)
}
