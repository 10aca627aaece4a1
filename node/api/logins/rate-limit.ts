/**
 * Rate-limits failed logins, to slow down token guessing. Failures are counted per IP address and token id, so one
 * client cannot lock out another unless it knows the id of the other's token.
 */
import { Failure } from '../../diagnostics/errors.ts'

/** Token bucket: this many failures are allowed at once, and one more per `REFILL_MS`. */
const BURST = 10
const REFILL_MS = 6_000
/** The maximum number of tracked keys. The key with the oldest failure is evicted first (LRU). */
const KEYS_MAX = 2_000

export type Attempts = {
  /** Must be called before the token is checked. Throws E_BUSY after too many failures. */
  check(key: string, nowMs: number): void
  failed(key: string, nowMs: number): void
}

/** The `nowMs` arguments must come from a monotonic clock. */
export const createAttempts = (): Attempts => {
  /** The time at which each key's bucket is full again. Each failure adds `REFILL_MS`. */
  const fullAtMs = new Map<string, number>()
  return {
    check(key, nowMs) {
      const owedMs = (fullAtMs.get(key) ?? nowMs) - nowMs
      if (owedMs <= (BURST - 1) * REFILL_MS) return
      const waitMs = owedMs - (BURST - 1) * REFILL_MS
      throw new Failure('E_BUSY', {
        message: 'too many failed attempts from this address',
        why: 'failed logins are rate-limited, so this token was not checked',
        try: `again in ${Math.ceil(waitMs / 1_000)} s, with a token that is valid`,
        facts: { waitMs: Math.ceil(waitMs) },
      })
    },
    failed(key, nowMs) {
      const next = Math.max(fullAtMs.get(key) ?? nowMs, nowMs) + REFILL_MS
      fullAtMs.delete(key)
      fullAtMs.set(key, Math.min(next, nowMs + BURST * REFILL_MS))
      if (fullAtMs.size <= KEYS_MAX) return
      const [oldest] = fullAtMs.keys()
      fullAtMs.delete(oldest as string)
    },
  }
}
