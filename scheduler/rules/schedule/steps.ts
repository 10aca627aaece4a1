/** Decides about the runs that are due. */

import type { Workload } from '../../model/workload.ts'
import type { DueRun, Runs, Schedule, ScheduleTime } from '../../model/workload-parts/schedule.ts'
import type { PlanChange } from '../../state/plan-changes.ts'
import type { State } from '../../state/state.ts'
import { delayedRunMs, hasCalendar } from './delays.ts'
import { overdueTimes } from './overdue.ts'
import { isStopping, runningOf } from './running.ts'

/** The first time of the schedule after `afterMs`; null: there is none. This core knows no calendar. */
export type NextTime = (time: ScheduleTime & Pick<Schedule, 'timeZone'>, afterMs: number) => number | null

/** With `overlap: allow`. Each run takes a row of the state. */
const RUNNING_MAX = 100
/** Times that are decided this far ahead come from a leader with a wrong clock. Clocks may differ by less. */
const CLOCK_ERROR_MS = 60_000

export const runSteps = (state: State, nowMs: number, nextTime: NextTime): readonly PlanChange[] => {
  const steps: PlanChange[] = []
  for (const workload of state.workloads.values()) {
    const run = dueRun(state, workload, nowMs, nextTime)
    if (run !== null) steps.push({ type: 'run', workload: workload.spec.name, run })
  }
  return steps
}

/** A run that is later than this after a delay counts from its own beginning, so that none is made up for. */
const LATE_MS = 1_000

/** When the next run begins; null: never, or it waits for something else than a time. */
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
 * After the clock of a leader was ahead, times lie before the last decision that never came. They get their runs. The one that was
 * decided on is not repeated when it is the next.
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

/** Null: pods of an earlier run are still stopping. */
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
