/** The messages, replies, settings and dependencies of the raft actor. */
import type { Options } from '../../raft/index.ts'
import type { Failure } from '../diagnostics/errors.ts'
import type { SnapshotPolicy } from './applier.ts'
import type { ConsensusStatus, PeerId } from './consensus.ts'
import type { SnapshotMessage } from './snapshot-traffic.ts'
import type { Startup } from './startup.ts'
import type { LogStore, SnapshotStore } from './storage.ts'
import type { RequestResult, WritableStore } from './store.ts'

/** `accepted` means appended on the leader, not committed. */
export type ProposeReply =
  | { readonly type: 'accepted'; readonly index: number; readonly term: number }
  | { readonly type: 'refused'; readonly reason: ProposeRefusalReason; readonly detail: string }

export type ProposeRefusalReason =
  | 'notLeader'
  | 'busy'
  | 'transferring'
  | 'tooLarge'
  | 'notReady'
  | 'changeInFlight'
  | 'invalid'
  /** The sender may not propose this command. Occurs only for requests forwarded by other nodes. */
  | 'forbidden'

export type ReadReply =
  | { readonly type: 'granted'; readonly index: number }
  | { readonly type: 'refused'; readonly reason: 'noLeader' | 'leaderChanged' | 'timedOut' | 'busy' }

export type ConfigureReply =
  | { readonly type: 'done' }
  | { readonly type: 'refused'; readonly reason: ProposeRefusalReason; readonly detail: string }

/** `done` means that this node is not, or is no longer, the leader. */
export type TransferReply = { readonly type: 'done' } | { readonly type: 'aborted'; readonly reason: string }

/** `keptIn` is the path of the backup of the old files, or null if there is none. */
export type RecoverReply =
  | { readonly type: 'done'; readonly keptIn: string | null; readonly index: number; readonly term: number }
  | { readonly type: 'failed'; readonly thrown: unknown }
  /** A leader is known, or this node has no log to recover from. */
  | { readonly type: 'refused'; readonly leader: PeerId | null }

export type ReplyTo<Reply> = (reply: Reply) => void

export type RaftRequest =
  | { readonly type: 'raft/Propose'; readonly data: Uint8Array; readonly replyTo: ReplyTo<ProposeReply> }
  | { readonly type: 'raft/Read'; readonly replyTo: ReplyTo<ReadReply> }
  | {
      readonly type: 'raft/Configure'
      readonly voters: readonly PeerId[]
      readonly learners: readonly PeerId[]
      readonly replyTo: ReplyTo<ConfigureReply>
    }
  | {
      readonly type: 'raft/Transfer'
      readonly to: PeerId | null
      readonly replyTo: ReplyTo<TransferReply>
    }
  /**
   * Recovers the cluster from this node's log, with this node as the only voter. `mark` is a random id for this
   * recovery.
   */
  | { readonly type: 'raft/Recover'; readonly mark: string; readonly replyTo: ReplyTo<RecoverReply> }
  /** A Raft message from the transport. The sender is authenticated, but the message is not validated yet. */
  | { readonly type: 'raft/Received'; readonly from: PeerId; readonly message: unknown }
  /** The connection was reset or refused. Not sent for a mere timeout. */
  | { readonly type: 'raft/PeerGone'; readonly peer: PeerId }
  /** Gossip suspects the peer, so the leader should probe it now. */
  | { readonly type: 'raft/Ask'; readonly peer: PeerId }

export type RaftSettings = SnapshotPolicy & {
  readonly tickMs: number
  readonly core: Options
  /** How long a node avoids leadership after a stall. */
  readonly reluctantMs: number
  /** The startup grace period, in which an event loop stall does not make a follower avoid leadership. */
  readonly startingMs: number
  /** The delay before Raft restarts after the disk was full. */
  readonly diskRetryMs: number
}

/** Callbacks of the raft actor. They are synchronous and must not throw. */
export type RaftListener = {
  started(): void
  /** The disk failed. `started` is called again if it recovers. */
  failed(failure: Failure): void
  settled(settled: readonly RequestResult[]): void
  /** The known leader or the term changed. */
  leaderChanged(leader: PeerId | null, term: number): void
  /** True once this node leads and has applied an entry of its own term. False when it no longer leads. */
  leading(isLeading: boolean): void
}

export type RaftDeps = {
  readonly id: PeerId
  readonly bootstrap: boolean
  readonly settings: RaftSettings
  readonly logStore: LogStore
  readonly snapshotStore: SnapshotStore
  readonly store: WritableStore
  readonly listener: RaftListener
  /**
   * Backs up the log and the snapshots, and returns the path of the backup. Returns null in simulation, which makes
   * none.
   */
  keepCopy(name: string): Promise<string | null>
  /** Returns false if the message was dropped. */
  send(to: PeerId, message: unknown): boolean
  /** The actor stores a function here that returns its status. Other code calls it between the actor's messages. */
  readonly view: { current: () => ConsensusStatus }
}

/** Internal messages carry the `coreId` of the core that caused them. Messages of a stopped core are ignored. */
export type RaftMessage =
  | RaftRequest
  | SnapshotMessage
  | { readonly type: 'raft/Load' }
  | { readonly type: 'raft/Loaded'; readonly startup: Startup }
  | { readonly type: 'raft/NotLoaded'; readonly thrown: unknown }
  | { readonly type: 'raft/Tick' }
  | { readonly type: 'raft/Flush' }
  | { readonly type: 'raft/Gathered' }
  | { readonly type: 'raft/Apply'; readonly coreId: symbol }
  | { readonly type: 'raft/Unreachable'; readonly coreId: symbol; readonly peer: PeerId }
  | {
      readonly type: 'raft/Persisted'
      readonly coreId: symbol
      readonly sequence: number
      readonly sinceMs: number
    }
  | { readonly type: 'raft/DiskFailed'; readonly coreId: symbol; readonly thrown: unknown }
