// The entry point for messages. It checks shape, address and term (paper §5.1) before the role handles them.

import type { Core } from './core.ts'
import { isMember, isVoter } from './membership.ts'
import type { Append, AssignUpstreams, Envelope, Heartbeat, InstallSnapshot, Message } from './message.ts'
import { onReadIndex, onReadIndexResult } from './reads/read-index.ts'
import { leaveUpstreams, onAssignUpstreams, onPulled, upstreamFailed } from './relay/pull.ts'
import { onPull } from './relay/serve.ts'
import { onPreVoteResult, onVoteResult, startElection } from './roles/candidate.ts'
import { followLeader, onAppend, onHeartbeat } from './roles/follower.ts'
import { pumpReads, receiveAsLeader } from './roles/leader.ts'
import { becomeFollower } from './roles/roles.ts'
import { onInstallSnapshot } from './snapshots/receive.ts'
import { onPreVote, onVote } from './voting.ts'
import { isMessage } from './well-formed.ts'

type FromLeader = Append | Heartbeat | InstallSnapshot | AssignUpstreams

/** Handles one message. An invalid message is dropped and reported as `messageDropped`. */
export const receive = (core: Core, envelope: Envelope): void => {
  const { from, to, message } = envelope
  if (!isMessage(message)) {
    core.fact({ type: 'messageDropped', from, message: 'malformed', reason: 'malformed' })
    return
  }
  if (to !== core.id || from === core.id) return core.drop(envelope, 'misaddressed')
  if (message.term < core.term) return rejectOldTerm(core, from, message)
  if (message.term > core.term && !enterTerm(core, envelope)) return
  dispatch(core, envelope)
}

/**
 * Whether a non-voter claims to lead, or to campaign in a leadership transfer, while a leader that is a voter is alive.
 * If this node's configuration is merely stale, it accepts the new leader after the old one times out. Other campaigns
 * fail anyway while a leader is alive.
 */
const isNonVoterLeader = (core: Core, { from, message }: Envelope): boolean =>
  (LEADERS_ONLY.has(message.type) || (message.type === 'vote' && message.isTransfer)) &&
  core.hasLivingLeader &&
  core.leader !== null &&
  isVoter(core.configuration, core.leader) &&
  !isVoter(core.configuration, from)

const LEADERS_ONLY: ReadonlySet<Message['type']> = new Set<Message['type']>([
  'append',
  'heartbeat',
  'installSnapshot',
  'assignUpstreams',
  'timeoutNow',
])

/**
 * Handles a message with a newer term, which usually makes this node a follower in that term. Returns whether to
 * process the message.
 */
const enterTerm = (core: Core, envelope: Envelope): boolean => {
  const { from, message } = envelope
  if (isNonVoterLeader(core, envelope)) {
    core.drop(envelope, 'notVoter')
    return false
  }
  switch (message.type) {
    case 'preVote':
      return true
    case 'preVoteResult':
      // A granted response repeats the requested term. Only a refusal carries the peer's own term.
      if (message.granted) return true
      break
    case 'vote':
      if (core.hasLivingLeader && !message.isTransfer) {
        core.fact({ type: 'voteRefused', term: message.term, to: from, reason: 'leaderAlive' })
        return false
      }
      break
    case 'append':
    case 'heartbeat':
    case 'installSnapshot':
    case 'assignUpstreams':
    case 'timeoutNow':
      becomeNewerFollower(core, message.term, message.type === 'timeoutNow' ? null : from)
      return true
    default:
      break
  }
  if (message.type !== 'vote' && !isMember(core.configuration, from)) {
    core.drop(envelope, 'newerTermOfNonMember')
    return false
  }
  becomeNewerFollower(core, message.term, null)
  return true
}

const becomeNewerFollower = (core: Core, term: number, leader: string | null): void => {
  if (core.role === 'leader') core.fact({ type: 'steppedDown', term: core.term, reason: 'newerTerm' })
  becomeFollower(core, term, leader)
}

/** Sends the current term to a stale leader or candidate, which would otherwise never step down. */
const rejectOldTerm = (core: Core, to: string, message: Message): void => {
  const { term } = core
  switch (message.type) {
    case 'append':
    case 'heartbeat':
    case 'installSnapshot':
    case 'assignUpstreams':
      return core.send(to, { type: 'newerTerm', term })
    case 'preVote':
      return core.send(to, { type: 'preVoteResult', term, granted: false })
    case 'vote':
      return core.send(to, { type: 'voteResult', term, granted: false })
    case 'pull':
      return onPull(core, to, message)
    default:
      return
  }
}

const dispatch = (core: Core, envelope: Envelope): void => {
  const { from, message } = envelope
  switch (message.type) {
    case 'preVote':
      return onPreVote(core, from, message)
    case 'vote':
      return onVote(core, from, message)
    case 'preVoteResult':
      return onPreVoteResult(core, envelope, message)
    case 'voteResult':
      return onVoteResult(core, envelope, message)
    case 'append':
    case 'heartbeat':
    case 'installSnapshot':
    case 'assignUpstreams':
      return onLeaderMessage(core, envelope, message)
    case 'appended':
    case 'appendRejected':
    case 'heartbeatResult':
    case 'snapshotProgress':
    case 'report':
      if (core.role === 'leader') receiveAsLeader(core, envelope)
      return
    case 'timeoutNow':
      return onTimeoutNow(core, envelope)
    case 'readIndex':
      if (!isMember(core.configuration, from)) return core.drop(envelope, 'notMember')
      onReadIndex(core, from, message.id)
      return pumpReads(core)
    case 'readIndexResult':
      return onReadIndexResult(core, message.id, message.index)
    case 'pull':
      return onPull(core, from, message)
    case 'pulled':
      return onPulled(core, envelope, message)
    case 'pullRefused':
      return upstreamFailed(core, from)
    case 'newerTerm':
      return
  }
}

const onLeaderMessage = (core: Core, envelope: Envelope, message: FromLeader): void => {
  const { from } = envelope
  if (core.role === 'leader' || (core.leader !== null && core.leader !== from))
    return core.drop(envelope, 'otherLeader')
  followLeader(core, from, message.type === 'heartbeat' ? message.quietTicks : 0)
  // A new leader first replicates to all members directly.
  if (core.pullState !== null && core.pullState.term < core.term) leaveUpstreams(core)
  switch (message.type) {
    case 'append':
      return onAppend(core, envelope, message)
    case 'heartbeat':
      return onHeartbeat(core, from, message)
    case 'installSnapshot':
      return onInstallSnapshot(core, from, message)
    case 'assignUpstreams':
      return onAssignUpstreams(core, envelope, message)
  }
}

/** The leader transfers leadership to this node. */
const onTimeoutNow = (core: Core, envelope: Envelope): void => {
  if (core.role === 'leader' || (core.leader !== null && core.leader !== envelope.from))
    return core.drop(envelope, 'notLeader')
  if (!core.configuration.voters.includes(core.id)) return core.drop(envelope, 'noVoteHere')
  startElection(core, true)
}
