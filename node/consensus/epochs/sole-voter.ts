/**
 * A sole voter would lead as soon as it starts. But the cluster may have been recovered without it, and its writes
 * would then be lost. So it first asks the other members for a newer epoch.
 */
import type { Message, Raft } from '../../../raft/index.ts'
import type { Log } from '../../diagnostics/log.ts'
import type { PeerId } from '../consensus.ts'
import { isOnlyVoter } from '../raft-status.ts'

/**
 * How long to wait for silent members. Two running nodes connect within this time, including a refused dial and the
 * pause after it. The wait must end, because the sole voter must also start when the other members never return.
 */
export const ASK_MS_MAX = 4_000
/** Questions are lost until the nodes are connected. */
const ASK_AGAIN_MS = 100

type Now = { readonly log: Log; monotonicMs(): number }

export class SoleVoterCheck {
  readonly #core: Raft
  readonly #silent: Set<PeerId>
  #sinceMs: number | null = null
  #askedMs = Number.NEGATIVE_INFINITY

  constructor(core: Raft) {
    this.#core = core
    const status = core.status()
    this.#silent = new Set(isOnlyVoter(status) ? status.configuration.learners : [])
  }

  /** True while members have not answered. The core must not get ticks then. */
  get isOpen(): boolean {
    return this.#silent.size > 0
  }

  /** A member sent a message of this epoch, so it knows no newer one. Returns true if it was the last one. */
  heard(from: PeerId): boolean {
    return this.#silent.delete(from) && !this.isOpen
  }

  /** Called with each tick. The question is a pre-vote, because all members answer it and it has no side effects. */
  ask(now: Now, send: (to: PeerId, question: Message) => void): void {
    if (!this.isOpen) return
    const nowMs = now.monotonicMs()
    this.#sinceMs ??= nowMs
    if (nowMs - this.#sinceMs >= ASK_MS_MAX) {
      now.log.warn('the only voter starts, although not all members have answered', {
        silent: [...this.#silent],
      })
      return this.#silent.clear()
    }
    if (nowMs - this.#askedMs < ASK_AGAIN_MS) return
    this.#askedMs = nowMs
    const { term, lastIndex, lastTerm } = this.#core.status()
    for (const member of this.#silent) send(member, { type: 'preVote', term: term + 1, lastIndex, lastTerm })
  }
}
