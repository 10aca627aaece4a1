/**
 * Schedules the ticks of the Raft core. Waking the process costs more than a tick. So an idle node sleeps through ticks
 * that only advance counters, and delivers them with the next tick that has an effect, or before any other input.
 * cli/docs/reference/performance.md has the CPU time that this saves.
 */

/** Timers have a resolution of 1 ms and may fire this much early. */
const EARLY_MS = 1

type Sleeper = {
  monotonicMs(): number
  after(delayMs: number, message: { readonly type: 'raft/Tick' }): () => void
}

export class TickScheduler {
  readonly #tickMs: number
  /** When the last delivered tick was due. Null before the first call of `rest`. */
  #tickedMs: number | null = null
  /** How many ticks the next wake-up delivers. */
  #awaited = 1
  /** When the timer fires. Null while no timer is set. */
  #wakesMs: number | null = null
  #cancel: () => void = () => undefined

  constructor(tickMs: number) {
    this.#tickMs = tickMs
  }

  /**
   * Returns the due times of the ticks to deliver now. After a stall it returns no more ticks than were planned,
   * because messages from the leader may still be queued.
   */
  pass(nowMs: number): readonly number[] {
    const sinceMs = this.#tickedMs ?? nowMs
    const passed = Math.floor((nowMs + EARLY_MS - sinceMs) / this.#tickMs)
    const count = Math.min(passed, this.#awaited)
    if (count <= 0) return []
    this.#tickedMs = passed > count ? nowMs : sinceMs + count * this.#tickMs
    return Array.from({ length: count }, (_, position) => sinceMs + (position + 1) * this.#tickMs)
  }

  /** Records that the timer has fired. */
  woke(): void {
    this.#wakesMs = null
  }

  /** Called after each message: skips the next `ticks` and wakes the actor with the one after them. */
  rest(ticks: number, sleeper: Sleeper): void {
    const nowMs = sleeper.monotonicMs()
    this.#tickedMs ??= nowMs
    this.#awaited = ticks + 1
    const wakesMs = this.#tickedMs + this.#awaited * this.#tickMs
    if (wakesMs === this.#wakesMs) return
    // Under load, each write alternates between busy and idle. One needless tick costs less than two timers per write.
    if (this.#wakesMs === this.#tickedMs + this.#tickMs) return
    this.#wakesMs = wakesMs
    this.#cancel()
    this.#cancel = sleeper.after(Math.max(0, wakesMs - nowMs), { type: 'raft/Tick' })
  }
}
