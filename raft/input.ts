// The inputs of the Raft core: everything that can happen to a node. The embedder is the code that drives the core and
// does its IO.
import type { Envelope } from './message.ts'
import type { NodeId } from './saved.ts'

/**
 * One unit of time has passed. The embedder chooses the unit and derives the options from it (`defaultOptions`). After
 * a stall, send one tick plus those that were skipped on purpose (`Raft.idleTicks`), not one per elapsed unit, because
 * messages from the leader may still be queued.
 */
export type Tick = {
  readonly type: 'tick'
  /** How many ticks were skipped before this one. */
  readonly held?: number
}

/** A message arrived. It may be late, duplicated, out of order or malformed. */
export type Receive = { readonly type: 'receive'; readonly envelope: Envelope }

/**
 * A command to replicate. The embedder chooses `key` to match the result to the request. The key is not stored in the
 * log.
 */
export type Proposal = { readonly key: string; readonly data: Uint8Array }

/** Appends these commands in order. `Ready.proposals` of the same step has a result for each. */
export type Propose = { readonly type: 'propose'; readonly proposals: readonly Proposal[] }

/** The new role of `node`. A promoted learner becomes `voter`, a demoted voter `learner`. */
export type RoleChange = { readonly node: NodeId; readonly role: 'voter' | 'learner' | 'removed' }

/**
 * Changes the membership. A change of one voter takes one step, and a larger one uses joint consensus. With
 * `autoLeave`, the leader leaves the joint configuration automatically. Without it, an empty list of changes does so.
 * `Ready.proposals` of the same step has the result. The embedder decides which changes make sense. `status().peers`
 * shows how far a learner has caught up.
 */
export type ProposeConfiguration = {
  readonly type: 'proposeConfiguration'
  readonly key: string
  readonly changes: readonly RoleChange[]
  readonly autoLeave: boolean
}

/** Requests a linearizable read. Exactly one result appears in `Ready.reads`, in this step or a later one. */
export type Read = { readonly type: 'read'; readonly key: string }

/** Every `Ready.persist` up to and including this sequence number is durable. */
export type Persisted = { readonly type: 'persisted'; readonly sequence: number }

/** The state machine has applied every entry (or installed the snapshot) up to this index. */
export type Applied = { readonly type: 'applied'; readonly index: number }

/**
 * Transfers leadership to voter `to`, or to the most up-to-date willing voter if `to` is null. If this node is not the
 * leader, it only reports `transferAborted`.
 */
export type TransferLeadership = { readonly type: 'transferLeadership'; readonly to: NodeId | null }

/**
 * Sets whether this node should avoid leadership, because it is drained or slow. A reluctant node still votes and
 * accepts a transfer. It campaigns later than others, and automatic transfers avoid it.
 */
export type Reluctance = { readonly type: 'reluctance'; readonly isReluctant: boolean }

/**
 * Sets how long this node may stall, as the embedder estimates from recent stalls. 0 on a healthy machine. Election
 * timeouts and check-quorum grow by this time.
 */
export type Stalls = { readonly type: 'stalls'; readonly stallTicks: number }

/**
 * The embedder has a durable snapshot as of `index`, which is applied and newer than the previous snapshot. The core
 * responds with `Ready.persist.compact`, and retains `trailing` entries before `index` for slow peers.
 */
export type Compact = { readonly type: 'compact'; readonly index: number; readonly trailing: number }

/** The response to a `SnapshotRead`: at most `bytesMax` bytes from `offset`. */
export type SnapshotBytes = {
  readonly type: 'snapshotBytes'
  readonly to: NodeId
  readonly index: number
  readonly offset: number
  readonly data: Uint8Array
  readonly isLast: boolean
}

/**
 * A `SnapshotRead` failed, because the file is gone or the disk failed. The core tries again later with its newest
 * snapshot.
 */
export type SnapshotReadFailed = {
  readonly type: 'snapshotReadFailed'
  readonly to: NodeId
  readonly index: number
}

/** The last chunk has arrived and the snapshot is intact. It may replace the state. */
export type SnapshotReceived = { readonly type: 'snapshotReceived'; readonly index: number }

/** The received snapshot is damaged or could not be saved. The leader will send it again. */
export type SnapshotReceiveFailed = { readonly type: 'snapshotReceiveFailed'; readonly index: number }

/**
 * The connection to `peer` was reset or refused, so its process has ended. If it was the leader, a pre-vote starts at
 * once. Do not report a mere timeout here.
 */
export type PeerDisconnected = { readonly type: 'peerDisconnected'; readonly peer: NodeId }

/** A message to `peer` was dropped before it was sent. The leader stops pipelining to the peer until it responds. */
export type Unreachable = { readonly type: 'unreachable'; readonly peer: NodeId }

export type Input =
  | Tick
  | Receive
  | Propose
  | ProposeConfiguration
  | Read
  | Persisted
  | Applied
  | TransferLeadership
  | Reluctance
  | Stalls
  | Compact
  | SnapshotBytes
  | SnapshotReadFailed
  | SnapshotReceived
  | SnapshotReceiveFailed
  | PeerDisconnected
  | Unreachable
