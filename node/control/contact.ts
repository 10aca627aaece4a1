/**
 * Tracks the leader's contact with each node, for flap damping: since when the node is reachable or unreachable, and
 * how often contact was lost.
 */
import { backoffMs } from '../../scheduler/index.ts'

export type Contact = {
  readonly isAlive: boolean
  /** Monotonic time of the last change of `isAlive`. */
  readonly sinceMs: number
  /** How long the node must stay reachable before it may become a voter. */
  readonly probationMs: number
}

type Observation = {
  readonly isAlive: boolean
  readonly silentMs: number
  readonly isStopped?: boolean
  readonly nowMs: number
}

export type ContactPolicy = {
  /** Probation after the first loss. Each further loss doubles it. */
  readonly stabilisationMs: number
}

/** A node's loss count resets after this much uninterrupted contact. It is also the longest probation. */
const LOSSES_EXPIRE_MS = 600_000

export class ContactHistory {
  readonly #policy: ContactPolicy
  readonly #known = new Map<string, { isAlive: boolean; sinceMs: number; lossCount: number }>()

  constructor(policy: ContactPolicy) {
    this.#policy = policy
  }

  /**
   * Records an observation. `silentMs` is the time since the last contact, or Infinity if there was none; an outage is
   * dated from the last contact, not from its detection. `isStopped` marks a graceful shutdown, which does not count as
   * a loss.
   */
  note(id: string, { isAlive, silentMs, isStopped = false, nowMs }: Observation): Contact {
    const known = this.#known.get(id)
    if (known?.isAlive !== isAlive) {
      const isLost = known !== undefined && !isAlive && !isStopped
      const isExpired = isLost && nowMs - known.sinceMs >= LOSSES_EXPIRE_MS
      const lossCount = (isExpired ? 0 : (known?.lossCount ?? 0)) + Number(isLost)
      const sinceMs = isAlive || !Number.isFinite(silentMs) ? nowMs : nowMs - silentMs
      this.#known.set(id, { isAlive, sinceMs, lossCount })
    }
    const { sinceMs, lossCount } = this.#known.get(id)!
    return { isAlive, sinceMs, probationMs: this.#probationMs(lossCount) }
  }

  /** Deletes the history of all nodes that are not in `ids`. */
  keepOnly(ids: ReadonlySet<string>): void {
    for (const id of this.#known.keys()) if (!ids.has(id)) this.#known.delete(id)
  }

  #probationMs(lossCount: number): number {
    return lossCount === 0 ? 0 : backoffMs(this.#policy.stabilisationMs, LOSSES_EXPIRE_MS, lossCount - 1)
  }
}
