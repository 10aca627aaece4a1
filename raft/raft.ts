// The Raft state machine of one node: each input produces one `Ready`.
import assert from 'node:assert'
import { Core } from './core.ts'
import { idleTicks } from './idle-ticks.ts'
import type { Compact, Input } from './input.ts'
import type { Options } from './options.ts'
import { propose, proposeConfiguration } from './proposals.ts'
import { graceTicks } from './quiesce.ts'
import { grantApplied, startRead, tickReads } from './reads/read-index.ts'
import type { Ready } from './ready.ts'
import { receive } from './receive.ts'
import { tickPulling, upstreamFailed } from './relay/pull.ts'
import { servePulls, tickDownstreams } from './relay/serve.ts'
import { suspectLoss } from './replication.ts'
import { countOwnVote, startPreVote, tickCandidate } from './roles/candidate.ts'
import { maybeCommit, pumpReads, tickLeader } from './roles/leader.ts'
import { becomeFollower } from './roles/roles.ts'
import type { NodeId, SavedState } from './saved.ts'
import { onSnapshotReceived, onSnapshotReceiveFailed } from './snapshots/receive.ts'
import { onSnapshotBytes, onSnapshotReadFailed, trailingForTransfers } from './snapshots/send.ts'
import { electionStallTicks, limitStall } from './stalls.ts'
import { Status } from './status.ts'
import { startTransferTo } from './transfer.ts'

/** One node of a cluster. `index.ts` lists the duties of the embedder, the code that drives this class. */
export class Raft {
  readonly id: NodeId
  private readonly core: Core

  /** `random` returns numbers in [0, 1), like `Math.random`. It randomizes the election timeouts. */
  constructor(id: NodeId, saved: SavedState, options: Options, random: () => number) {
    this.id = id
    this.core = new Core(id, saved, options, random)
  }

  /**
   * Synchronous and deterministic. Never throws because of a message. Asserts when the embedder neglects its duties.
   */
  step(input: Input): Ready {
    handleInput(this.core, input)
    servePulls(this.core)
    return this.core.takeReady()
  }

  /** The current status. Cheap, and available without a quorum. */
  status(): Status {
    return new Status(this.core)
  }

  /** How many of the next ticks may be skipped. See duty 8 in `index.ts`. */
  idleTicks(): number {
    return idleTicks(this.core)
  }
}

const handleInput = (core: Core, input: Input): void => {
  switch (input.type) {
    case 'tick':
      for (let held = input.held ?? 0; held > 0; held--) tick(core)
      return tick(core)
    case 'receive':
      return receive(core, input.envelope)
    case 'propose':
      return propose(core, input)
    case 'proposeConfiguration':
      return proposeConfiguration(core, input)
    case 'read':
      startRead(core, input)
      return pumpReads(core)
    case 'persisted':
      return persisted(core, input.sequence)
    case 'applied':
      core.applied(input.index)
      return grantApplied(core)
    case 'transferLeadership':
      return startTransferTo(core, input.to)
    case 'reluctance':
      return core.setReluctance(input.isReluctant)
    case 'stalls':
      core.stallTicks = limitStall(core, input.stallTicks)
      return
    case 'compact':
      return compact(core, input)
    case 'snapshotBytes':
      return onSnapshotBytes(core, input)
    case 'snapshotReadFailed':
      return onSnapshotReadFailed(core, input)
    case 'snapshotReceived':
      return onSnapshotReceived(core, input.index)
    case 'snapshotReceiveFailed':
      return onSnapshotReceiveFailed(core, input.index)
    case 'peerDisconnected':
      return peerDisconnected(core, input.peer)
    case 'unreachable':
      return suspectLoss(core, input.peer)
  }
}

const tick = (core: Core): void => {
  tickReads(core)
  tickDownstreams(core)
  core.ticksSinceCommitHeard += 1
  if (core.role === 'leader') return tickLeader(core)
  core.ticksSinceLeader += 1
  if (core.role !== 'follower') return tickCandidate(core)
  core.electionTicks += 1
  tickPulling(core)
  if (core.electionTicks >= core.electionTimeout + graceTicks(core) + electionStallTicks(core))
    leaderLost(core, 'timeout')
}

const persisted = (core: Core, sequence: number): void => {
  core.writes.acknowledge(sequence)
  countOwnVote(core, sequence)
  if (core.role === 'leader') maybeCommit(core)
}

/** The peer's process has ended, so there is no need to wait for a timeout. */
const peerDisconnected = (core: Core, peer: NodeId): void => {
  suspectLoss(core, peer)
  upstreamFailed(core, peer)
  if (core.role === 'follower' && core.leader === peer) leaderLost(core, 'leaderDisconnected')
}

const leaderLost = (core: Core, reason: 'timeout' | 'leaderDisconnected'): void => {
  const shouldDefer = core.isReluctant && reason === 'leaderDisconnected'
  if (core.mayCampaign && !shouldDefer) return startPreVote(core, reason)
  becomeFollower(core, core.term, null)
  if (shouldDefer) core.shortenElectionTimer()
}

const compact = (core: Core, { index, trailing }: Compact): void => {
  assert(index <= core.appliedIndex, 'a snapshot holds only applied entries')
  // A newer snapshot may have arrived from the leader meanwhile.
  if (index <= (core.log.snapshot?.index ?? 0)) return
  const retained = Math.max(trailing, trailingForTransfers(core, index))
  const snapshot = core.log.compact(index, retained)
  const { firstIndex } = core.log
  // The disk keeps one entry more than memory, because a restart needs its term.
  core.writes.compacted(snapshot, retained > 0 ? firstIndex - 1 : firstIndex)
  core.fact({ type: 'logCompacted', snapshotIndex: index, firstIndex })
}
