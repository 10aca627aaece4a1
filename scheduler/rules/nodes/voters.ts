/**
 * The allowed limits for the number of Raft voters. All are odd, because one more voter would not tolerate more
 * failures.
 */
export const VOTERS_MAX_CHOICES: readonly number[] = [3, 5, 7]

/** Five voters tolerate two simultaneous failures, and a write commits once three have stored it. */
export const VOTERS_MAX_DEFAULT = 5
