/**
 * Validates a job template's schedule and parameters. The API parses cron expressions and intervals, because the
 * scheduler has no calendar logic.
 */

import { isTemplate } from '../model/slots.ts'
import type { WorkloadSpec } from '../model/workload.ts'
import type { Delays, Schedule } from '../model/workload-parts/schedule.ts'
import { inNamespace, isWorkloadName, namespaceOf } from '../names/namespace.ts'
import { hasCalendar, hasDelays } from '../rules/schedule/delays.ts'
import { checkReference } from './formats.ts'
import { checkNumber, type Report, Seen } from './report.ts'

const TIME_LENGTH_MAX = 256
const AFTER_MAX = 100
const PARAMETERS_MAX = 100
const PARAMETER_LENGTH_MAX = 32_768
const RUNS_KEPT_MAX = 1_000
const RUN_NUMBER_MAX = 999_999_999
/** The minimum delay, so that runs that exit immediately cannot keep the leader busy. */
const DELAY_MS_MIN = 1_000
const DELAY_MS_MAX = 1e12
const VARIABLE = /^[A-Za-z_][A-Za-z0-9_]{0,127}$/

export const checkSchedule = (report: Report, spec: WorkloadSpec): void => {
  if (isTemplate(spec)) checkTemplate(report, spec)
  checkParameters(report, spec)
  const { schedule } = spec
  if (schedule === undefined) return
  const time = 'cron' in schedule ? schedule.cron : 'interval' in schedule ? schedule.interval : ''
  if (time.length > TIME_LENGTH_MAX) report('schedule', `has at most ${TIME_LENGTH_MAX} characters`)
  if ((schedule.timeZone ?? '').length > TIME_LENGTH_MAX) report('schedule.timeZone', 'is too long')
  if ('after' in schedule) checkAfter(report, spec, schedule.after)
  if (hasDelays(schedule)) checkDelays(report, schedule)
  else if (!('after' in schedule || hasCalendar(schedule))) report('schedule', 'needs a time')
  const { startWithinMs, keep } = schedule
  if (startWithinMs !== undefined) checkNumber(report, 'schedule.startWithinMs', startWithinMs, 1, 1e12)
  for (const name of ['succeeded', 'failed'] as const)
    if (keep) checkNumber(report, `schedule.keep.${name}`, keep[name], 0, RUNS_KEPT_MAX)
}

const checkDelays = (report: Report, schedule: Schedule & Delays): void => {
  const { initialDelayMs = 0, intervalMs = DELAY_MS_MIN, delayMs = DELAY_MS_MIN } = schedule
  checkNumber(report, 'schedule.initialDelayMs', initialDelayMs, 0, DELAY_MS_MAX)
  checkNumber(report, 'schedule.intervalMs', intervalMs, DELAY_MS_MIN, DELAY_MS_MAX)
  checkNumber(report, 'schedule.delayMs', delayMs, DELAY_MS_MIN, DELAY_MS_MAX)
  if ('after' in schedule) report('schedule', 'a batch that runs after others has no delay')
  const hasOtherTrigger = 'cron' in schedule || 'initialDelayMs' in schedule || 'delayMs' in schedule
  if (schedule.intervalMs !== undefined && ('interval' in schedule || !hasOtherTrigger))
    report('schedule.intervalMs', 'needs cron, an initial delay or a delay beside it')
}

/** A job template must be a batch, and its name must be short enough for the numeric suffix of its runs. */
const checkTemplate = (report: Report, { name, kind }: WorkloadSpec): void => {
  if (kind !== 'batch') report('kind', 'only a batch has a schedule or parameters')
  if (!isWorkloadName(`${name}-${RUN_NUMBER_MAX}`)) report('name', 'is too long for the names of its runs')
}

const checkAfter = (report: Report, { name }: WorkloadSpec, after: readonly string[]): void => {
  if (after.length === 0 || after.length > AFTER_MAX)
    report('schedule.after', `names 1 to ${AFTER_MAX} batches`)
  const seen = new Seen()
  for (const [number, other] of after.entries()) {
    const path = `schedule.after[${number}]`
    checkReference(report, path, other)
    if (inNamespace(namespaceOf(name), other) === name) report(path, 'a batch cannot run after itself')
    if (!seen.add(other)) report(path, `${other} is named twice`)
  }
}

const checkParameters = (report: Report, { parameters = {}, schedule }: WorkloadSpec): void => {
  const all = Object.entries(parameters)
  if (all.length > PARAMETERS_MAX) report('parameters', `a run takes at most ${PARAMETERS_MAX}`)
  for (const [name, value] of all) {
    if (!VARIABLE.test(name)) report(`parameters.${name}`, 'is not the name of a variable')
    if (value === null && schedule)
      report(`parameters.${name}`, 'needs a default, because the schedule gives runs none')
    if ((value ?? '').length > PARAMETER_LENGTH_MAX)
      report(`parameters.${name}`, `has at most ${PARAMETER_LENGTH_MAX} characters`)
  }
}
