/**
 * Measures event loop lag, which also delays heartbeats. It instruments the node's existing timers, because a dedicated
 * timer would wake an idle process.
 */
import type { Clock } from '../async/clock.ts'
import { SlidingMax } from './sliding-max.ts'

const WINDOW_MS = 5_000

export class LoopLag {
  /** A wrapper of the given clock that records how late each timer fires. */
  readonly clock: Clock
  readonly #delayMs = new SlidingMax(WINDOW_MS)

  constructor(clock: Clock) {
    this.clock = {
      ...clock,
      after: (delayMs, action) => {
        const dueMs = clock.monotonicMs() + delayMs
        return clock.after(delayMs, () => {
          const nowMs = clock.monotonicMs()
          this.#delayMs.note(nowMs, nowMs - dueMs)
          action()
        })
      },
    }
  }

  maxMs(): number {
    return this.#delayMs.at(this.clock.monotonicMs())
  }
}
