/** The clock interface: the system's clock in production, a virtual one in simulation. */

export type Clock = {
  /** Milliseconds since the epoch. May jump. For people and for commands in the log, never for durations. */
  wallMs(): number
  /** Milliseconds since an arbitrary start. Never goes back. For durations and deadlines. */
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

/** The steps are powers of two, so that short and long timers fire together. */
const STEP_MS_MAX = 64
const STEPS_PER_DELAY = 6

/**
 * Rounds the timers of a clock up to common steps, because each wakeup of an idle process costs more than its work. A timer is late by a
 * sixth of its delay at most, and never by more than the largest step.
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
