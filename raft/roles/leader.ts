// What a leader does: start its term, append proposals, commit what a quorum has, send heartbeats, and step down.
import assert from 'node:assert'
import type { Core } from '../core.ts'
import type { StepDownReason } from '../facts.ts'
import { entryBytes } from '../log.ts'
import { isJoint, isVoter, leaveJoint } from '../membership.ts'
import type { Envelope, HeartbeatResult, Message } from '../message.ts'
import { chooseHeartbeatDelay, idleDelayTicks, silentTicks, tickQuiesce, unquiesce } from '../quiesce.ts'
import { isQuorum, quorumIndex } from '../quorum.ts'
import { confirmReads, startRound } from '../reads/read-index.ts'
import { onReport, relayWhenDue, replicateToVoters, tickRelayed } from '../relay/assign.ts'
import { onAppended, onAppendRejected, onPeerAlive, replicateToAll } from '../replication.ts'
import type { Configuration, Entry } from '../saved.ts'
import { onSnapshotProgress, tickSnapshot } from '../snapshots/send.ts'
import { announceStalls, limitStall, quorumTicks } from '../stalls.ts'
import { bestSuccessor, completeTransfer, recheckTransfer, tickTransfer } from '../transfer.ts'
import { becomeFollower, becomeLeader, syncPeers } from './roles.ts'

/** A new term starts with an empty entry. Committing it commits all entries before it (paper §5.4.2, §8). */
export const startTerm = (core: Core): void => {
  becomeLeader(core)
  appendAsLeader(core, { type: 'noop', index: core.log.lastIndex + 1, term: core.term })
  replicateToAll(core)
}

/** Appends an entry to the leader's log. The caller replicates it. */
export const appendAsLeader = (core: Core, entry: Entry): void => {
  assert(core.role === 'leader', 'only a leader appends to the log')
  core.log.append([entry])
  unquiesce(core)
  core.uncommittedBytes += entryBytes(entry)
}

/** Appends a configuration, which takes effect at once. Returns its index. */
export const appendConfiguration = (core: Core, configuration: Configuration): number => {
  const index = core.log.lastIndex + 1
  appendAsLeader(core, { type: 'configuration', index, term: core.term, configuration })
  core.fact({ type: 'configurationChanged', index, configuration })
  syncPeers(core)
  replicateToVoters(core)
  recheckTransfer(core)
  replicateToAll(core)
  return index
}

export const tickLeader = (core: Core): void => {
  for (const progress of core.peers.values()) progress.tick()
  if (!hasQuorum(core)) return stepDown(core, 'noQuorum')
  tickTransfer(core)
  leaveJointWhenDue(core)
  tickRelayed(core)
  for (const [peer, progress] of core.directPeers) tickSnapshot(core, peer, progress)
  tickQuiesce(core)
  core.heartbeatElapsed += 1
  core.ticksSinceLearners += 1
  if (core.heartbeatElapsed < core.options.heartbeatTicks + core.quietTicks) return
  // Each heartbeat has its own round, so that relays recognise new ones.
  if (!startRound(core, true)) core.reads.round += 1
  sendHeartbeats(core)
}

/** Starts a round for waiting reads at once, without waiting for the next heartbeat. */
export const pumpReads = (core: Core): void => {
  if (core.role !== 'leader' || !startRound(core, false)) return
  sendHeartbeats(core)
  confirmReads(core)
}

/** Handles a message of the current term on the leader. */
export const receiveAsLeader = (core: Core, envelope: Envelope): void => {
  const { from, message } = envelope
  const progress = core.peers.get(from)
  if (!progress) return core.drop(envelope, 'notMember')
  if (isImpossible(core, message)) return core.drop(envelope, 'neverSent')
  if (progress.isVoter && progress.ticksSinceHeard >= silentTicks(core, progress)) unquiesce(core)
  progress.ticksSinceHeard = 0
  progress.wasHeard = true
  switch (message.type) {
    case 'appended':
      if (onAppended(core, from, message)) maybeCommit(core)
      if (from === core.transferTarget) completeTransfer(core)
      return relayWhenDue(core, from, progress)
    case 'appendRejected':
      return onAppendRejected(core, from, message)
    case 'heartbeatResult':
      onHeartbeatResult(core, envelope, message)
      return relayWhenDue(core, from, progress)
    case 'snapshotProgress':
      return onSnapshotProgress(core, from, message)
    case 'report':
      return onReport(core, from, message)
    case 'preVoteResult':
    case 'voteResult':
      return
    default:
      return core.drop(envelope, 'leading')
  }
}

