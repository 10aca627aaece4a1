// The output of a Raft step, like etcd's Ready. It separates messages that may be sent at once from those that must
// wait for the disk.
import type { Fact } from './facts.ts'
import type { Envelope } from './message.ts'
import type { Entry, HardState, NodeId, SnapshotMetadata } from './saved.ts'

/**
 * One atomic write. Carry out the fields in their order, in one transaction. Several writes may share a transaction and
 * an fsync (group commit) if their order is kept.
 */
export type Persist = {
  /** Counts the writes since the start, from 1 without gaps. Return it in `persisted`. */
  readonly sequence: number
  /** Replaces the stored term, vote and commit index. */
  readonly hardState: HardState | null
  /**
   * A snapshot received from the leader replaces everything. Delete all stored entries and the old snapshot. Keep this
   * one, with the bytes collected from `snapshotWrites`.
   */
  readonly snapshot: SnapshotMetadata | null
  /** Delete all stored entries from this index on. */
  readonly truncateFrom: number | null
  /** Append these entries. The first one follows the last stored one. */
  readonly entries: readonly Entry[]
  /** Record this snapshot, whose bytes are already durable. Delete stored entries before `firstIndex`. */
  readonly compact: { readonly snapshot: SnapshotMetadata; readonly firstIndex: number } | null
}

/**
 * `granted`: the state machine has every write that was acknowledged before the read began. The read had to wait for
 * `index`. `refused`: the read may be repeated.
 */
export type ReadResult =
  | { readonly type: 'granted'; readonly key: string; readonly index: number }
  | {
      readonly type: 'refused'
      readonly key: string
      readonly reason: 'noLeader' | 'leaderChanged' | 'timedOut' | 'busy'
    }

/**
 * Why a proposal was refused. Nothing was appended, so it may be repeated.
 *
 * - `notLeader`: propose to `leader`, if it is known.
 * - `busy`: too many bytes are uncommitted. Back off.
 * - `transferring`: leadership is being transferred. Retry soon.
 * - `tooLarge`: it exceeds `entryBytesMax` and will never be accepted.
 * - `notReady` (configuration): the leader has not yet committed an entry of its own term (raft-dev 2015).
 * - `changeInFlight` (configuration): the previous change is not finished.
 * - `invalid` (configuration): the change names a node twice, leaves no voter, or has no effect. `detail` says which.
 */
export type ProposalRefusal =
  | { readonly reason: 'notLeader'; readonly leader: NodeId | null }
  | { readonly reason: 'busy' | 'transferring' | 'tooLarge' | 'notReady' | 'changeInFlight' }
  | { readonly reason: 'invalid'; readonly detail: string }

/**
 * `accepted` means appended, not committed. The proposal succeeded if the entry applied at `index` has this `term`, and
 * is lost if it has another. If a snapshot skips `index`, the result is unknown.
 */
export type ProposalResult =
  | { readonly type: 'accepted'; readonly key: string; readonly index: number; readonly term: number }
  | { readonly type: 'refused'; readonly key: string; readonly refusal: ProposalRefusal }

/**
 * The leader needs a chunk of a snapshot for peer `to`. Respond with the input `snapshotBytes` or `snapshotReadFailed`.
 */
export type SnapshotRead = {
  readonly to: NodeId
  readonly snapshot: SnapshotMetadata
  readonly offset: number
  readonly bytesMax: number
}

/**
 * A chunk of a snapshot from the leader. Offset 0 discards all earlier chunks. After the chunk with `isLast`, validate
 * the snapshot and respond with the input `snapshotReceived` or `snapshotReceiveFailed`.
 */
export type SnapshotWrite = {
  readonly snapshot: SnapshotMetadata
  readonly offset: number
  readonly data: Uint8Array
  readonly isLast: boolean
}

/**
 * `index.ts` lists the duties that belong to each field. Entries and bytes are shared with the core and must not be
 * changed.
 */
export type Ready = {
  readonly persist: Persist | null
  /** These messages may be sent before the write is durable. */
  readonly sendNow: readonly Envelope[]
  /** These messages may be sent only when this write and all earlier ones are durable. */
  readonly sendAfterPersist: readonly Envelope[]
  /** Replace the state machine by this received snapshot before applying `apply`. */
  readonly install: SnapshotMetadata | null
  /** Committed entries that are durable on this node. Apply them in order. */
  readonly apply: readonly Entry[]
  readonly reads: readonly ReadResult[]
  readonly proposals: readonly ProposalResult[]
  readonly snapshotReads: readonly SnapshotRead[]
  readonly snapshotWrites: readonly SnapshotWrite[]
  /** What happened, for logs, metrics and transcripts. The core does not log. */
  readonly facts: readonly Fact[]
}
