/** Rate-limits log warnings about peers, so that no peer can fill the disk. Suppressed warnings are still counted. */
import type { Log } from './log.ts'

/** A repeated warning about the same peer is logged again after this time, with its count. */
const REPEAT_MS = 60_000
/** The most (warning, peer) pairs that are tracked. Further peers share one entry per warning. */
const PAIRS_MAX = 1_024
const OTHER_PEERS = 'many'

type Tally = { count: number; unloggedCount: number; loggedAtMs: number }

export class ThrottledWarnings {
  readonly #log: Log
  readonly #tallies = new Map<string, Tally>()

  constructor(log: Log) {
    this.#log = log
  }

  /** Counts a warning, and logs it unless it is throttled. `message` must be a constant, never input from the peer. */
  note(message: string, { peer, nowMs }: { readonly peer: string; readonly nowMs: number }): void {
    const own = `${message} ${peer}`
    const isFull = !this.#tallies.has(own) && this.#tallies.size >= PAIRS_MAX
    const key = isFull ? `${message} ${OTHER_PEERS}` : own
    const tally = this.#tallies.get(key) ?? {
      count: 0,
      unloggedCount: 0,
      loggedAtMs: Number.NEGATIVE_INFINITY,
    }
    this.#tallies.set(key, tally)
    tally.count += 1
    tally.unloggedCount += 1
    if (nowMs - tally.loggedAtMs < REPEAT_MS) return
    this.#log.warn(message, { peer, times: tally.unloggedCount, sinceStart: tally.count })
    tally.unloggedCount = 0
    tally.loggedAtMs = nowMs
  }

  /** The total over all warnings and peers. */
  get count(): number {
    let count = 0
    for (const tally of this.#tallies.values()) count += tally.count
    return count
  }
}
