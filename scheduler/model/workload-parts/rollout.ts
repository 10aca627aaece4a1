/** How far the last update of a workload is. An update replaces the pods of older generations. */

/** `waiting`: its first pods stay up, and a client must promote it; or it is overdue (rules/workloads/rollout.ts). `failed`: it has stopped, and its pods run on as they are. */
export type RolloutState = 'running' | 'waiting' | 'done' | 'failed'

export type Rollout = {
  /** The generation that it leads to, and the one before. */
  readonly generation: number
  readonly from: number
  readonly state: RolloutState
  readonly startedAtMs: number
  /** New pods that have stayed up, and when the last one was added. */
  readonly readyCount: number
  readonly progressedAtMs: number
  /** Absent: it has not ended. */
  readonly endedAtMs?: number
  /** Why it has failed, as a sentence. */
  readonly reason?: string
  /** A client has let it go on after its canaries. */
  readonly isPromoted?: true
  /** It replaces pods by others of the same version: a restart, or a config has changed. So there is no version to go back to. */
  readonly isRestart?: true
  /** An earlier version with the same template had stayed up. */
  readonly isProven?: true
  /** It goes back, because the update to this generation has failed or was aborted for this reason. */
  readonly undoes?: { readonly generation: number; readonly reason: string }
}

/** What the leader decides about a running update. `apply` knows from the spec what follows a failure. */
export type RolloutStep =
  /** `isResumed`: its deadline has passed while there was no leader, and begins again. */
  | { readonly type: 'progress'; readonly readyCount: number; readonly isResumed?: true }
  | { readonly type: 'wait' }
  | { readonly type: 'finish' }
  | { readonly type: 'fail'; readonly reason: string }

/** What a client may do with an update. `abort`: back to the version before. */
export type RolloutAction = 'pause' | 'resume' | 'abort' | 'promote'
