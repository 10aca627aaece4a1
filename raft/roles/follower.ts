// How a follower handles appends and heartbeats of its leader.
import type { Core } from '../core.ts'
import type { Append, Envelope, Heartbeat } from '../message.ts'
import type { Entry } from '../saved.ts'
import { announceStalls, limitStall } from '../stalls.ts'
import { becomeFollower } from './roles.ts'

/**
 * Any message of this term's leader makes this node its follower and restarts the election timer. `quietTicks` extends
 * the timer, by an election timeout at most.
 */
export const followLeader = (core: Core, leader: string, quietTicks = 0): void => {
  if (core.role !== 'follower' || core.leader !== leader) becomeFollower(core, core.term, leader)
  core.electionTicks = 0
  core.ticksSinceLeader = 0
  core.quietTicks = Math.min(quietTicks, core.options.electionTicksMin)
}

/** Appends the missing entries and truncates conflicting ones (paper §5.3). */
export const onAppend = (core: Core, envelope: Envelope, message: Append): void => {
  const { prevIndex, prevTerm, entries } = message
  core.hearOfCommit(message.commit, 0)
  if (prevIndex < core.commitIndex && prevIndex + entries.length <= core.commitIndex)
    return ackAppend(core, envelope.from, message, core.commitIndex)
  if (prevIndex >= core.log.firstIndex - 1 && !core.log.has(prevIndex, prevTerm))
    return rejectAppend(core, envelope.from, message)
  if (!adopt(core, entries)) return core.drop(envelope, 'contradictsCommitted')
  const match = prevIndex + entries.length
  core.commitTo(Math.min(message.commit, match))
  core.hearOfCommit(message.commit, 0)
  ackAppend(core, envelope.from, message, Math.max(match, core.commitIndex))
}

const ackAppend = (core: Core, leader: string, { isNews }: Append, match: number): void => {
  if (isNews !== true) core.sendAfterPersist(leader, { type: 'appended', term: core.term, match })
}

/** Appends the missing entries and truncates conflicting ones. Returns false if a committed entry conflicts. */
export const adopt = (core: Core, entries: readonly Entry[]): boolean => {
  const known = entries.filter(entry => entry.index < core.log.firstIndex)
  const lastKnown = known.at(-1)
  if (lastKnown && !core.log.has(lastKnown.index, lastKnown.term)) return false
  const fresh = entries.slice(known.length)
  const added = fresh.slice(core.log.firstNew(fresh))
  const first = added[0]
  if (first && first.index <= core.commitIndex) return false
  if (first && first.index <= core.log.lastIndex) truncate(core, first.index)
  add(core, added)
  return true
}

/** `commit` covers only entries that this node has acknowledged. If the log ends before it, the disk has lost data. */
export const onHeartbeat = (core: Core, from: string, message: Heartbeat): void => {
  core.roundHeard = Math.max(core.roundHeard, message.round)
  core.leaderStallTicks = limitStall(core, message.stallTicks)
  core.hearOfCommit(message.commitBeyond ?? message.commit, 0)
  const { lastIndex } = core.log
  if (message.commit <= lastIndex) core.commitTo(message.commit)
  else core.fact({ type: 'ackedEntriesLost', acked: message.commit, lastIndex })
  core.send(from, {
    type: 'heartbeatResult',
    term: core.term,
    round: message.round,
    ...(core.isReluctant ? { isReluctant: true } : {}),
    ...announceStalls(core),
  })
}

const rejectAppend = (core: Core, leader: string, { prevIndex, prevTerm }: Append): void => {
  // The leader has every entry that this node knows to be committed, so the logs match at least up to the commit index.
  const hintIndex = Math.max(core.commitIndex, core.log.lastPossibleMatch(prevIndex, prevTerm))
  const hintTerm = core.log.termAt(hintIndex) ?? 0
  core.send(leader, { type: 'appendRejected', term: core.term, prevIndex, hintIndex, hintTerm })
}

const truncate = (core: Core, from: number): void => {
  const before = core.log.configuration
  core.log.truncate(from)
  core.writes.truncated(from)
  core.fact({ type: 'logTruncated', from })
  if (core.log.configuration !== before)
    core.fact({ type: 'configurationRolledBack', ...core.log.configuration })
}

const add = (core: Core, entries: readonly Entry[]): void => {
  core.log.append(entries)
  for (const entry of entries)
    if (entry.type === 'configuration')
      core.fact({ type: 'configurationChanged', index: entry.index, configuration: entry.configuration })
}
