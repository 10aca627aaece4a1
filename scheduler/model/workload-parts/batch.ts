/** Beginning and end of a batch. Its pods may be gone when somebody asks how it went. */

export type BatchStatus = {
  /** When its first pod was wanted and waited for no other workload. A client's change that lets it run again removes the status. */
  readonly startedAtMs: number
  /** Absent: it has not ended. */
  readonly end?: BatchEnd
}

export type BatchEnd = {
  readonly as: 'succeeded' | 'failed'
  readonly atMs: number
  /** Slots that have succeeded. */
  readonly succeededCount: number
  /** Why it has failed, as a sentence. */
  readonly reason?: string
}

/** What the leader decides about a batch. `expire`: it is removed. */
export type BatchStep =
  | { readonly type: 'begin' }
  | ({ readonly type: 'end' } & Omit<BatchEnd, 'atMs'>)
  | { readonly type: 'expire' }
