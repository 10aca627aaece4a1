/** The times of a schedule that have passed without a decision. */

/** Beyond it, the number stays at this. A minutely schedule without a leader for a month has 43,000. */
const MISSED_COUNTED_MAX = 100

type Next = (afterMs: number) => number | null

/** `firstMs`: the first of them, not later than `nowMs`. Only the newest one may still begin. */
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

/** Halves the range, because counting up from the first one could take seconds. */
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
