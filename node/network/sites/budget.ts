/**
 * Limits the CPU time that a site's regular expressions can use per request. RE2 needs at most one step per instruction
 * and input character.
 */
import { HttpError } from './responses.ts'

/** This is some tens of milliseconds for the worst pattern. A typical pattern has 30 instructions. */
const STEPS_MAX = 1_000_000

export class Budget {
  #steps = 0

  reset(): void {
    this.#steps = 0
  }

  /** Throws an `HttpError` when the budget is exhausted. */
  spend(steps: number): void {
    this.#steps += steps
    if (this.#steps > STEPS_MAX)
      throw new HttpError(414, 'The URL is too long for the patterns of this site.')
  }
}
