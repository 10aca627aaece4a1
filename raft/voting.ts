// When to grant votes and pre-votes, in any role.
import type { Core } from './core.ts'
import type { VoteRefusalReason } from './facts.ts'
import type { PreVote, Vote } from './message.ts'
import { becomeFollower } from './roles/roles.ts'
import type { NodeId } from './saved.ts'

/**
 * Handles a vote request in the current term. Learners vote too, because the candidate may know a newer configuration.
 */
export const onVote = (core: Core, from: NodeId, message: Vote): void => {
  const refusal = checkVote(core, from, message)
  if (refusal) {
    core.fact({ type: 'voteRefused', term: core.term, to: from, reason: refusal })
    return core.send(from, { type: 'voteResult', term: core.term, granted: false })
  }
  grantVote(core, from)
}

/** A pre-vote creates no obligation and changes no state. */
export const onPreVote = (core: Core, from: NodeId, message: PreVote): void => {
  const refusal = checkPreVote(core, from, message)
  if (refusal) {
    core.fact({ type: 'preVoteRefused', term: message.term, to: from, reason: refusal })
    return core.send(from, { type: 'preVoteResult', term: core.term, granted: false })
  }
  if (core.role === 'preCandidate' && core.preVoteRepeats === 0) yieldCampaign(core)
  core.fact({ type: 'preVoteGranted', term: message.term, to: from })
  core.send(from, { type: 'preVoteResult', term: message.term, granted: true })
}

const checkVote = (core: Core, from: NodeId, message: Vote): VoteRefusalReason | null => {
  if (core.vote !== null && core.vote !== from) return 'votedForOther'
  if (core.leader !== null && core.leader !== from) return 'leaderAlive'
  return core.log.isUpToDate(message.lastIndex, message.lastTerm) ? null : 'logBehind'
}

const checkPreVote = (core: Core, from: NodeId, message: PreVote): VoteRefusalReason | null => {
  if (message.term <= core.term) return 'oldTerm'
  if (core.hasLivingLeader) return 'leaderAlive'
  if (!core.log.isUpToDate(message.lastIndex, message.lastTerm)) return 'logBehind'
  return hasPrecedence(core, from, message) ? 'campaigning' : null
}

/** The response is sent only once the vote is durable. */
const grantVote = (core: Core, to: NodeId): void => {
  if (core.role === 'preCandidate') becomeFollower(core, core.term, null)
  core.vote = to
  core.restartElectionTimer()
  core.fact({ type: 'voteGranted', term: core.term, to })
  core.sendAfterPersist(to, { type: 'voteResult', term: core.term, granted: true })
}

/**
 * Whether this node's own pre-vote takes precedence over the one from `from`. Nodes that detect a dead leader at the
 * same time would split the vote, so with equal logs the higher id goes first. A retried pre-vote has no precedence,
 * because this node may be partitioned from the other voters. Nor does a pre-vote that `from` has rejected: `from`
 * detected the dead leader later, and this node's pre-vote has already failed.
 */
const hasPrecedence = (core: Core, from: NodeId, message: PreVote): boolean => {
  if (core.role !== 'preCandidate' || core.preVoteRepeats > 0 || core.votes.get(from) === false) return false
  const isEqualLog = message.lastIndex === core.log.lastIndex && message.lastTerm === core.log.lastTerm
  return isEqualLog && from < core.id
}

/** Lets the other node try first, and campaigns soon if it fails. */
const yieldCampaign = (core: Core): void => {
  becomeFollower(core, core.term, null)
  core.shortenElectionTimer()
}
