/**
 * Selects the unhealthy node to drain automatically, if any. Nodes are drained one at a time, only after they have been
 * unhealthy for a while, and only if the other nodes have capacity for their pods. Such a node is activated again
 * once it has been healthy for a while.
 */

import { backoffMs } from '../../../scheduler/index.ts'

export type NodeCondition = {
  readonly id: string
  readonly score: number
  readonly ailments: readonly string[]
  readonly isAlive: boolean
  readonly isDrained: boolean
  /** True if the node was drained automatically for poor health. */
  readonly isAutoDrained: boolean
  /** True if an operator has reactivated the node despite its health. */
  readonly isOverridden: boolean
  readonly podCount: number
  /**
   * The time since the last automatic drain, according to the Raft log. Null if there was none, or an older version did
   * not record the time.
   */
  readonly drainedAgoMs: number | null
}

export type Drain = { readonly id: string; readonly reason: string }

/** A node becomes unhealthy when its health score (0 to 100) falls below this. */
export const UNHEALTHY_BELOW = 50
/** Hysteresis: an unhealthy node counts as healthy again only from this score. */
const HEALTHY_FROM = 70
/** How long a node must be continuously unhealthy before it is drained. */
export const UNHEALTHY_MS = 60_000
/** The cooldown between two drains, so that pods and metrics can settle. */
export const DRAIN_PAUSE_MS = 300_000
/**
 * How long an automatically drained node must be continuously healthy before it is activated. Some faults show only
 * while a node has pods, so each return doubles this time for the next one.
 */
export const RECOVERY_MS = 300_000
const RECOVERY_MS_MAX = 3_600_000
/** The largest fraction of live nodes that may be auto-drained. One node is always allowed. */
const DRAINED_SHARE_MAX = 0.1
/** If a larger fraction of nodes is unhealthy at once, the cause is not the machines, and nothing is drained. */
const UNHEALTHY_SHARE_MAX = 1 / 3
/** The number of undrained nodes that must remain. */
const ACTIVE_MIN = 2

export class AutoDrain {
  /** When each unhealthy node became unhealthy, by node id. */
  readonly #since = new Map<string, number>()
  /**
   * When this leader last drained a node. It is tracked here too, because older versions do not record the time in the
   * Raft log.
   */
  #drainedAtMs = Number.NEGATIVE_INFINITY

  /**
   * Returns the node to drain now, or null. `whyNot` returns why the other nodes cannot take over a node's pods, or
   * null if they can; it is called rarely, and for one node at most.
   */
  check(
    nodes: readonly NodeCondition[],
    { nowMs, whyNot }: { readonly nowMs: number; readonly whyNot: (id: string) => string | null },
  ): Drain | null {
    this.#note(nodes, nowMs)
    const alive = nodes.filter(({ isAlive }) => isAlive)
    const unhealthy = alive.filter(({ id }) => this.#since.has(id))
    const [worst] = unhealthy
      .filter(one => one.score < UNHEALTHY_BELOW && !one.isDrained && !one.isOverridden)
      .filter(({ id }) => nowMs - (this.#since.get(id) ?? nowMs) >= UNHEALTHY_MS)
      .sort((left, right) => left.score - right.score || (left.id < right.id ? -1 : 1))
    if (worst === undefined || unhealthy.length > Math.max(1, alive.length * UNHEALTHY_SHARE_MAX)) return null
    if (!nodes.every(isCooledDown) || !this.#mayDrain(alive, nowMs) || whyNot(worst.id) !== null) return null
    this.#drainedAtMs = nowMs
    return { id: worst.id, reason: `health ${worst.score} of 100: ${worst.ailments.join('; ')}` }
  }

  #note(nodes: readonly NodeCondition[], nowMs: number): void {
    const ids = new Set(nodes.map(({ id }) => id))
    for (const id of this.#since.keys()) if (!ids.has(id)) this.#since.delete(id)
    for (const { id, score, isAlive } of nodes) {
      // An unreachable node's score is stale.
      if (score >= HEALTHY_FROM || !isAlive) this.#since.delete(id)
      else if (score < UNHEALTHY_BELOW && !this.#since.has(id)) this.#since.set(id, nowMs)
    }
  }

  #mayDrain(alive: readonly NodeCondition[], nowMs: number): boolean {
    const drained = alive.filter(({ isAutoDrained }) => isAutoDrained)
    const isBelowLimit = drained.length < Math.max(1, Math.floor(alive.length * DRAINED_SHARE_MAX))
    const isSettled = drained.every(({ podCount }) => podCount === 0)
    const activeCount = alive.filter(({ isDrained }) => !isDrained).length - 1
    return (
      isBelowLimit && isSettled && activeCount >= ACTIVE_MIN && nowMs - this.#drainedAtMs >= DRAIN_PAUSE_MS
    )
  }
}

/** Selects the automatically drained nodes that have recovered. A new leader restarts its timers and its backoff. */
export class AutoReturn {
  /** Since when each automatically drained node has been healthy, by node id. */
  #since: ReadonlyMap<string, number> = new Map()
  readonly #returnCounts = new Map<string, number>()

  /** Returns the id of a node to activate now, or null. */
  check(nodes: readonly NodeCondition[], nowMs: number): string | null {
    const ids = new Set(nodes.map(({ id }) => id))
    for (const id of this.#returnCounts.keys()) if (!ids.has(id)) this.#returnCounts.delete(id)
    // The versions that recorded no time of the drain did not record either that an operator took it over.
    const healthy = nodes.filter(
      one => one.isAutoDrained && one.drainedAgoMs !== null && one.isAlive && one.score >= HEALTHY_FROM,
    )
    this.#since = new Map(healthy.map(({ id }) => [id, this.#since.get(id) ?? nowMs]))
    for (const [id, sinceMs] of this.#since) {
      const count = this.#returnCounts.get(id) ?? 0
      if (nowMs - sinceMs < backoffMs(RECOVERY_MS, RECOVERY_MS_MAX, count)) continue
      this.#returnCounts.set(id, count + 1)
      return id
    }
    return null
  }
}

/**
 * Whether the cooldown has passed. A drain dated further in the future than the cooldown came from a wrong clock, and
 * is ignored.
 */
const isCooledDown = ({ drainedAgoMs }: NodeCondition): boolean =>
  drainedAgoMs === null || Math.abs(drainedAgoMs) >= DRAIN_PAUSE_MS
