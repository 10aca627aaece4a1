/** Why an order has failed. The owner of the site reads the message, so it has no URL, address or key of the cluster's settings. */
import { messageOf } from '../diagnostics/errors.ts'

type OrderFacts = {
  /** No validation has failed, so an early retry costs nothing of the rate limits. */
  readonly isTransient: boolean
  /** The end of the server's `Retry-After`. */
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

/** `ECONNREFUSED`. The messages of system errors contain addresses. */
export const codeOf = (thrown: unknown): string =>
  thrown instanceof Error && 'code' in thrown && typeof thrown.code === 'string'
    ? thrown.code
    : messageOf(thrown)
