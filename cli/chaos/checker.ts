/** The checker of a chaos run. Verifies that acknowledged writes are durable, and measures availability. Pure. */

export type Series = {
  readonly tries: number
  readonly failures: number
  /** The longest interval without a success, including the intervals at the start and the end of the run. */
  readonly longestGapMs: number
}

export type Verdict = {
  readonly writes: Series & { readonly lost: readonly string[] }
  /** Statistics of the HTTP load. Null without `--load`. */
  readonly requests: Series | null
  readonly elections: number
  /** For each user assertion, the times at which it was violated, in milliseconds since the start. */
  readonly broken: Readonly<Record<string, readonly number[]>>
  readonly isGood: boolean
}

class Attempts {
  #tries = 0
  #failures = 0
  #longestGapMs = 0
  #lastGoodMs: number

  constructor(nowMs: number) {
    this.#lastGoodMs = nowMs
  }

  add(isGood: boolean, nowMs: number): void {
    this.#tries++
    if (!isGood) this.#failures++
    else this.#mark(nowMs)
  }

  series(nowMs: number): Series {
    this.#mark(nowMs)
    return { tries: this.#tries, failures: this.#failures, longestGapMs: Math.round(this.#longestGapMs) }
  }

  #mark(nowMs: number): void {
    this.#longestGapMs = Math.max(this.#longestGapMs, nowMs - this.#lastGoodMs)
    this.#lastGoodMs = nowMs
  }
}

export class Checker {
  readonly #writes: Attempts
  readonly #requests: Attempts
  readonly #acknowledged = new Set<string>()
  readonly #recorded = new Set<string>()
  readonly #broken = new Map<string, number[]>()
  readonly #startedMs: number
  #term: number | null = null
  #elections = 0
  #hasRequests = false

  constructor(nowMs: number) {
    this.#startedMs = nowMs
    this.#writes = new Attempts(nowMs)
    this.#requests = new Attempts(nowMs)
  }

  /** Records a write attempt. `id` is its request id, which also appears in the audit trail. */
  write(id: string, isAcknowledged: boolean, nowMs: number): void {
    this.#writes.add(isAcknowledged, nowMs)
    if (isAcknowledged) this.#acknowledged.add(id)
  }

  /**
   * Records the ids seen in the audit trail during the run. The trail retains only the newest changes, so the first
   * writes may be gone by the end.
   */
  recorded(ids: ReadonlySet<string>): void {
    for (const id of ids) this.#recorded.add(id)
  }

  request(isGood: boolean, nowMs: number): void {
    this.#hasRequests = true
    this.#requests.add(isGood, nowMs)
  }

  leader(term: number): void {
    if (this.#term !== null && term > this.#term) this.#elections++
    this.#term = Math.max(term, this.#term ?? 0)
  }

  /** Records one evaluation of a user assertion. */
  assertion(text: string, holds: boolean, nowMs: number): void {
    const times = this.#broken.get(text) ?? []
    this.#broken.set(text, times)
    if (!holds) times.push(Math.round(nowMs - this.#startedMs))
  }

  /** Computes the result. `recorded` is the ids of the writes that are in the audit trail at the end of the run. */
  verdict(recorded: ReadonlySet<string>, nowMs: number): Verdict {
    const acknowledged = [...this.#acknowledged]
    const oldestRetained = acknowledged.findIndex(id => recorded.has(id))
    const lost = acknowledged.filter(
      (id, at) => !recorded.has(id) && !(at < oldestRetained && this.#recorded.has(id)),
    )
    const broken = Object.fromEntries(this.#broken)
    const isWritable = this.#acknowledged.size > 0
    return {
      writes: { ...this.#writes.series(nowMs), lost },
      requests: this.#hasRequests ? this.#requests.series(nowMs) : null,
      elections: this.#elections,
      broken,
      isGood: isWritable && lost.length === 0 && Object.values(broken).every(times => times.length === 0),
    }
  }
}
