/**
 * The status of a batch (a run-to-completion job). It is stored in the workload's row, because the pods may be deleted
 * before a client reads the result.
 */

export type BatchStatus = {
  /**
   * When the first pod was desired and no longer waited for a dependency. A client's change that reruns the batch
   * clears the whole status.
   */
  readonly startedAtMs: number
  /** The result. Absent until the batch has succeeded or failed. */
  readonly end?: BatchEnd
}

export type BatchEnd = {
  readonly as: 'succeeded' | 'failed'
  readonly atMs: number
  /** The number of slots (replicas) that have succeeded. */
  readonly succeededCount: number
  /** Why the batch failed, as a message for users. */
  readonly reason?: string
}

/** A status transition that the leader decides for a batch. `expire` deletes the workload after its TTL. */
export type BatchStep =
  | { readonly type: 'begin' }
  | ({ readonly type: 'end' } & Omit<BatchEnd, 'atMs'>)
  | { readonly type: 'expire' }
