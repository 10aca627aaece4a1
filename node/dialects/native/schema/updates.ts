/** The native API's types for rolling updates and workload versions. */
import type { RolloutAction, WorkloadSpec } from '../../../../scheduler/index.ts'

/**
 * The current version is `running`, `stopped`, `updating`, `paused`, `waiting` (for a client to promote it) or
 * `failed`. A batch can also be `succeeded`, and a job template is `in use`. Earlier versions are `replaced`, `failed`
 * or `rolled back` (automatically, or because a client aborted the update).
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
  /** The generation, which `rollback` and `diff` accept as the version number. */
  readonly version: number
  readonly state: VersionState
  /** Why the version failed, is waiting or was rolled back. */
  readonly reason: string | null
  /** When this version started, and when the next one did. Null if unknown, or if there is no next version yet. */
  readonly since: string | null
  readonly until: string | null
  /**
   * Short descriptions of the changes from the previous version, such as `image nginx:1.27`. Null if the previous
   * version is not retained.
   */
  readonly changes: readonly string[] | null
  /**
   * The author: `local`, or the name of a token. Null if unknown, if the cluster itself created the version, or if the
   * caller may not read the audit trail.
   */
  readonly by: string | null
  readonly spec: WorkloadSpec
}

/**
 * `pause` stops replacing pods. `abort` rolls back to the previous version. `promote` continues after the canary pods,
 * or switches to the new pods of a blue-green update.
 */
export type RolloutRequest = { readonly action: RolloutAction }

/** The last update of a workload. A client may promote it when it is `waiting`. */
export type UpdateView = {
  readonly state: 'updating' | 'paused' | 'waiting' | 'done' | 'failed' | 'rolling back' | 'rolled back'
  /** The update's target generation, and the generation that it started from. */
  readonly version: number
  readonly from: number
  /** For a rollback, the version that failed or was aborted. Otherwise null. */
  readonly undone: number | null
  readonly since: string
  /** How many new pods are available, out of the `total` that the update replaces. */
  readonly ready: number
  readonly total: number
  /** Why the update failed or is rolling back. */
  readonly reason: string | null
  /** A phrase that completes "waits for". Null if the update has finished or is not blocked. */
  readonly waitsFor: string | null
}
