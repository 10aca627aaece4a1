/**
 * Tracks the requests that await a result from the Raft core: proposals, reads, one membership change, and leadership
 * transfers.
 */
import type { Configuration, Fact, ProposalResult, ReadResult, RoleChange } from '../../raft/index.ts'
import type { PeerId } from './consensus.ts'
import type { ConfigureReply, ProposeReply, ReadReply, ReplyTo, TransferReply } from './raft-protocol.ts'

export type Target = { readonly voters: readonly PeerId[]; readonly learners: readonly PeerId[] }

export class PendingReplies {
  #keyCount = 0
  readonly #proposals = new Map<string, ReplyTo<ProposeReply>>()
  readonly #reads = new Map<string, ReplyTo<ReadReply>>()
  #configuring: { readonly target: Target; readonly replyTo: ReplyTo<ConfigureReply> } | null = null
  #transferring: ReplyTo<TransferReply>[] = []

  proposal(replyTo: ReplyTo<ProposeReply>): string {
    const key = `proposal-${++this.#keyCount}`
    this.#proposals.set(key, replyTo)
    return key
  }

  read(replyTo: ReplyTo<ReadReply>): string {
    const key = `read-${++this.#keyCount}`
    this.#reads.set(key, replyTo)
    return key
  }

  /**
   * Registers a membership change and returns its key, or null if another change is in progress. The reply is sent only
   * when the change is committed and its joint phase is over.
   */
  configuring(target: Target, replyTo: ReplyTo<ConfigureReply>): string | null {
    if (this.#configuring !== null) return null
    const waiting = { target, replyTo }
    this.#configuring = waiting
    return this.proposal(reply => {
      if (reply.type === 'accepted' || this.#configuring !== waiting) return
      this.#configuring = null
      replyTo(reply)
    })
  }

  transferring(replyTo: ReplyTo<TransferReply>): void {
    this.#transferring.push(replyTo)
  }

  settle(proposals: readonly ProposalResult[], reads: readonly ReadResult[]): void {
    for (const result of proposals) {
      const replyTo = this.#proposals.get(result.key)
      this.#proposals.delete(result.key)
      replyTo?.(proposeReply(result))
    }
    for (const result of reads) {
      const replyTo = this.#reads.get(result.key)
      this.#reads.delete(result.key)
      replyTo?.(result)
    }
  }

  note(fact: Fact): void {
    switch (fact.type) {
      case 'configurationCommitted':
        if (this.#configuring !== null && isReached(this.#configuring.target, fact.configuration))
          this.#configured({ type: 'done' })
        return
      case 'becameFollower':
        this.#transferred({ type: 'done' })
        return this.#configured({ type: 'refused', reason: 'notLeader', detail: 'this node no longer leads' })
      case 'transferAborted':
        return this.#transferred({ type: 'aborted', reason: fact.reason })
      default:
        return
    }
  }

  /** Rejects all pending requests, because the core has stopped. */
  abandon(detail: string): void {
    const refused = { type: 'refused', reason: 'notLeader', detail } as const
    for (const replyTo of this.#proposals.values()) replyTo(refused)
    for (const replyTo of this.#reads.values()) replyTo({ type: 'refused', reason: 'noLeader' })
    this.#proposals.clear()
    this.#reads.clear()
    this.#configured(refused)
    this.#transferred({ type: 'done' })
  }

  #configured(reply: ConfigureReply): void {
    const waiting = this.#configuring
    this.#configuring = null
    waiting?.replyTo(reply)
  }

  #transferred(reply: TransferReply): void {
    const waiting = this.#transferring
    this.#transferring = []
    for (const replyTo of waiting) replyTo(reply)
  }
}

const proposeReply = (result: ProposalResult): ProposeReply => {
  if (result.type === 'accepted') return { type: 'accepted', index: result.index, term: result.term }
  const { refusal } = result
  const detail = refusal.reason === 'invalid' ? refusal.detail : ''
  return { type: 'refused', reason: refusal.reason, detail }
}

const isSameSet = (left: readonly PeerId[], right: readonly PeerId[]): boolean =>
  left.length === right.length && left.every(id => right.includes(id))

export const isReached = (target: Target, configuration: Configuration): boolean =>
  configuration.votersOutgoing.length === 0 &&
  isSameSet(target.voters, configuration.voters) &&
  isSameSet(target.learners, configuration.learners)

/** The changes that turn `from` into `target`, ordered by id. */
export const roleChanges = (from: Configuration, target: Target): readonly RoleChange[] => {
  const known = new Set([...from.voters, ...from.learners, ...target.voters, ...target.learners])
  const roleIn = (lists: Target, node: PeerId): RoleChange['role'] =>
    lists.voters.includes(node) ? 'voter' : lists.learners.includes(node) ? 'learner' : 'removed'
  const changed = [...known].sort().filter(node => roleIn(from, node) !== roleIn(target, node))
  return changed.map(node => ({ node, role: roleIn(target, node) }))
}
