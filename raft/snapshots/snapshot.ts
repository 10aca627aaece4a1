// The state of a snapshot transfer, for its sender and its receiver.
import type { SnapshotMetadata } from '../saved.ts'

/** The leader's view of a snapshot that it sends to one peer. */
export type SnapshotTransfer = {
  readonly snapshot: SnapshotMetadata
  /** Bytes that the peer has confirmed. */
  offset: number
  /** The size of the snapshot. Null until the last chunk was sent. */
  bytesTotal: number | null
  /**
   * `bytes`: a chunk is being read from disk. `peer`: the peer is receiving or installing. `retry`: a read failed, and
   * the next attempt is delayed.
   */
  waitingFor: 'bytes' | 'peer' | 'retry'
  ticksWaiting: number
}

/** The follower's view of a snapshot transfer. It restarts when the leader's term or the snapshot changes. */
export type SnapshotReceiver = {
  readonly term: number
  readonly snapshot: SnapshotMetadata
  /** The number of bytes passed on in `Ready.snapshotWrites`. */
  offset: number
  isComplete: boolean
}

export const startTransfer = (snapshot: SnapshotMetadata): SnapshotTransfer => ({
  snapshot,
  offset: 0,
  bytesTotal: null,
  waitingFor: 'bytes',
  ticksWaiting: 0,
})

export const startReceiver = (term: number, snapshot: SnapshotMetadata): SnapshotReceiver => ({
  term,
  snapshot,
  offset: 0,
  isComplete: false,
})
