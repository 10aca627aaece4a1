/** How long a test process may run. */

export type Limit =
  /** For tests that wait for real timers and programs. */
  | { readonly type: 'deadline'; readonly seconds: number }
  /** For tests on virtual time. A busy machine makes them slower, but cannot make them fail. */
  | { readonly type: 'cpu'; readonly seconds: number }

/** `cpuSeconds` is null where the system does not report it. */
export type Usage = { readonly seconds: number; readonly cpuSeconds: number | null }

/**
 * A simulation never waits. One that gets less than a second of CPU time in this period is blocked, unless it is waiting
 * for a core, as it may at idle priority.
 */
const BLOCKED_SECONDS = 120

/**
 * Returns a function to call periodically with the usage so far. It returns the reason to kill the process, or null.
 */
export const watchLimit = (
  limit: Limit,
  isRunnable = (): boolean => false,
): ((usage: Usage) => string | null) => {
  let progress = { seconds: 0, cpuSeconds: 0 }
  return ({ seconds, cpuSeconds }) => {
    if (limit.type === 'deadline')
      return seconds > limit.seconds ? `this did not end within ${limit.seconds} s` : null
    if (cpuSeconds === null) return null
    if (cpuSeconds > limit.seconds) return `this used more than ${limit.seconds} s of CPU time`
    if (cpuSeconds >= progress.cpuSeconds + 1) progress = { seconds, cpuSeconds }
    // Sampled throughout the second half of the period, because a single sample can fall between two threads' turns.
    if (seconds - progress.seconds > BLOCKED_SECONDS / 2 && isRunnable()) progress = { seconds, cpuSeconds }
    return seconds - progress.seconds > BLOCKED_SECONDS
      ? `this is blocked: it has used no CPU time for ${BLOCKED_SECONDS} s`
      : null
  }
}
