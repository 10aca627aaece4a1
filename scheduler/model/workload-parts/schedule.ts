/**
 * Scheduled jobs: when a job template starts its runs, and the history of those runs. Each run is a separate batch
 * workload.
 */

/** A calendar schedule. The expression is parsed outside the scheduler, which has no calendar or time zone logic. */
export type ScheduleTime =
  /** A cron expression such as `0 3 * * *`. Several expressions are separated by semicolons. */
  | { readonly cron: string }
  /** An ISO 8601 repeating interval or duration, such as `R5/2026-12-24T18:00:00Z/P1D` or `PT15M`. */
  | { readonly interval: string }

/**
 * Timers that are relative to the schedule's own events instead of a calendar. Each timer triggers its own runs, which
 * never count as missed.
 */
export type Delays = {
  /** Triggers one run this long after the schedule was created, changed or resumed. */
  readonly initialDelayMs?: number
  /** Triggers a run this long after the previous run started. */
  readonly intervalMs?: number
  /** Triggers a run this long after the previous run completed. */
  readonly delayMs?: number
}

export type Schedule = (
  | (ScheduleTime & Delays)
  /** A schedule without a calendar must set at least one delay. */
  | Delays
  /** Triggers a run when all of these batches or job templates have succeeded since the previous run. */
  | { readonly after: readonly string[] }
) & {
  /** An IANA time zone name. Defaults to UTC. */
  readonly timeZone?: string
  /**
   * The starting deadline: a run that cannot start within this time is missed. By default, a late run starts as soon as
   * possible. If several runs are overdue, only the newest starts.
   */
  readonly startWithinMs?: number
  /**
   * The concurrency policy for when the previous run is still active: run both, skip the new run, or delete the old
   * run. Defaults to `skip`. With `after`, a run waits instead of being skipped.
   */
  readonly overlap?: 'allow' | 'skip' | 'replace'
  /** If set, no run starts automatically. */
  readonly suspended?: true
  /** The history limits: how many completed runs retain their pods and logs. Defaults to KEPT_RUNS_DEFAULT. */
  readonly keep?: { readonly succeeded: number; readonly failed: number }
}

/** The history limits of a schedule without `keep`. */
export const KEPT_RUNS_DEFAULT = { succeeded: 3, failed: 1 } as const

/**
 * `missed` means that the run could not start before its deadline. `skipped` means that the previous run was still
 * active.
 */
export type RunState = 'running' | 'succeeded' | 'failed' | 'missed' | 'skipped'

export type Run = {
  /** The name of the run's workload, such as `backup-7`. Absent if the run never started. */
  readonly workload?: string
  /** The scheduled start time. Absent if a client triggered the run, or if the schedule uses `after`. */
  readonly dueAtMs?: number
  /** When the run started, was missed or was skipped. */
  readonly atMs: number
  readonly state: RunState
  readonly endedAtMs?: number
  readonly reason?: string
  /** The number of consecutive missed or skipped runs that this record stands for. Defaults to 1. */
  readonly times?: number
  /** The parameters that the client passed. Absent if there were none, or if they were too long to store here. */
  readonly parameters?: Readonly<Record<string, string>>
}

export type Runs = {
  /** The sequence number of the latest run. */
  readonly last: number
  /**
   * A watermark: every scheduled time up to this one was handled, or predates the schedule. Absent if the schedule is
   * not time-based.
   */
  readonly decidedMs?: number
  /** The time from which the schedule's delays are measured. Absent if it has no delays. */
  readonly startedMs?: number
  /** The workloads in `schedule.after` that have succeeded since the last run. */
  readonly after?: readonly string[]
  /** `succeeded`, `failed` and `missed` are totals since the template was created. */
  readonly succeeded: number
  readonly failed: number
  readonly missed: number
  /** The recent runs, oldest first. The number of completed runs is limited (apply/workloads/run-results.ts). */
  readonly recent: readonly Run[]
}

/**
 * The leader's decision about a run that is due.
 * - `replaced`: the active runs are deleted, so that the new run can start afterwards.
 * - `resumed`: a previous leader's clock was ahead, so the watermark moves back and the later times become due again.
 */
export type DueRun = {
  /** The scheduled time. For a schedule with `after`, it is the current time. */
  readonly dueAtMs: number
  readonly as: 'started' | 'missed' | 'skipped' | 'replaced' | 'resumed'
  readonly reason?: string
  /** The number of earlier scheduled times that passed without a decision. Defaults to 0. */
  readonly missedCount?: number
}
