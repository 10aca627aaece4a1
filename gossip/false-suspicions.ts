/**
 * Cluster-wide backoff: lengthens timeouts after false suspicions. On overloaded hosts all members are slow, so healthy
 * ones become suspect. Each suspicion costs all members time for probes and a refutation, which causes further
 * suspicions. Lifeguard's local health multiplier (§IV.A) does not break that feedback loop, because each node looks
 * healthy on its own.
 */
import type { NodeId } from './member.ts'

const WINDOW_MS = 10_000
/** The timeout multiplier grows by 1 for each such fraction of the cluster that was falsely suspected. */
const SHARE = 1 / 20
const FACTOR_MAX = 6

/** After a member of a large cluster dies, timeouts are multiplied by AFTER_DEATH_FACTOR for this long. */
const AFTER_DEATH_MS = 3_000
const AFTER_DEATH_FACTOR = 2

export class FalseSuspicions {
  /** When each member last refuted a suspicion, oldest first. */
  readonly #refutedMs = new Map<NodeId, number>()
  /** When each accuser last had an accusation refuted. */
  readonly #mistakenMs = new Map<NodeId, number>()
  #deathMs = Number.NEGATIVE_INFINITY

  /** Records that member `id` has refuted the suspicion raised by `accusers`. */
  note(id: NodeId, accusers: readonly NodeId[], nowMs: number): void {
    note(this.#refutedMs, id, nowMs)
    for (const accuser of accusers) note(this.#mistakenMs, accuser, nowMs)
  }

  /**
   * Records a death in a large cluster. The dead member's neighbours now connect to new ones, and may elect a leader,
   * so they respond slowly.
   */
  noteDeath(nowMs: number): void {
    this.#deathMs = nowMs
  }

  /**
   * Scales a timeout by the fraction of members that were falsely suspected. A single such member is ignored, because
   * it is probably slow itself. So is a single accuser, which is probably faulty itself, for example after its link was
   * cut.
   */
  scale(ms: number, size: number, nowMs: number): number {
    const count = Math.min(countRecent(this.#refutedMs, nowMs), countRecent(this.#mistakenMs, nowMs))
    const growth = Math.max(0, count - 1) / Math.max(1, SHARE * size)
    const times = nowMs - this.#deathMs < AFTER_DEATH_MS ? AFTER_DEATH_FACTOR : 1
    return ms * Math.min(FACTOR_MAX, times + growth)
  }
}

const note = (times: Map<NodeId, number>, id: NodeId, nowMs: number): void => {
  times.delete(id)
  times.set(id, nowMs)
}

const countRecent = (times: Map<NodeId, number>, nowMs: number): number => {
  for (const [id, atMs] of times) {
    if (nowMs - atMs < WINDOW_MS) break
    times.delete(id)
  }
  return times.size
}
