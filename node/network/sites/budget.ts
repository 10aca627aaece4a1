/** Bounds the CPU time that the patterns of sites take for one request. RE2 needs at most one step for each instruction and character. */
import { Refusal } from './refusal.ts'

/** Some tens of milliseconds for the worst pattern. A usual pattern has 30 instructions. */
const STEPS_MAX = 1_000_000

export class Budget {
  #steps = 0

  reset(): void {
    this.#steps = 0
  }

  /** Throws a `Refusal` when the budget is used up. */
  spend(steps: number): void {
    this.#steps += steps
    if (this.#steps > STEPS_MAX) throw new Refusal(414, 'The URL is too long for the patterns of this site.')
  }
}
