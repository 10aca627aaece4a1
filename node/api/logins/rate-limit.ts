/**
 * Limits failed logins, so that guessing a token is slow. They are counted by address and token id: a client that fails
 * cannot lock out another one, unless it knows the id of that one's token.
 */
import { Failure } from '../../diagnostics/errors.ts'

/** Failures that are allowed at once. After each pause one more is. */
const BURST = 10
const PAUSE_MS = 6_000
/** Keys to remember. The one that failed longest ago is dropped first. */
const KEPT_MAX = 2_000

export type Attempts = {
  /** Called before the token is checked. Throws E_BUSY after too many failures. */
  check(key: string, nowMs: number): void
  failed(key: string, nowMs: number): void
}

/** `nowMs` is monotonic. */
export const createAttempts = (): Attempts => {
  /** When all failures are forgiven: a pause for each of them from now. */
  const forgivenAtMs = new Map<string, number>()
  return {
    check(key, nowMs) {
      const owedMs = (forgivenAtMs.get(key) ?? nowMs) - nowMs
      if (owedMs <= (BURST - 1) * PAUSE_MS) return
      const waitMs = owedMs - (BURST - 1) * PAUSE_MS
      throw new Failure('E_BUSY', {
        message: 'too many failed attempts from this address',
        why: 'failed logins are limited, so this token was not checked',
        try: `again in ${Math.ceil(waitMs / 1_000)} s, with a token that is valid`,
        facts: { waitMs: Math.ceil(waitMs) },
      })
    },
    failed(key, nowMs) {
      const next = Math.max(forgivenAtMs.get(key) ?? nowMs, nowMs) + PAUSE_MS
      forgivenAtMs.delete(key)
      forgivenAtMs.set(key, Math.min(next, nowMs + BURST * PAUSE_MS))
      if (forgivenAtMs.size <= KEPT_MAX) return
      const [oldest] = forgivenAtMs.keys()
      forgivenAtMs.delete(oldest as string)
    },
  }
}
