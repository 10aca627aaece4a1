/**
 * The interface to the replicated cluster state.
 *
 * Every node holds a replica of the state. `submit` forwards a command to the Raft leader, and every node applies the
 * committed commands in log order. Reads use the local replica, and `barrier` makes them linearizable. The algorithm is
 * the pure state machine in raft/. This folder connects it to the disk, the network and the clock (raft.actor.ts), and
 * retries requests across leader changes (submit.actor.ts).
 */
import type { Epoch } from '../../raft/index.ts'
import type { Author, ChangeLog, Command, Outcome, State } from '../../scheduler/index.ts'

export type PeerId = string

export type SubmitOptions = {
  /** The idempotency key: retries of one write use the same id, so that it is applied once. Defaults to a random id. */
  readonly requestId?: string
  /** The caller, for the audit trail. Absent if this node itself issues the command. */
  readonly by?: Author
  readonly timeoutMs: number
}

export type StateUpdate = { readonly state: State }

/** The leader's view of one follower. */
export type Follower = {
  readonly id: PeerId
  readonly role: 'voter' | 'learner'
  readonly match: number
  readonly next: number
  /**
   * The replication state, as in etcd. `relay` means that the follower pulls the log from another node instead of the
   * leader.
   */
  readonly progress: 'probe' | 'replicate' | 'snapshot' | 'relay'
  /** Milliseconds since the follower's last message. Null if it never sent one. */
  readonly lastContactMs: number | null
  /** True if the follower should not lead, because it is drained, or its disk or process stalled recently. */
  readonly isReluctant: boolean
  /**
   * The expected interval between responses of a healthy follower. It is long for one that pulls the log from a relay.
   */
  readonly contactEveryMs: number
}

/**
 * Disk write latency. `usualMs` is the median of recent writes, `worstMs` the maximum of the last 30 s. Both include
 * the write in progress.
 */
export type WriteTimes = { readonly lastMs: number; readonly usualMs: number; readonly worstMs: number }

/**
 * Why a node should not lead. `disk` means that a write took too long, `loop` that the event loop stalled. Both persist
 * for a cool-down period.
 */
export type Unfit = 'drained' | 'disk' | 'loop'

export type ConsensusStatus = {
  readonly id: PeerId
  readonly role: 'leader' | 'follower' | 'candidate' | 'learner' | 'none'
  readonly leader: PeerId | null
  readonly term: number
  /** The epoch of this node's log. Each recovery from a lost quorum starts a new epoch. */
  readonly epoch: Epoch
  readonly lastIndex: number
  readonly lastTerm: number
  readonly commitIndex: number
  readonly appliedIndex: number
  readonly snapshotIndex: number
  readonly voters: readonly PeerId[]
  readonly learners: readonly PeerId[]
  /** True during a membership change by joint consensus. */
  readonly isJoint: boolean
  /**
   * True if, within the last election timeout, a quorum responded (on the leader) or the leader was heard from (on
   * other nodes).
   */
  readonly hasQuorum: boolean
  /**
   * The staleness of the replica. 0 on a leader with a quorum. On other nodes, milliseconds since the last leader
   * message whose commit index is applied locally, or null if there was none. Network delay is not included.
   */
  readonly ageMs: number | null
  /** Empty except on the leader. Computed on first use, because there may be hundreds. */
  readonly followers: readonly Follower[]
  /** The latency of durable writes. Null before the first write. */
  readonly writes: WriteTimes | null
  /** Why this node should not lead. Null if it may lead. */
  readonly unfit: Unfit | null
  /**
   * How much stalls extend this node's election timeout: its own, or those of the last leader that it followed. On a new
   * leader, this is how much they may have delayed its election. 0 on healthy machines.
   */
  readonly electionDelayMs: number
  /** The error message after a disk failure has stopped Raft on this node. Otherwise null. */
  readonly fatal: string | null
}

export type Recovered = {
  /** The index and term of the last recovered entry. */
  readonly index: number
  readonly term: number
  /** The path of the backup of the old files. Null if there is no backup. */
  readonly keptIn: string | null
}

export type Consensus = {
  /**
   * Submits a command from any node: forwards it to the leader, and resolves when it is applied locally or rejected.
   * Throws a Failure: E_NO_LEADER (no leader before the deadline), E_NO_QUORUM or E_TIMEOUT (result unknown, retry with
   * the same requestId), E_BUSY.
   */
  submit(command: Command, options: SubmitOptions): Promise<Outcome>
  /**
   * Like `submit`, but succeeds even if this node's disk fails or is slow. Resolves when any node has applied or
   * rejected the command. Use it for status that the cluster must learn about this node.
   */
  announce(command: Command, options: { readonly timeoutMs: number }): Promise<void>
  /**
   * A linearizable read barrier. Resolves with an index that covers all writes acknowledged before the call, once that
   * index is applied locally.
   */
  barrier(options: { readonly timeoutMs: number }): Promise<number>
  /** This node's replica. Rows are immutable, but the tables are updated in place. */
  state(): State
  /** Calls the listener after each batch of applied entries. The returned function unsubscribes. */
  subscribe(listener: (change: StateUpdate) => void): () => void
  /**
   * The recent row changes. Installing a snapshot replaces this object with a new change log that begins after the
   * snapshot.
   */
  changes(): ChangeLog
  status(): ConsensusStatus
  /** Makes the leader probe `peer` now, even if the peer normally reports only rarely. Does nothing on other nodes. */
  ask(peer: PeerId): void
  /**
   * Leader only: sets the voters and learners, by joint consensus if needed. Throws E_CONFLICT during another change,
   * and E_NO_LEADER on other nodes.
   */
  changeConfiguration(target: {
    readonly voters: readonly PeerId[]
    readonly learners: readonly PeerId[]
  }): Promise<void>
  /**
   * Recovers the cluster after a permanent loss of quorum: this node becomes the only voter of a new epoch. Other nodes
   * that come back discard their log and rejoin. Throws E_CONFLICT while this node knows a leader.
   */
  recover(): Promise<Recovered>
  /**
   * Transfers leadership to `to`, or to the most up-to-date voter. Resolves when this node no longer leads, rejects
   * with E_TIMEOUT otherwise.
   */
  transferLeadership(options: { readonly to?: PeerId; readonly timeoutMs: number }): Promise<void>
}
