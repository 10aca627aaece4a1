/**
 * Rejects schedules with an invalid time expression or time zone. This is checked here because the state machine has no
 * calendar.
 */
import { isSame, type Schedule, type WorkloadSpec } from '../../../../scheduler/index.ts'
import { invalidField } from '../../../diagnostics/errors.ts'
import { validateTime } from '../../../schedules/calendar.ts'
import { isTimeZone, timeZones } from '../../../schedules/time-zones.ts'
import { nearest } from '../../manifests/nearest.ts'

/** `before` is the current spec. An unchanged schedule is not checked again. */
export const checkScheduleTimes = async (
  before: WorkloadSpec | undefined,
  { schedule }: WorkloadSpec,
): Promise<void> => {
  if (schedule === undefined || isSame(before?.schedule, schedule)) return
  const problem = await findScheduleProblem(schedule)
  if (problem !== null) throw invalidField('schedule', problem)
}

/** Returns a message that begins with the field's path, or null if the schedule is valid. */
export const findScheduleProblem = async (schedule: Schedule): Promise<string | null> =>
  validateZone(schedule) ?? (await validateExpression(schedule))

const validateExpression = async (schedule: Schedule): Promise<string | null> => {
  if (!('cron' in schedule || 'interval' in schedule)) return null
  const why = await validateTime(schedule)
  return why && `schedule: "${'cron' in schedule ? schedule.cron : schedule.interval}" ${why}`
}

const validateZone = ({ timeZone }: Schedule): string | null => {
  if (timeZone === undefined || isTimeZone(timeZone)) return null
  const known = timeZones()
  const city = `/${timeZone.toLowerCase().replaceAll(' ', '_')}`
  const guess = known.find(name => name.toLowerCase().endsWith(city)) ?? nearest(timeZone, known)
  const example = guess === null ? 'one is Europe/Berlin' : `did you mean ${guess}?`
  return `schedule.timeZone: there is no time zone "${timeZone}"; ${example}`
}
