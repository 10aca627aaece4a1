/**
 * A sole voter would elect itself as soon as it starts. But the cluster may have been recovered without it into a newer
 * epoch, and its writes would then be lost. So it first queries the other members for their epoch.
 */
import type { Message, Raft } from '../../../raft/index.ts'
import type { Log } from '../../diagnostics/log.ts'
import type { PeerId } from '../consensus.ts'
import { isOnlyVoter } from '../raft-status.ts'

/**
 * How long to wait for members that do not respond. Two running nodes connect within this time, including a refused
 * dial and its backoff. The wait must be bounded, because the sole voter must start even if the other members never
 * return.
 */
export const QUERY_MS_MAX = 4_000
/** The retry interval. Queries are lost until the nodes are connected. */
const RETRY_MS = 100

type Now = { readonly log: Log; monotonicMs(): number }

export class SoleVoterCheck {
  readonly #core: Raft
  readonly #pending: Set<PeerId>
  #sinceMs: number | null = null
  #queriedMs = Number.NEGATIVE_INFINITY

  constructor(core: Raft) {
    this.#core = core
    const status = core.status()
    this.#pending = new Set(isOnlyVoter(status) ? status.configuration.learners : [])
  }

  /** True while some members have not responded. The core must get no ticks during that time. */
  get isOpen(): boolean {
    return this.#pending.size > 0
  }

  /**
   * Records that a member sent a message of this epoch, and so knows no newer one. Returns true if it was the last
   * pending member.
   */
  heard(from: PeerId): boolean {
    return this.#pending.delete(from) && !this.isOpen
  }

  /**
   * Queries the pending members. Called on each tick. The query is a pre-vote, because all members respond to it and it
   * has no side effects.
   */
  ask(now: Now, send: (to: PeerId, query: Message) => void): void {
    if (!this.isOpen) return
    const nowMs = now.monotonicMs()
    this.#sinceMs ??= nowMs
    if (nowMs - this.#sinceMs >= QUERY_MS_MAX) {
      now.log.warn('the only voter starts, although not all members have answered', {
        silent: [...this.#pending],
      })
      return this.#pending.clear()
    }
    if (nowMs - this.#queriedMs < RETRY_MS) return
    this.#queriedMs = nowMs
    const { term, lastIndex, lastTerm } = this.#core.status()
    for (const member of this.#pending) send(member, { type: 'preVote', term: term + 1, lastIndex, lastTerm })
  }
}
