// The Raft messages between nodes, as plain data. The embedder (the code that drives the core) encodes them.
import type { Entry, NodeId, SnapshotMetadata } from './saved.ts'

/**
 * Asks whether the receiver would vote for the sender in `term`, the sender's term plus one. Creates no obligation
 * (thesis §9.6).
 */
export type PreVote = {
  readonly type: 'preVote'
  readonly term: number
  readonly lastIndex: number
  readonly lastTerm: number
}

/** `term` is the requested term if the pre-vote is granted, and otherwise the responder's own term. */
export type PreVoteResult = {
  readonly type: 'preVoteResult'
  readonly term: number
  readonly granted: boolean
}

/**
 * RequestVote for `term`. `isTransfer` is true if the leader initiated this election, so voters grant it even though
 * the leader is alive.
 */
export type Vote = {
  readonly type: 'vote'
  readonly term: number
  readonly lastIndex: number
  readonly lastTerm: number
  readonly isTransfer: boolean
}

export type VoteResult = { readonly type: 'voteResult'; readonly term: number; readonly granted: boolean }

/**
 * AppendEntries: the entries that follow (`prevIndex`, `prevTerm`), and the leader's commit index. `isNews` marks a
 * message that only announces the commit index, and needs a response only if the logs differ. Older versions may omit
 * it.
 */
export type Append = {
  readonly type: 'append'
  readonly term: number
  readonly prevIndex: number
  readonly prevTerm: number
  readonly entries: readonly Entry[]
  readonly commit: number
  readonly isNews?: true
}

/** The sender's disk holds the leader's log up to `match`. */
export type Appended = { readonly type: 'appended'; readonly term: number; readonly match: number }

/**
 * The sender's log has no entry (`prevIndex`, prevTerm). The logs can match up to `hintIndex` at most, where the
 * sender's entry has `hintTerm`.
 */
export type AppendRejected = {
  readonly type: 'appendRejected'
  readonly term: number
  readonly prevIndex: number
  readonly hintIndex: number
  readonly hintTerm: number
}

/**
 * The leader is alive. `round` numbers the heartbeats. Linearizable reads wait for a quorum to acknowledge a round, and
 * relays use it to recognise new heartbeats.
 */
export type Heartbeat = {
  readonly type: 'heartbeat'
  readonly term: number
  /** The commit index, limited to what the receiver is known to have. */
  readonly commit: number
  /** The leader's actual commit index. Present only if it is higher than `commit`. */
  readonly commitBeyond?: number
  readonly round: number
  /** How many ticks the next heartbeat may be delayed because the leader is idle. */
  readonly quietTicks?: number
  /** How long the leader may stall, because its machine is overloaded. */
  readonly stallTicks?: number
}

/**
 * Older versions may add `keepsLease: true`, a promise not to vote for another node for a while. Their leaders serve
 * lease-based reads only while a quorum makes that promise. This version never sends the field, and ignores it.
 */
export type HeartbeatResult = {
  readonly type: 'heartbeatResult'
  readonly term: number
  readonly round: number
  /** Set if the sender should not become leader, because it is drained or slow. */
  readonly isReluctant?: true
  /** How long the sender may stall, because its machine is overloaded. */
  readonly stallTicks?: number
}

/** A chunk of a snapshot, from `offset`. Each peer receives one chunk at a time. */
export type InstallSnapshot = {
  readonly type: 'installSnapshot'
  readonly term: number
  readonly snapshot: SnapshotMetadata
  readonly offset: number
  readonly data: Uint8Array
  readonly isLast: boolean
}

/** The sender holds the first `nextOffset` bytes of the snapshot at `index`. The leader continues there. */
export type SnapshotProgress = {
  readonly type: 'snapshotProgress'
  readonly term: number
  readonly index: number
  readonly nextOffset: number
}

/** The leader transfers leadership to the receiver, which campaigns at once (thesis §3.10). */
export type TimeoutNow = { readonly type: 'timeoutNow'; readonly term: number }

/** A follower requests the read index for a linearizable read from the leader. The follower chooses `id`. */
export type ReadIndex = { readonly type: 'readIndex'; readonly term: number; readonly id: number }

/** `index` is null if the leader refused the read. */
export type ReadIndexResult = {
  readonly type: 'readIndexResult'
  readonly term: number
  readonly id: number
  readonly index: number | null
}

/**
 * Instructs a learner to pull the log from the first of `upstreams` (relay nodes), and to report to the leader every
 * `reportTicks`. The learner fails over to the next upstream if no heartbeat arrives for `patienceTicks`. An empty list
 * means that the leader replicates directly again.
 */
export type AssignUpstreams = {
  readonly type: 'assignUpstreams'
  readonly term: number
  readonly upstreams: readonly NodeId[]
  readonly reportTicks: number
  readonly patienceTicks: number
}

/** A learner's long poll to its relay for entries committed after `commit` and heartbeats after `round`. */
export type Pull = {
  readonly type: 'pull'
  readonly term: number
  readonly commit: number
  readonly round: number
}

/**
 * The response to a pull: committed entries that follow (`prevIndex`, `prevTerm`). `leader` is the leader of `term`, or
 * null if unknown. Its newest heartbeat was `round`, received `age` ticks ago. `commit` was the commit index
 * `commitAge` ticks ago (null if unknown), and may be beyond these entries.
 */
export type Pulled = {
  readonly type: 'pulled'
  readonly term: number
  readonly leader: NodeId | null
  readonly round: number
  readonly age: number
  readonly commit: number
  readonly commitAge: number | null
  readonly prevIndex: number
  readonly prevTerm: number
  readonly entries: readonly Entry[]
  /** Forwarded from the leader's heartbeat: how many ticks the next heartbeat may be delayed. */
  readonly quietTicks?: number
}

/** The receiver must pull from another upstream. */
export type PullRefused = { readonly type: 'pullRefused'; readonly term: number }

/**
 * A learner reports to the leader that it has persisted the committed log up to `match`, and pulls from `upstream`.
 * `upstream` is null if no upstream works, so that the leader must replicate directly. Reports never advance the commit
 * index.
 */
export type Report = {
  readonly type: 'report'
  readonly term: number
  readonly match: number
  readonly upstream: NodeId | null
}

/** Notifies a stale leader or candidate of a newer term, so that it steps down. */
export type NewerTerm = { readonly type: 'newerTerm'; readonly term: number }

export type Message =
  | PreVote
  | PreVoteResult
  | Vote
  | VoteResult
  | Append
  | Appended
  | AppendRejected
  | Heartbeat
  | HeartbeatResult
  | InstallSnapshot
  | SnapshotProgress
  | TimeoutNow
  | ReadIndex
  | ReadIndexResult
  | AssignUpstreams
  | Pull
  | Pulled
  | PullRefused
  | Report
  | NewerTerm

/** A message with its addresses. The transport must have authenticated `from`. */
export type Envelope = { readonly from: NodeId; readonly to: NodeId; readonly message: Message }
