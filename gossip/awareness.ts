/**
 * Lifeguard's local health multiplier (§IV.A). A node whose probes get no acks is probably the faulty one, so it
 * lengthens its own timeouts.
 */

export class Awareness {
  readonly #max: number
  #score = 0

  constructor(max: number) {
    this.#max = max
  }

  /** The score ranges from 0 (healthy) to `max` (worst). */
  get score(): number {
    return this.#score
  }

  improve(): void {
    this.#score = Math.max(0, this.#score - 1)
  }

  worsen(): void {
    this.#score = Math.min(this.#max, this.#score + 1)
  }

  /** Scales a timeout in proportion to the score. */
  scale(ms: number): number {
    return ms * (1 + this.#score)
  }
}
