/** Capped exponential backoff: the one formula for every retry delay, in the scheduler and in the node. Callers add jitter if they need it. */

/** Keeps the product finite: `0 * Infinity` would be NaN. */
const DOUBLINGS_MAX = 30

/** Returns `firstMs`, doubled `doublings` times and capped at `maxMs`. */
export const backoffMs = (firstMs: number, maxMs: number, doublings: number): number =>
  Math.min(maxMs, firstMs * 2 ** Math.min(doublings, DOUBLINGS_MAX))
