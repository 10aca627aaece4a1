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
  /** The sender may not propose this command. Only for requests of other nodes. */
  | 'forbidden'

export type ReadReply =
  | { readonly type: 'granted'; readonly index: number }
  | { readonly type: 'refused'; readonly reason: 'noLeader' | 'leaderChanged' | 'timedOut' | 'busy' }

export type ConfigureReply =
  | { readonly type: 'done' }
  | { readonly type: 'refused'; readonly reason: ProposeRefusalReason; readonly detail: string }

/** `done`: this node does not lead, or no longer. */
export type TransferReply = { readonly type: 'done' } | { readonly type: 'aborted'; readonly reason: string }

/** `keptIn`: the copy of the old files. Null: there is none. */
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
   * Recovers the cluster from this node's log, with this node as the only voter. `mark`: random, identifies this
   * recovery.
   */
  | { readonly type: 'raft/Recover'; readonly mark: string; readonly replyTo: ReplyTo<RecoverReply> }
  /** From the transport. The sender is authenticated, the message is not checked yet. */
  | { readonly type: 'raft/Received'; readonly from: PeerId; readonly message: unknown }
  /** The connection was reset or refused. Not sent for a mere timeout. */
  | { readonly type: 'raft/PeerGone'; readonly peer: PeerId }
  /** Gossip suspects the node. */
  | { readonly type: 'raft/Ask'; readonly peer: PeerId }

export type RaftSettings = SnapshotPolicy & {
  readonly tickMs: number
  readonly core: Options
  /** How long a node should not lead after a stall. */
  readonly reluctantMs: number
  /** How long after its start a node may be silent without being reluctant. */
  readonly startingMs: number
  /** The pause before a node tries again after its disk was full. */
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
  /** Copies the log and the snapshots on disk and returns the path. Null: there is no copy (simulation). */
  keepCopy(name: string): Promise<string | null>
  /** Returns false if the message was dropped. */
  send(to: PeerId, message: unknown): boolean
  /** The actor stores a function here that returns its status. Called between messages. */
  readonly view: { current: () => ConsensusStatus }
}

/** Private messages carry the coreId of their core. Those of a stopped core are ignored. */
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
