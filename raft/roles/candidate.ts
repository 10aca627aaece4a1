// Raft elections: a candidate requests pre-votes, then votes, and counts them.
import type { Core } from '../core.ts'
import type { CampaignReason } from '../facts.ts'
import { votersOf } from '../membership.ts'
import type { Envelope, PreVoteResult, VoteResult } from '../message.ts'
import { quorumVote } from '../quorum.ts'
import { electionStallTicks } from '../stalls.ts'
import { startTerm } from './leader.ts'
import { becomeCandidate, becomeFollower, becomePreCandidate } from './roles.ts'

/** Starts a pre-vote, which checks whether this node would win an election. Called when no leader is known. */
export const startPreVote = (core: Core, reason: CampaignReason): void => {
  becomePreCandidate(core, reason)
  core.votes.set(core.id, true)
  requestPreVotes(core)
  countPreVotes(core)
}

/**
 * Starts an election in a new term. `isTransfer` is true if the leader requested it, so that voters grant it although
 * the leader is alive.
 */
export const startElection = (core: Core, isTransfer: boolean): void => {
  becomeCandidate(core, isTransfer)
  const { lastIndex, lastTerm } = core.log
  // The new term and this node's own vote must be durable first. Otherwise a response could arrive after a crash, when
  // this node has forgotten the request.
  for (const voter of votersOf(core.configuration))
    if (voter !== core.id)
      core.sendAfterPersist(voter, { type: 'vote', term: core.term, lastIndex, lastTerm, isTransfer })
}

/** Retries a pre-vote after a short timeout, and abandons an election after an election timeout. */
export const tickCandidate = (core: Core): void => {
  core.electionTicks += 1
  if (core.electionTicks < core.electionTimeout + electionStallTicks(core)) return
  if (!core.mayCampaign) return becomeFollower(core, core.term, null)
  if (core.role === 'candidate') return startPreVote(core, 'timeout')
  core.preVoteRepeats += 1
  core.shortenElectionTimer()
  requestPreVotes(core)
  countPreVotes(core)
}

export const onPreVoteResult = (core: Core, envelope: Envelope, message: PreVoteResult): void => {
  // A granted response echoes the requested term. With any other term, it belongs to an older request.
  if (core.role !== 'preCandidate' || (message.granted && message.term !== core.term + 1)) return
  core.votes.set(envelope.from, message.granted)
  countPreVotes(core)
}

export const onVoteResult = (core: Core, envelope: Envelope, message: VoteResult): void => {
  if (core.role !== 'candidate') return
  core.votes.set(envelope.from, message.granted)
  countVotes(core)
}

/** Counts the candidate's own vote once it is durable. */
export const countOwnVote = (core: Core, persistedSequence: number): void => {
  if (core.role !== 'candidate' || persistedSequence < core.ownVoteSequence) return
  core.votes.set(core.id, true)
  countVotes(core)
}

/** A lost pre-vote needs no handling: it is retried after one or two heartbeat intervals. */
const countPreVotes = (core: Core): void => {
  if (quorumVote(core.configuration, voter => core.votes.get(voter)) === 'won') startElection(core, false)
}

/** After a lost election, the node tries again soon, at a random time, instead of after a whole timeout. */
const countVotes = (core: Core): void => {
  const outcome = quorumVote(core.configuration, voter => core.votes.get(voter))
  if (outcome === 'won') return startTerm(core)
  if (outcome === 'pending') return
  becomeFollower(core, core.term, null)
  core.shortenElectionTimer()
}

const requestPreVotes = (core: Core): void => {
  const { lastIndex, lastTerm } = core.log
  for (const voter of votersOf(core.configuration))
    if (voter !== core.id) core.send(voter, { type: 'preVote', term: core.term + 1, lastIndex, lastTerm })
}
