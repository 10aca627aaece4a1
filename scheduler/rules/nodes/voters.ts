/** The possible limits for the number of voters. All are odd, because one more voter would not tolerate more failures. */
export const VOTERS_MAX_CHOICES: readonly number[] = [3, 5, 7]

/** Five voters tolerate two failures at once, and a write waits for three disks. */
export const VOTERS_MAX_DEFAULT = 5
