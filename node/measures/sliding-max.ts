/** An approximate sliding-window maximum: the highest value of the current time window and the previous one. */
export class SlidingMax {
  readonly #windowMs: number
  #sinceMs = 0
  #max = 0
  #previousMax = 0

  constructor(windowMs: number) {
    this.#windowMs = windowMs
  }

  note(nowMs: number, value: number): void {
    this.#advance(nowMs)
    this.#max = Math.max(this.#max, value)
  }

  /** Returns the maximum at `nowMs`, which is at least 0. */
  at(nowMs: number): number {
    this.#advance(nowMs)
    return Math.max(this.#previousMax, this.#max)
  }

  #advance(nowMs: number): void {
    const passedMs = nowMs - this.#sinceMs
    if (passedMs < this.#windowMs) return
    this.#previousMax = passedMs < 2 * this.#windowMs ? this.#max : 0
    this.#max = 0
    this.#sinceMs = nowMs
  }
}
