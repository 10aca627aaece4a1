/**
 * Rate limiting with a token bucket per rule and client. It uses the generic cell rate algorithm (GCRA), which stores a
 * bucket as the time at which it will be full again.
 */
import type { Clock } from '../../../async/clock.ts'
import { textReply } from '../responses.ts'
import { clientKeyOf } from './ranges.ts'
import type { RuleOf } from './steps.ts'
import type { Step } from './visit.ts'

/** The limit over all rules on a node, which amounts to a few megabytes. */
const BUCKETS_MAX = 50_000
/** The minimum share of buckets that one eviction frees, because each eviction scans all buckets. */
const EVICTED_SHARE = 0.1

type Table = Map<string, number>

export class RateLimits {
  readonly #clock: Pick<Clock, 'monotonicMs'>
  readonly #bucketsMax: number
  /**
   * Buckets by rule key, then by client. They outlive the compiled rule, so that changing a site's other fields does
   * not refill them.
   */
  readonly #tables = new Map<string, Table>()
  #size = 0

  constructor(clock: Pick<Clock, 'monotonicMs'>, bucketsMax = BUCKETS_MAX) {
    this.#clock = clock
    this.#bucketsMax = bucketsMax
  }

  get size(): number {
    return this.#size
  }

  /** `siteKey` must be stable for the lifetime of the site. */
  compile(siteKey: string, rule: RuleOf<'rate-limit'>): Step {
    const key = `${siteKey} ${rule.requests} ${rule.periodMs} ${rule.burst}`
    return ({ origin }) => {
      const waitMs = this.take(key, clientKeyOf(origin.address), rule)
      if (waitMs === 0) return null
      return textReply(
        429,
        'Too many requests. Try again later.',
        'retry-after',
        `${Math.ceil(waitMs / 1_000)}`,
      )
    }
  }

  /** Takes a token and returns 0, or returns the milliseconds until a token is available. */
  take(key: string, client: string, { requests, periodMs, burst }: RuleOf<'rate-limit'>): number {
    const nowMs = this.#clock.monotonicMs()
    const intervalMs = periodMs / requests
    const known = this.#tables.get(key)?.get(client)
    const fullAtMs = Math.max(known ?? nowMs, nowMs)
    // The comparison below has a small tolerance for rounding errors in the sum of the intervals.
    const waitMs = fullAtMs - nowMs - (burst - 1) * intervalMs
    if (waitMs > intervalMs / 1_000) return waitMs
    if (known === undefined) {
      if (this.#size >= this.#bucketsMax) this.#evict(nowMs)
      this.#size++
    }
    const table = this.#tables.get(key) ?? new Map()
    this.#tables.set(key, table.set(client, fullAtMs + intervalMs))
    return 0
  }

  /**
   * Evicts full buckets first, then the oldest buckets of the largest tables. A flood on one site therefore does not
   * reset the limits of a quieter site.
   */
  #evict(nowMs: number): void {
    const sizeMax = Math.floor(this.#bucketsMax * (1 - EVICTED_SHARE))
    for (const table of this.#tables.values())
      for (const [client, fullAtMs] of table) if (fullAtMs <= nowMs && table.delete(client)) this.#size--
    for (const [key, table] of [...this.#tables].sort(([, a], [, b]) => b.size - a.size)) {
      for (const client of table.keys()) {
        if (this.#size <= sizeMax) break
        table.delete(client)
        this.#size--
      }
      if (table.size === 0) this.#tables.delete(key)
    }
  }
}
