/**
 * The status of a workload's latest rollout (rolling update), which replaces the pods of older generations. A pod is
 * "available" once it has been ready for `minReadyMs`.
 */

/**
 * `waiting` means that the first new pods are available and a client must promote the rollout, or that the rollout is
 * overdue (rules/workloads/rollout.ts). `failed` means that the rollout has stopped, and its pods keep running as they
 * are.
 */
export type RolloutState = 'running' | 'waiting' | 'done' | 'failed'

export type Rollout = {
  /** `generation` is the target generation, and `from` is the previous one. */
  readonly generation: number
  readonly from: number
  readonly state: RolloutState
  readonly startedAtMs: number
  /** `readyCount` is the number of available new pods, and `progressedAtMs` is when it last grew. */
  readonly readyCount: number
  readonly progressedAtMs: number
  /** When the rollout completed or failed. Absent while it is in progress. */
  readonly endedAtMs?: number
  /** Why the rollout failed, as a message for users. */
  readonly reason?: string
  /** Set once a client has promoted the rollout beyond its canary pods. */
  readonly isPromoted?: true
  /**
   * Set if the rollout replaces pods with the same version, after a restart or a config change. Such a rollout cannot
   * be rolled back.
   */
  readonly isRestart?: true
  /** Set if an earlier version with the same template became available. */
  readonly isProven?: true
  /** Set if this rollout is a rollback: the generation whose rollout failed or was aborted, and the reason. */
  readonly undoes?: { readonly generation: number; readonly reason: string }
}

/**
 * A transition that the leader decides for a rollout in progress. After `fail`, `apply` follows the spec's `onFailure`
 * policy.
 */
export type RolloutStep =
  /** `isResumed` restarts the progress deadline, which expired while the cluster had no leader. */
  | { readonly type: 'progress'; readonly readyCount: number; readonly isResumed?: true }
  | { readonly type: 'wait' }
  | { readonly type: 'finish' }
  | { readonly type: 'fail'; readonly reason: string }

/** What a client may do to a rollout. `abort` rolls back to the previous version. */
export type RolloutAction = 'pause' | 'resume' | 'abort' | 'promote'
