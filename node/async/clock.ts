/** The clock interface: the system's clock in production, a virtual one in simulation. */

export type Clock = {
  /**
   * Milliseconds since the Unix epoch. May jump, so use it for display and for timestamps in the Raft log, never for
   * durations.
   */
  wallMs(): number
  /** Monotonic milliseconds since an arbitrary origin. Use it for durations and deadlines. */
  monotonicMs(): number
  /** Runs `action` once after `delayMs`. The returned function cancels it. */
  after(delayMs: number, action: () => void): () => void
}

export const systemClock = (): Clock => ({
  wallMs: () => Date.now(),
  monotonicMs: () => performance.now(),
  after(delayMs, action) {
    const timer = setTimeout(action, delayMs)
    return () => clearTimeout(timer)
  },
})

/** The coarsest rounding step. Steps are powers of two, so that short and long timers align. */
const STEP_MS_MAX = 64
const STEPS_PER_DELAY = 6

/**
 * Timer coalescing: rounds deadlines up to a shared grid, because waking an idle process costs more than the timer's
 * work. A timer is late by at most a sixth of its delay, and never by more than STEP_MS_MAX.
 */
export const coalescingClock = (clock: Clock): Clock => ({
  ...clock,
  after(delayMs, action) {
    // The delay may be slightly negative.
    const stepMs = Math.min(STEP_MS_MAX, 2 ** Math.floor(Math.log2(Math.max(1, delayMs / STEPS_PER_DELAY))))
    if (stepMs <= 1) return clock.after(delayMs, action)
    const nowMs = clock.monotonicMs()
    return clock.after(Math.ceil((nowMs + delayMs) / stepMs) * stepMs - nowMs, action)
  },
})
