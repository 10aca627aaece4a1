/**
 * Relative schedules: run times that count from the schedule's activation (`initialDelayMs`), from the start of the
 * previous run (`intervalMs`), or from its completion (`delayMs`).
 */
import type { Delays, Run, Runs, Schedule, ScheduleTime } from '../../model/workload-parts/schedule.ts'
import { runningOf } from './running.ts'

export const hasDelays = (schedule: Schedule): schedule is Schedule & Delays =>
  'initialDelayMs' in schedule || 'intervalMs' in schedule || 'delayMs' in schedule

export const hasCalendar = (schedule: Schedule): schedule is Schedule & ScheduleTime =>
  'cron' in schedule || 'interval' in schedule

/**
 * Returns when the next run is due by these delays. Null if none is, or if the time depends on a run that has not
 * finished.
 */
export const delayedRunMs = (schedule: Schedule, runs: Runs): number | null => {
  const { startedMs, decidedMs } = runs
  if (startedMs === undefined || decidedMs === undefined || !hasDelays(schedule)) return null
  const { initialDelayMs, intervalMs, delayMs } = schedule
  const times: number[] = []
  if (initialDelayMs !== undefined) {
    const firstMs = startedMs + initialDelayMs
    if (decidedMs < firstMs || decidedMs === startedMs) times.push(firstMs)
  }
  // If nothing else determines the first run, its delay counts from the schedule's activation.
  const fallbackMs = initialDelayMs === undefined && !hasCalendar(schedule) ? startedMs : null
  if (intervalMs !== undefined) {
    const begunMs = latest(runs, startedMs, run => run.dueAtMs ?? run.atMs) ?? fallbackMs
    if (begunMs !== null) times.push(begunMs + intervalMs)
  }
  if (delayMs !== undefined && runningOf(runs).length === 0) {
    const endedMs = latest(runs, startedMs, run => run.endedAtMs) ?? fallbackMs
    if (endedMs !== null) times.push(endedMs + delayMs)
  }
  // `decidedMs` is the last due time that was handled. The next one must be later, so that none is handled twice.
  return times.length === 0 ? null : Math.max(decidedMs + 1, Math.min(...times))
}

/**
 * Returns the latest `timeOf` among the runs since the activation. Missed runs are ignored. Skipped runs count, because
 * the previous run was still active in their place.
 */
const latest = (
  { recent, decidedMs = 0 }: Runs,
  startedMs: number,
  timeOf: (run: Run) => number | undefined,
): number | null => {
  let latestMs: number | null = null
  for (const run of recent) {
    if (run.state === 'missed') continue
    // A due time after `decidedMs` was recorded by a leader whose clock was ahead, so it is clamped.
    const atMs = (run.dueAtMs ?? 0) > decidedMs ? decidedMs : timeOf(run)
    if (atMs !== undefined && atMs >= startedMs) latestMs = Math.max(latestMs ?? 0, atMs)
  }
  return latestMs
}