/**
 * Commits entries of the leader's own term that a quorum has persisted. Committing older entries by counting replicas
 * is unsafe (paper figure 8).
 */
export const maybeCommit = (core: Core): void => {
  const index = quorumIndex(core.configuration, voter =>
    voter === core.id ? core.writes.persistedIndex : (core.peers.get(voter)?.match ?? 0),
  )
  if (index <= core.commitIndex || core.log.termAt(index) !== core.term) return
  core.uncommittedBytes -= core.log.bytesBetween(core.commitIndex, index)
  core.commitTo(index)
  replicateToAll(core)
  afterCommit(core)
}

/** Ends leadership without a successor. */
export const stepDown = (core: Core, reason: StepDownReason): void => {
  assert(core.role === 'leader', 'only a leader steps down')
  core.fact({ type: 'steppedDown', term: core.term, reason })
  becomeFollower(core, core.term, null)
}

/** Once a configuration is committed, leaves joint consensus, or steps down if the leader is no longer a voter. */
const afterCommit = (core: Core): void => {
  pumpReads(core)
  if (!core.isConfigurationCommitted) return
  const { configuration } = core
  if (isJoint(configuration)) return leaveJointWhenDue(core)
  if (isVoter(configuration, core.id)) return
  const successor = bestSuccessor(core)
  if (successor !== null) core.send(successor, { type: 'timeoutNow', term: core.term })
  stepDown(core, 'removed')
}

/**
 * Leaves joint consensus automatically. This is skipped during a leadership transfer, because the target would lack the
 * new entry and lose its election: the new leader leaves it instead. Like any membership change, it also requires a
 * commit in the leader's own term, because the joint configuration may have been committed by an earlier leader.
 */
const leaveJointWhenDue = (core: Core): void => {
  const { configuration } = core
  if (!isJoint(configuration) || !configuration.autoLeave) return
  if (!core.hasCommittedInTerm || !core.isConfigurationCommitted || core.transferTarget !== null) return
  appendConfiguration(core, leaveJoint(configuration))
  maybeCommit(core)
}

const onHeartbeatResult = (core: Core, { from }: Envelope, message: HeartbeatResult): void => {
  const progress = core.peers.get(from)!
  progress.roundAcked = Math.max(progress.roundAcked, message.round)
  progress.stallTicks = limitStall(core, message.stallTicks)
  if (message.isReluctant === true) core.reluctantPeers.add(from)
  else core.reluctantPeers.delete(from)
  confirmReads(core)
  pumpReads(core)
  onPeerAlive(core, from, progress)
}

/** Each peer gets the commit index capped at its `match`, and also the actual commit index if that is higher. */
const sendHeartbeats = (core: Core): void => {
  core.heartbeatElapsed = 0
  const { term, commitIndex } = core
  const { round } = core.reads
  const quietTicks = chooseHeartbeatDelay(core)
  const isForAll = core.ticksSinceLearners > idleDelayTicks(core.options)
  if (isForAll) core.ticksSinceLearners = 0
  for (const [peer, { isVoter, match }] of core.directPeers) {
    if (!isVoter && !isForAll) continue
    core.send(peer, {
      type: 'heartbeat',
      term,
      commit: Math.min(match, commitIndex),
      ...(match < commitIndex ? { commitBeyond: commitIndex } : {}),
      round,
      ...(quietTicks > 0 ? { quietTicks } : {}),
      ...announceStalls(core),
    })
  }
}

/** Check-quorum (thesis §6.2): whether a majority has responded recently. */
export const hasQuorum = (core: Core): boolean =>
  isQuorum(core.configuration, voter => {
    const progress = core.peers.get(voter)
    return progress === undefined || progress.ticksSinceHeard < quorumTicks(core, progress)
  })

/** Whether a response names entries or rounds that were never sent. */
const isImpossible = (core: Core, message: Message): boolean =>
  ((message.type === 'appended' || message.type === 'report') && message.match > core.log.lastIndex) ||
  (message.type === 'heartbeatResult' && message.round > core.reads.round)
