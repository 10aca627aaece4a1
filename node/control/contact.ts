/** The leader's contact with each node: since when it is alive or lost, and how often it was lost. */
import { backoffMs } from '../../scheduler/index.ts'

export type Contact = {
  readonly isAlive: boolean
  /** Monotonic time of the last change of `isAlive`. */
  readonly sinceMs: number
  /** How long it must be alive before it may vote. */
  readonly probationMs: number
}

export type ContactPolicy = {
  /** Probation after the first loss. Each further loss doubles it. */
  readonly stabilisationMs: number
}

/** Earlier losses of a node expire after this time of contact. It also limits the probation. */
const LOSSES_EXPIRE_MS = 600_000

export class ContactHistory {
  readonly #policy: ContactPolicy
  readonly #known = new Map<string, { isAlive: boolean; sinceMs: number; lossCount: number }>()

  constructor(policy: ContactPolicy) {
    this.#policy = policy
  }

  /**
   * `silentMs`: time since the last contact; Infinity: there was none. A loss starts with the last contact, not when it is noticed.
   * `isStopped`: the node was stopped, which does not count as a loss.
   */
  note(
    id: string,
    {
      isAlive,
      silentMs,
      isStopped = false,
      nowMs,
    }: {
      readonly isAlive: boolean
      readonly silentMs: number
      readonly isStopped?: boolean
      readonly nowMs: number
    },
  ): Contact {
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

  /** Forgets all other nodes. */
  keepOnly(ids: ReadonlySet<string>): void {
    for (const id of this.#known.keys()) if (!ids.has(id)) this.#known.delete(id)
  }

  #probationMs(lossCount: number): number {
    return lossCount === 0 ? 0 : backoffMs(this.#policy.stabilisationMs, LOSSES_EXPIRE_MS, lossCount - 1)
  }
}
