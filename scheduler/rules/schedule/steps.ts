/**
 * The controller for scheduled workloads, like Kubernetes' CronJob controller: decides whether each due run is started,
 * skipped or missed. `runs.decidedMs` is the last due time that was handled.
 */

import type { Workload } from '../../model/workload.ts'
import type { DueRun, Runs, Schedule, ScheduleTime } from '../../model/workload-parts/schedule.ts'
import type { PlanChange } from '../../state/plan-changes.ts'
import type { State } from '../../state/state.ts'
import { delayedRunMs, hasCalendar } from './delays.ts'
import { overdueTimes } from './overdue.ts'
import { isStopping, runningOf } from './running.ts'

/**
 * Returns the schedule's first time after `afterMs`, or null if it has none. The caller injects this function, because
 * the scheduler has no calendar code.
 */
export type NextTime = (time: ScheduleTime & Pick<Schedule, 'timeZone'>, afterMs: number) => number | null

/** Limits the concurrent runs with `overlap: allow`. Each run is a row in the replicated state. */
const RUNNING_MAX = 100
/**
 * A `decidedMs` further in the future than this came from a leader with a wrong clock. Less is tolerated as clock skew.
 */
const CLOCK_ERROR_MS = 60_000

export const runSteps = (state: State, nowMs: number, nextTime: NextTime): readonly PlanChange[] => {
  const steps: PlanChange[] = []
  for (const workload of state.workloads.values()) {
    const run = dueRun(state, workload, nowMs, nextTime)
    if (run !== null) steps.push({ type: 'run', workload: workload.spec.name, run })
  }
  return steps
}

/**
 * A run of a relative schedule that starts more than this late counts as due now, so that later runs do not try to
 * catch up.
 */
const LATE_MS = 1_000

/** Returns when the next run is due. Null if there is none, or if it waits for an event instead of a time. */
export const nextRunMs = (workload: Workload, nextTime: NextTime): number | null => {
  const { schedule } = workload.spec
  const decidedMs = workload.runs?.decidedMs
  if (schedule === undefined || 'after' in schedule || decidedMs === undefined || isSuspended(workload))
    return null
  const calendarMs = calendarOf(schedule, nextTime)(decidedMs)
  const delayedMs = delayedRunMs(schedule, workload.runs!)
  return calendarMs === null || delayedMs === null
    ? (calendarMs ?? delayedMs)
    : Math.min(calendarMs, delayedMs)
}

const calendarOf =
  (schedule: Schedule, nextTime: NextTime) =>
  (afterMs: number): number | null =>
    hasCalendar(schedule) ? nextTime(schedule, afterMs) : null

export const isSuspended = ({ spec, stopped }: Pick<Workload, 'spec' | 'stopped'>): boolean =>
  stopped || spec.schedule?.suspended === true

const dueRun = (state: State, workload: Workload, nowMs: number, nextTime: NextTime): DueRun | null => {
  const { runs, spec } = workload
  const { schedule } = spec
  if (schedule === undefined || runs === undefined || isSuspended(workload)) return null
  if ('after' in schedule)
    return schedule.after.every(name => runs.after?.includes(name))
      ? begin(state, workload, runs, nowMs)
      : null
  const next = calendarOf(schedule, nextTime)
  const { decidedMs = nowMs } = runs
  const firstMs = next(decidedMs)
  if (firstMs === null || firstMs > nowMs)
    return resume(next, runs, nowMs) ?? delayedRun(state, workload, runs, nowMs)
  const { newestMs, missedCount } = overdueTimes(next, firstMs, nowMs)
  const due = { dueAtMs: newestMs, ...(missedCount > 0 ? { missedCount } : {}) }
  const { startWithinMs = Number.POSITIVE_INFINITY } = schedule
  if (nowMs - newestMs > startWithinMs) return { ...due, as: 'missed', reason: 'it could not begin in time' }
  const run = begin(state, workload, runs, newestMs)
  return run && { ...due, ...run }
}

const delayedRun = (state: State, workload: Workload, runs: Runs, nowMs: number): DueRun | null => {
  const dueMs = delayedRunMs(workload.spec.schedule!, runs)
  if (dueMs === null || dueMs > nowMs) return null
  return begin(state, workload, runs, nowMs - dueMs > LATE_MS ? nowMs : dueMs)
}

/**
 * Resets `decidedMs` to now after a leader's clock was ahead, so that the due times in between still get their runs. If
 * the next due time of a calendar schedule is the one already handled, there is no reset, so its run is not repeated.
 */
const resume = (
  next: (afterMs: number) => number | null,
  { decidedMs = 0, startedMs }: Runs,
  nowMs: number,
): DueRun | null => {
  if (decidedMs - nowMs <= CLOCK_ERROR_MS) return null
  if (startedMs !== undefined) return { dueAtMs: nowMs, as: 'resumed' }
  const comingMs = next(nowMs)
  return comingMs !== null && comingMs < decidedMs ? { dueAtMs: nowMs, as: 'resumed' } : null
}

/**
 * Applies the overlap policy to a due run. Returns null if the run must wait for an earlier run or its pods to stop.
 */
const begin = (state: State, { spec }: Workload, runs: Runs, dueAtMs: number): DueRun | null => {
  const schedule = spec.schedule!
  const running = runningOf(runs)
  const { overlap = 'skip' } = schedule
  if (overlap === 'allow')
    return running.length < RUNNING_MAX
      ? { dueAtMs, as: 'started' }
      : { dueAtMs, as: 'skipped', reason: `${running.length} runs are not over` }
  if (running.length > 0) {
    if (overlap === 'replace') return { dueAtMs, as: 'replaced' }
    return 'after' in schedule
      ? null
      : { dueAtMs, as: 'skipped', reason: `${running[0]!.workload} was not over` }
  }
  return isStopping(state, runs) ? null : { dueAtMs, as: 'started' }
}
