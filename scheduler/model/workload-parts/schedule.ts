/** Batches that run again and again: when, and how earlier runs went. */

/** Of those that begin at a time. A text is read outside of this core, which knows no calendar. */
export type ScheduleTime =
  /** `0 3 * * *`. Several have semicolons between them. */
  | { readonly cron: string }
  /** ISO 8601: `R5/2026-12-24T18:00:00Z/P1D`, `PT15M`. */
  | { readonly interval: string }

/** Times that count from the schedule's own moments, not from a calendar. Each brings a run of its own, and such a run is never missed. */
export type Delays = {
  /** One run, so long after the schedule has begun to count: when it was created, changed or resumed. */
  readonly initialDelayMs?: number
  /** So long after the beginning of the run before. */
  readonly intervalMs?: number
  /** So long after the end of the run before. */
  readonly delayMs?: number
}

export type Schedule = (
  | (ScheduleTime & Delays)
  /** Has at least one. */
  | Delays
  /** Runs after each of these batches or templates has succeeded again. */
  | { readonly after: readonly string[] }
) & {
  /** An IANA name. Absent: UTC. */
  readonly timeZone?: string
  /** A run that cannot begin within this time is missed. Absent: it begins as soon as possible. Of several that are overdue, only the newest begins. */
  readonly startWithinMs?: number
  /**
   * What happens when the run before is not over: both run, the new one is skipped, or the old one is removed. Absent: `skip`. With
   * `after`, a run waits instead of being skipped.
   */
  readonly overlap?: 'allow' | 'skip' | 'replace'
  /** No run begins by itself. */
  readonly suspended?: true
  /** Ended runs that keep their pods and output. Absent: KEPT_RUNS_DEFAULT. */
  readonly keep?: { readonly succeeded: number; readonly failed: number }
}

/** The history limits of a schedule without `keep`. */
export const KEPT_RUNS_DEFAULT = { succeeded: 3, failed: 1 } as const

/** `missed`: it could not begin in time. `skipped`: the one before was not over. */
export type RunState = 'running' | 'succeeded' | 'failed' | 'missed' | 'skipped'

export type Run = {
  /** `backup-7`. Absent: it was missed or skipped. */
  readonly workload?: string
  /** When it was to begin. Absent: a client asked for it, or it follows others. */
  readonly dueAtMs?: number
  /** When it began, was missed or was skipped. */
  readonly atMs: number
  readonly state: RunState
  readonly endedAtMs?: number
  readonly reason?: string
  /** Several times in a row that were missed or skipped. Absent: one. */
  readonly times?: number
  /** Absent: there were none, or they are too long to be kept here. */
  readonly parameters?: Readonly<Record<string, string>>
}

export type Runs = {
  /** The number of the last run. */
  readonly last: number
  /** All times of the schedule up to this one are decided, or lie before the schedule. Absent: it has no times. */
  readonly decidedMs?: number
  /** Since when the delays of the schedule count. Absent: it has none. */
  readonly startedMs?: number
  /** Of the workloads that it runs after: which have succeeded since the last run. */
  readonly after?: readonly string[]
  /** Since the beginning. */
  readonly succeeded: number
  readonly failed: number
  readonly missed: number
  /** Oldest first. Those that have ended are limited (apply/workloads/run-results.ts). */
  readonly recent: readonly Run[]
}

/**
 * What the leader decides when a run is due.
 * - `replaced`: the runs that are not over are removed, and then the new one can begin.
 * - `resumed`: the clock of a former leader was ahead. The times until then are due again.
 */
export type DueRun = {
  /** The time of the schedule. The present time for a run after others. */
  readonly dueAtMs: number
  readonly as: 'started' | 'missed' | 'skipped' | 'replaced' | 'resumed'
  readonly reason?: string
  /** Earlier times that nobody decided on. Absent: none. */
  readonly missedCount?: number
}
