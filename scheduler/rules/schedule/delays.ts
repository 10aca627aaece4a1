/** Times that count from the beginning of a schedule, or from its run before. */
import type { Delays, Run, Runs, Schedule, ScheduleTime } from '../../model/workload-parts/schedule.ts'
import { runningOf } from './running.ts'

export const hasDelays = (schedule: Schedule): schedule is Schedule & Delays =>
  'initialDelayMs' in schedule || 'intervalMs' in schedule || 'delayMs' in schedule

export const hasCalendar = (schedule: Schedule): schedule is Schedule & ScheduleTime =>
  'cron' in schedule || 'interval' in schedule

/** Null: none is coming, or it waits for the end of a run. */
export const delayedRunMs = (schedule: Schedule, runs: Runs): number | null => {
  const { startedMs, decidedMs } = runs
  if (startedMs === undefined || decidedMs === undefined || !hasDelays(schedule)) return null
  const { initialDelayMs, intervalMs, delayMs } = schedule
  const times: number[] = []
  if (initialDelayMs !== undefined) {
    const firstMs = startedMs + initialDelayMs
    if (decidedMs < firstMs || decidedMs === startedMs) times.push(firstMs)
  }
  // Without another time for the first run, it counts from the start.
  const fallbackMs = initialDelayMs === undefined && !hasCalendar(schedule) ? startedMs : null
  if (intervalMs !== undefined) {
    const begunMs = latest(runs, startedMs, run => run.dueAtMs ?? run.atMs) ?? fallbackMs
    if (begunMs !== null) times.push(begunMs + intervalMs)
  }
  if (delayMs !== undefined && runningOf(runs).length === 0) {
    const endedMs = latest(runs, startedMs, run => run.endedAtMs) ?? fallbackMs
    if (endedMs !== null) times.push(endedMs + delayMs)
  }
  // Each time is decided once.
  return times.length === 0 ? null : Math.max(decidedMs + 1, Math.min(...times))
}

/** A run that was skipped counts, because the one before was there in its place. */
const latest = (
  { recent, decidedMs = 0 }: Runs,
  startedMs: number,
  timeOf: (run: Run) => number | undefined,
): number | null => {
  let latestMs: number | null = null
  for (const run of recent) {
    if (run.state === 'missed') continue
    // A leader whose clock was ahead has decided on a later one.
    const atMs = (run.dueAtMs ?? 0) > decidedMs ? decidedMs : timeOf(run)
    if (atMs !== undefined && atMs >= startedMs) latestMs = Math.max(latestMs ?? 0, atMs)
  }
  return latestMs
}
