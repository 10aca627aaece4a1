/** Token buckets for each rule and client, as the generic cell rate algorithm: a bucket is the time at which it is full again. */
import type { Clock } from '../../../async/clock.ts'
import { textReply } from '../refusal.ts'
import { clientKeyOf } from './ranges.ts'
import type { RuleOf } from './steps.ts'
import type { Step } from './visit.ts'

/** For all rules of a node together: some megabytes. */
const BUCKETS_MAX = 50_000
/** The part of the buckets that one eviction frees at least, because an eviction looks at all of them. */
const EVICTED_SHARE = 0.1

type Table = Map<string, number>

export class RateLimits {
  readonly #clock: Pick<Clock, 'monotonicMs'>
  readonly #bucketsMax: number
  /** By rule. Not by compiled rule, so that a change of the site's other fields refills no bucket. */
  readonly #tables = new Map<string, Table>()
  #size = 0

  constructor(clock: Pick<Clock, 'monotonicMs'>, bucketsMax = BUCKETS_MAX) {
    this.#clock = clock
    this.#bucketsMax = bucketsMax
  }

  get size(): number {
    return this.#size
  }

  /** `siteKey` is the same for as long as the site exists. */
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

  /** Takes a token and returns 0, or returns the milliseconds until there is one. */
  take(key: string, client: string, { requests, periodMs, burst }: RuleOf<'rate-limit'>): number {
    const nowMs = this.#clock.monotonicMs()
    const intervalMs = periodMs / requests
    const known = this.#tables.get(key)?.get(client)
    const fullAtMs = Math.max(known ?? nowMs, nowMs)
    // The tolerance covers rounding in the sum of the intervals.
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

  /** Full buckets go first, then the oldest of the largest tables. So a flood on one site resets no limit of a quieter site. */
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
