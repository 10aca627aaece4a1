/**
 * The native API's shapes for updates and versions. Types only, as schema.ts.
 *
 *   GET  /tutti/v1/workloads/:name/history   the versions that are kept, newest first → HistoryView
 *   POST /tutti/v1/workloads/:name/rollout   RolloutRequest → WriteResult
 */
import type { RolloutAction, WorkloadSpec } from '../../../../scheduler/index.ts'

/**
 * Of the present version: `running`, `stopped`, `updating`, `paused`, `waiting` (for a client to promote it), `failed`. Of a batch also
 * `succeeded`, and `in use` when it has runs in place of pods. Of earlier ones:
 * `replaced`, `failed`, `rolled back` (the cluster went back from it by itself, or a client aborted the update).
 */
export type VersionState =
  | 'running'
  | 'stopped'
  | 'updating'
  | 'paused'
  | 'waiting'
  | 'failed'
  | 'succeeded'
  | 'in use'
  | 'replaced'
  | 'rolled back'

export type HistoryView = {
  readonly workload: string
  /** The generation, by which `rollback` and `diff` name it. */
  readonly version: number
  readonly state: VersionState
  /** Why it failed, waits or was rolled back. */
  readonly reason: string | null
  /** When it began and when the next one did. Null: unknown, or not yet. */
  readonly since: string | null
  readonly until: string | null
  /** Since the version before, each in a few words: `image nginx:1.27`. Null: the one before is not kept. */
  readonly changes: readonly string[] | null
  /** `local`, or the name of a token. Null: unknown, the cluster itself, or the caller may not read the audit trail. */
  readonly by: string | null
  readonly spec: WorkloadSpec
}

/** `pause`: no further pod is replaced. `abort`: back to the version before. `promote`: on after the first pods, or over to the new ones. */
export type RolloutRequest = { readonly action: RolloutAction }

/** The last update of a workload. A client may promote it when it is `waiting`. */
export type UpdateView = {
  readonly state: 'updating' | 'paused' | 'waiting' | 'done' | 'failed' | 'rolling back' | 'rolled back'
  /** The generations that it leads to and comes from. */
  readonly version: number
  readonly from: number
  /** The version that failed or was aborted, so that this update goes back. Null: it does not. */
  readonly undone: number | null
  readonly since: string
  /** New pods that have stayed up, of those that the update is to replace. */
  readonly ready: number
  readonly total: number
  /** Why it has failed, or why it goes back. */
  readonly reason: string | null
  /** Completes "waits for". Null: it is over, or goes on by itself. */
  readonly waitsFor: string | null
}
