/**
 * Finds the due times of a schedule that have passed without being handled, such as while the cluster had no leader.
 */

/** Counting of missed runs stops at this limit. A schedule that fires every minute misses 43,000 runs in a month. */
const MISSED_COUNTED_MAX = 100

type Next = (afterMs: number) => number | null

/**
 * `firstMs` is the first unhandled due time, at or before `nowMs`. Only the newest due time may still start a run. The
 * earlier ones are missed.
 */
export const overdueTimes = (
  next: Next,
  firstMs: number,
  nowMs: number,
): { readonly newestMs: number; readonly missedCount: number } => {
  const newestMs = newestTime(next, firstMs, nowMs)
  let missedCount = 0
  for (let timeMs: number | null = firstMs; timeMs !== null && timeMs < newestMs; timeMs = next(timeMs)) {
    missedCount++
    if (missedCount === MISSED_COUNTED_MAX) break
  }
  return { newestMs, missedCount }
}

/** Binary search for the newest due time, because iterating from the first one could take seconds. */
const newestTime = (next: Next, firstMs: number, nowMs: number): number => {
  let newestMs = firstMs
  let noneAfterMs = nowMs
  for (;;) {
    const followingMs = next(newestMs)
    if (followingMs === null || followingMs > nowMs) return newestMs
    const middleMs = Math.floor((followingMs + noneAfterMs) / 2)
    const laterMs = next(middleMs)
    if (laterMs !== null && laterMs <= nowMs) newestMs = laterMs
    else {
      newestMs = followingMs
      noneAfterMs = middleMs
    }
  }
}
