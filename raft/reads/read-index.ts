// Linearizable reads by ReadIndex (thesis §6.4): record the commit index, confirm leadership with a quorum, wait until
// the index is applied.
import type { Core } from '../core.ts'
import type { Read } from '../input.ts'
import { quorumIndex } from '../quorum.ts'
import type { ReadResult } from '../ready.ts'
import type { NodeId } from '../saved.ts'
import { countReads, type ReadOrigin, type StartedRead } from './reads.ts'

type RefusalReason = Extract<ReadResult, { type: 'refused' }>['reason']

/** Starts a read that was requested on this node. */
export const startRead = (core: Core, { key }: Read): void => {
  if (isFull(core)) return refuse(core, key, 'busy')
  if (core.role === 'leader') {
    core.reads.waiting.push({ origin: { type: 'local', key }, ticks: 0 })
    return
  }
  if (core.leader === null) return refuse(core, key, 'noLeader')
  const id = core.reads.nextId
  core.reads.nextId += 1
  core.reads.forwarded.set(id, { key, ticks: 0 })
  core.send(core.leader, { type: 'readIndex', term: core.term, id })
}

/** Handles a read that a follower has forwarded. */
export const onReadIndex = (core: Core, from: NodeId, id: number): void => {
  if (core.role !== 'leader' || isFull(core))
    return core.send(from, { type: 'readIndexResult', term: core.term, id, index: null })
  core.reads.waiting.push({ origin: { type: 'remote', from, id }, ticks: 0 })
}

/** Handles the leader's response to a forwarded read. */
export const onReadIndexResult = (core: Core, id: number, index: number | null): void => {
  const read = core.reads.forwarded.get(id)
  if (!read) return
  core.reads.forwarded.delete(id)
  if (index === null) return refuse(core, read.key, 'leaderChanged')
  core.reads.confirmed.push({ key: read.key, index })
  grantApplied(core)
}

/**
 * On the leader: starts a heartbeat round for the waiting reads, unless one is in progress. A periodic heartbeat
 * (`isDue`) always starts one, because messages of the previous round may be lost. Reads that arrive during a round
 * join the next. Their read index is the current commit index, which is valid only after a commit in the leader's own
 * term. Returns whether heartbeats must be sent.
 */
export const startRound = (core: Core, isDue: boolean): boolean => {
  const { reads } = core
  if (reads.waiting.length === 0 || !core.hasCommittedInTerm) return false
  if (reads.started.length > 0 && !isDue) return false
  reads.round += 1
  for (const { origin, ticks } of reads.waiting)
    reads.started.push({ origin, ticks, index: core.commitIndex, round: reads.round })
  reads.waiting = []
  return true
}

/**
 * On the leader: confirms all reads whose round a quorum has acknowledged. A voter that forwards a read counts as
 * having acknowledged that read's round: it was in this term when the read began, so it had elected no other leader.
 * This saves a round trip to a distant voter.
 */
export const confirmReads = (core: Core): void => {
  const { reads } = core
  if (reads.started.length === 0) return
  const roundOf = (voter: NodeId): number =>
    voter === core.id ? reads.round : (core.peers.get(voter)?.roundAcked ?? 0)
  /** Caches the confirmed round by forwarding node. The key is null for local reads. */
  const rounds = new Map<NodeId | null, number>()
  const isConfirmed = ({ origin, round }: StartedRead): boolean => {
    const sender = origin.type === 'remote' ? origin.from : null
    const confirmedRound =
      rounds.get(sender) ??
      quorumIndex(core.configuration, voter => (voter === sender ? reads.round : roundOf(voter)))
    rounds.set(sender, confirmedRound)
    return round <= confirmedRound
  }
  const { confirmed = [], waiting = [] } = Object.groupBy(reads.started, read =>
    isConfirmed(read) ? 'confirmed' : 'waiting',
  )
  reads.started = waiting
  for (const { origin, index } of confirmed) {
    if (origin.type === 'local') reads.confirmed.push({ key: origin.key, index })
    else core.send(origin.from, { type: 'readIndexResult', term: core.term, id: origin.id, index })
  }
  grantApplied(core)
}

/** Grants the confirmed reads whose index is applied. */
export const grantApplied = (core: Core): void => {
  const { confirmed } = core.reads
  if (confirmed.length === 0) return
  core.reads.confirmed = confirmed.filter(read => read.index > core.appliedIndex)
  for (const { key, index } of confirmed)
    if (index <= core.appliedIndex) core.outbox.reads.push({ type: 'granted', key, index })
}

/** Rejects all unconfirmed reads after a leader change, because the old leader will not confirm them. */
export const abandonReads = (core: Core, reason: RefusalReason): void => {
  const { waiting, started, forwarded } = core.reads
  core.reads.waiting = []
  core.reads.started = []
  core.reads.forwarded = new Map()
  for (const { origin } of [...started, ...waiting]) abandon(core, origin, reason)
  for (const { key } of forwarded.values()) refuse(core, key, reason)
}

/** Refuses reads that have waited for an election timeout. */
export const tickReads = (core: Core): void => {
  const { reads } = core
  const isOverdue = (read: { ticks: number }) => read.ticks >= core.options.electionTicksMax
  for (const [id, read] of reads.forwarded) {
    read.ticks += 1
    if (!isOverdue(read)) continue
    reads.forwarded.delete(id)
    refuse(core, read.key, 'timedOut')
  }
  const onLeader = [...reads.started, ...reads.waiting]
  for (const read of onLeader) read.ticks += 1
  if (!onLeader.some(isOverdue)) return
  reads.started = reads.started.filter(read => !isOverdue(read))
  reads.waiting = reads.waiting.filter(read => !isOverdue(read))
  for (const read of onLeader) if (isOverdue(read)) abandon(core, read.origin, 'timedOut')
}

const isFull = (core: Core): boolean => countReads(core.reads) >= core.options.readsPendingMax

const abandon = (core: Core, origin: ReadOrigin, reason: RefusalReason): void => {
  if (origin.type === 'local') return refuse(core, origin.key, reason)
  core.send(origin.from, { type: 'readIndexResult', term: core.term, id: origin.id, index: null })
}

const refuse = (core: Core, key: string, reason: RefusalReason): void => {
  core.outbox.reads.push({ type: 'refused', key, reason })
}
