/**
 * Scale-down stabilization window: a workload scales up at once, but scales down only to the highest count that was
 * proposed within the window.
 */
import type { Desired, Need } from './desired.ts'

/** The default length of the window, as in Kubernetes. */
export const DOWN_AFTER_MS_DEFAULT = 300_000

type Proposal = { readonly count: number; readonly atMs: number }

/**
 * The recent proposals for one workload, in the leader's memory. A new leader waits a full window before it scales
 * down.
 */
export class SteadyCount {
  readonly #sinceMs: number
  /**
   * A monotonic queue, highest count first. A new proposal replaces earlier ones that are not higher, so a long window
   * needs no more memory.
   */
  #proposals: readonly Proposal[] = []

  constructor(nowMs: number) {
    this.#sinceMs = nowMs
  }

  /** Returns the count to scale to, or null to keep the count. A workload that a client has scaled to 0 stays at 0. */
  next(count: number, { isMet, load: _, ...need }: Need, { nowMs, downAfterMs }: Times): Desired | null {
    if (count === 0) return null
    // A rolling update temporarily runs more pods than `count`. If those pods meet the target, that is no reason to
    // scale up.
    const desired = isMet ? { ...need, count: Math.min(count, need.count) } : need
    const higher = this.#proposals.filter(old => old.count > desired.count && nowMs - old.atMs < downAfterMs)
    this.#proposals = [...higher, { count: desired.count, atMs: nowMs }]
    if (desired.count > count) return desired
    if (nowMs - this.#sinceMs < downAfterMs) return null
    const highest = this.#proposals[0]!.count
    return highest < count ? { count: highest, reason: desired.reason } : null
  }
}

type Times = { readonly nowMs: number; readonly downAfterMs: number }
