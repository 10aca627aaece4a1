/**
 * Estimates how long this process may stall next, from its recent event loop stalls. Raft extends its timeouts by that
 * time (raft/stalls.ts).
 */

/** Garbage collection and loading code cause shorter stalls on healthy machines, and elections tolerate them. */
const STALL_MS_MIN = 200
/** Overload comes in bursts, with quiet minutes between them. */
export const STALL_WINDOW_MS = 5 * 60_000
/**
 * The estimate is based on the third longest stall. So one or two pauses, such as a migration of the virtual machine,
 * do not slow down failover.
 */
const RANK = 3
/** Stalls have a long tail: the next one may be several times as long as those before it. */
const MARGIN = 4
/** A node that stalls more often forgets its oldest stalls early. */
const STALLS_MAX = 256

export class StallHistory {
  /** The stalls in the window, oldest first. */
  #stalls: readonly { readonly atMs: number; readonly tookMs: number }[] = []
  #expectedMs = 0

  /** The longest stall to expect. 0 on a healthy machine. */
  get expectedMs(): number {
    return this.#expectedMs
  }

  /** Records how late a tick was, and forgets old stalls. */
  ticked(nowMs: number, lateMs: number): void {
    const isStall = lateMs >= STALL_MS_MIN
    const fromMs = nowMs - STALL_WINDOW_MS
    if (!isStall && (this.#stalls[0]?.atMs ?? nowMs) > fromMs) return
    const recent = this.#stalls.filter(({ atMs }) => atMs > fromMs)
    this.#stalls = isStall ? [...recent, { atMs: nowMs, tookMs: lateMs }].slice(-STALLS_MAX) : recent
    const longestFirst = this.#stalls.map(({ tookMs }) => tookMs).sort((left, right) => right - left)
    this.#expectedMs = MARGIN * (longestFirst[RANK - 1] ?? 0)
  }
}
