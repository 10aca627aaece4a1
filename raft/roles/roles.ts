// The four Raft role transitions. Only these functions set `role`, and they send no messages.
import assert from 'node:assert'
import type { Core } from '../core.ts'
import type { CampaignReason } from '../facts.ts'
import { isVoter, membersOf } from '../membership.ts'
import { Progress } from '../progress.ts'
import { abandonReads } from '../reads/read-index.ts'
import type { NodeId } from '../saved.ts'

/**
 * Follows `leader` in `term`, which must not be older than the current term. `leader` is null if it is not known yet.
 */
export const becomeFollower = (core: Core, term: number, leader: NodeId | null): void => {
  assert(term >= core.term, 'terms never decrease')
  const hasChanged = core.role !== 'follower' || core.term !== term
  if (core.role === 'leader') leaveLeadership(core)
  if (core.leader !== leader || core.term !== term) abandonReads(core, 'leaderChanged')
  if (term > core.term) {
    core.term = term
    core.vote = null
    core.roundHeard = 0
  }
  core.role = 'follower'
  core.votes.clear()
  core.receiving = core.receiving?.term === term ? core.receiving : null
  core.restartElectionTimer()
  core.ticksSinceLeader = 0
  if (hasChanged) core.fact({ type: 'becameFollower', term, leader })
  core.setLeader(leader)
}

/** Enters the pre-vote phase, without changing the term (thesis §9.6). */
export const becomePreCandidate = (core: Core, reason: CampaignReason): void => {
  assert(core.role !== 'leader', 'a leader does not campaign')
  core.role = 'preCandidate'
  core.votes.clear()
  core.preVoteRepeats = 0
  core.shortenElectionTimer()
  core.fact({ type: 'becamePreCandidate', term: core.term, reason })
  abandonReads(core, 'leaderChanged')
  core.setLeader(null)
}

/** Starts a new term and votes for itself. That vote counts once it is durable. */
export const becomeCandidate = (core: Core, isTransfer: boolean): void => {
  assert(core.role !== 'leader', 'a leader does not campaign')
  core.term += 1
  core.vote = core.id
  core.roundHeard = 0
  core.role = 'candidate'
  core.votes.clear()
  core.isTransferCampaign = isTransfer
  core.ownVoteSequence = core.writes.nextSequence
  core.receiving = null
  core.restartElectionTimer()
  core.fact({ type: 'becameCandidate', term: core.term, isTransfer })
  abandonReads(core, 'leaderChanged')
  core.setLeader(null)
}

export const becomeLeader = (core: Core): void => {
  assert(core.role === 'candidate', 'only a candidate is elected')
  assert(core.vote === core.id, 'a leader voted for itself')
  core.role = 'leader'
  core.votes.clear()
  core.heartbeatElapsed = 0
  core.uncommittedBytes = core.log.bytesBetween(core.commitIndex, core.log.lastIndex)
  core.transferTarget = null
  core.pullState = null
  core.downstreams.clear()
  core.peers.clear()
  core.directPeers.clear()
  core.reluctantPeers.clear()
  syncPeers(core)
  core.fact({ type: 'becameLeader', term: core.term })
  core.setLeader(core.id)
}

/** Adds and removes entries in `peers` to match the configuration. */
export const syncPeers = (core: Core): void => {
  const members = membersOf(core.configuration).filter(member => member !== core.id)
  const current = new Set(members)
  for (const peer of [...core.peers.keys()]) {
    if (current.has(peer)) continue
    core.peers.delete(peer)
    core.directPeers.delete(peer)
  }
  for (const member of members) {
    let progress = core.peers.get(member)
    if (progress === undefined) {
      progress = new Progress(core.log.lastIndex + 1, core.options)
      core.peers.set(member, progress)
      core.directPeers.set(member, progress)
    }
    progress.isVoter = isVoter(core.configuration, member)
  }
}

const leaveLeadership = (core: Core): void => {
  if (core.transferTarget !== null) core.fact({ type: 'transferEnded', to: core.transferTarget })
  core.transferTarget = null
  core.peers.clear()
  core.directPeers.clear()
}
