// The status of one node, available at any time and without a quorum.
import type { Core } from './core.ts'
import type { Role } from './facts.ts'
import type { Progress, ProgressState } from './progress.ts'
import { contactTicks, isRecentlyActive } from './quiesce.ts'
import { quorumIndex } from './quorum.ts'
import type { Configuration, NodeId, SnapshotMetadata } from './saved.ts'

/** The leader's view of one peer. `0 <= match < next`. Ages are in ticks. */
export type PeerStatus = {
  readonly id: NodeId
  readonly state: ProgressState
  /** The peer has persisted the log up to this index. */
  readonly match: number
  /** The next entry to send. */
  readonly next: number
  readonly isVoter: boolean
  /** True if the peer should not lead, because it is drained or slow. */
  readonly isReluctant: boolean
  /** How long the peer may stall. 0 unless it is overloaded. */
  readonly stallTicks: number
  /** Ticks since the peer's last message, or since this leader began to track the peer. */
  readonly ticksSinceHeard: number
  /** True if the peer has responded within the minimum election timeout, plus any idle delay. */
  readonly isRecentlyActive: boolean
  readonly wasHeard: boolean
  /**
   * The expected interval between responses of a healthy peer. It is long for a peer that pulls the log from a relay.
   */
  readonly contactTicks: number
  readonly inflightMessages: number
  /** Bytes of the snapshot that the peer has confirmed. Null if no snapshot is being sent to it. */
  readonly snapshotOffset: number | null
}

/**
 * This is a class because a node builds a status after each message, and object literals with getters are slow to
 * create.
 */
export class Status {
  readonly #core: Core
  #peers: readonly PeerStatus[] | null = null
  readonly id: NodeId
  readonly role: Role
  readonly term: number
  readonly vote: NodeId | null
  readonly leader: NodeId | null
  /** Ticks since the last message from the leader. 0 on the leader. */
  readonly ticksSinceLeader: number
  /** How many ticks the next heartbeat may be delayed because the leader is idle. */
  readonly quietTicks: number
  /** True if this node should not lead, because it is drained or slow. */
  readonly isReluctant: boolean
  /** How long this node may stall. 0 unless it is overloaded. */
  readonly stallTicks: number
  /** How long the leader may stall, according to its last heartbeat. 0 without a leader, and on the leader. */
  readonly leaderStallTicks: number
  readonly commitIndex: number
  /** The highest commit index seen in any message. It may be beyond the end of the log. */
  readonly commitHeard: number
  /**
   * Ticks since the leader reported a commit index that covers all committed entries. Infinite before the first report.
   */
  readonly ticksSinceCommitHeard: number
  /** The last index acknowledged by `applied`. */
  readonly appliedIndex: number
  /** This node has persisted the log up to this index. */
  readonly persistedIndex: number
  readonly firstIndex: number
  readonly lastIndex: number
  readonly lastTerm: number
  readonly snapshot: SnapshotMetadata | null
  /** The current configuration, committed or not, and its index. */
  readonly configuration: Configuration
  readonly configurationIndex: number
  readonly isConfigurationCommitted: boolean
  readonly uncommittedBytes: number
  readonly transferTarget: NodeId | null
  /** On the leader: the age of the last contact with a quorum. 0 on other nodes. */
  readonly ticksSinceQuorum: number

  constructor(core: Core) {
    const isLeader = core.role === 'leader'
    this.#core = core
    this.id = core.id
    this.role = core.role
    this.term = core.term
    this.vote = core.vote
    this.leader = core.leader
    this.ticksSinceLeader = isLeader ? 0 : core.ticksSinceLeader
    this.quietTicks = core.quietTicks
    this.isReluctant = core.isReluctant
    this.stallTicks = core.stallTicks
    this.leaderStallTicks = core.leaderStallTicks
    this.commitIndex = core.commitIndex
    this.commitHeard = Math.max(core.commitHeard, core.commitIndex)
    this.ticksSinceCommitHeard = core.ticksSinceCommitHeard
    this.appliedIndex = core.appliedIndex
    this.persistedIndex = core.writes.persistedIndex
    this.firstIndex = core.log.firstIndex
    this.lastIndex = core.log.lastIndex
    this.lastTerm = core.log.lastTerm
    this.snapshot = core.log.snapshot
    this.configuration = core.configuration
    this.configurationIndex = core.log.configuration.index
    this.isConfigurationCommitted = core.isConfigurationCommitted
    this.uncommittedBytes = isLeader ? core.uncommittedBytes : 0
    this.transferTarget = core.transferTarget
    this.ticksSinceQuorum = isLeader ? ticksSinceQuorum(core) : 0
  }

  /** On the leader: all members except itself. Computed on first use, because there may be hundreds. */
  get peers(): readonly PeerStatus[] {
    this.#peers ??= [...this.#core.peers].map(([id, progress]) => peerStatusOf(this.#core, id, progress))
    return this.#peers
  }
}

const peerStatusOf = (core: Core, id: NodeId, progress: Progress): PeerStatus => ({
  id,
  state: progress.state,
  match: progress.match,
  next: progress.next,
  isVoter: progress.isVoter,
  isReluctant: core.reluctantPeers.has(id),
  stallTicks: progress.stallTicks,
  ticksSinceHeard: progress.ticksSinceHeard,
  isRecentlyActive: isRecentlyActive(core, progress),
  wasHeard: progress.wasHeard,
  contactTicks: contactTicks(core, progress),
  inflightMessages: progress.inflightMessages,
  snapshotOffset: progress.transfer?.offset ?? null,
})

/**
 * Ticks within which a majority was heard from (both majorities during joint consensus). Ages are negated, so that
 * `quorumIndex` can rank them.
 */
const ticksSinceQuorum = ({ id, configuration, peers }: Core): number => {
  const negatedAge = quorumIndex(configuration, voter =>
    voter === id ? 0 : -(peers.get(voter)?.ticksSinceHeard ?? Number.POSITIVE_INFINITY),
  )
  return 0 - negatedAge
}
