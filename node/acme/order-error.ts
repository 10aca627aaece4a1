/**
 * The error of a failed ACME order. The site's owner sees the message, so it must not contain URLs, addresses or keys
 * from the cluster's settings.
 */
import { messageOf } from '../diagnostics/errors.ts'

type OrderFacts = {
  /** True if no validation has failed, so that an early retry does not count against the server's rate limits. */
  readonly isTransient: boolean
  /** The time at which the server's `Retry-After` expires. */
  readonly retryAtMs?: number
  /** The ACME error type without its prefix, such as `badNonce` (RFC 8555 §6.7). */
  readonly type?: string
}

export class OrderError extends Error {
  readonly facts: OrderFacts

  constructor(message: string, facts: OrderFacts) {
    super(message)
    this.facts = facts
  }
}

export const transientError = (message: string): OrderError => new OrderError(message, { isTransient: true })

/** Returns the code of a system error, such as `ECONNREFUSED`, because its message would contain addresses. */
export const codeOf = (thrown: unknown): string =>
  thrown instanceof Error && 'code' in thrown && typeof thrown.code === 'string'
    ? thrown.code
    : messageOf(thrown)
