// Facts are the events of a Raft step, for logs, metrics and test transcripts. The embedder (the code that drives the
// core) may ignore them.
import type { Message } from './message.ts'
import type { ProgressState } from './progress.ts'
import type { Configuration, NodeId } from './saved.ts'

export type Role = 'follower' | 'preCandidate' | 'candidate' | 'leader'

export type Fact =
  /** `leader` is null while none is known. */
  | { readonly type: 'becameFollower'; readonly term: number; readonly leader: NodeId | null }
  | { readonly type: 'becamePreCandidate'; readonly term: number; readonly reason: CampaignReason }
  | { readonly type: 'becameCandidate'; readonly term: number; readonly isTransfer: boolean }
  | { readonly type: 'becameLeader'; readonly term: number }
  /** The known leader changed, perhaps to none. */
  | { readonly type: 'leaderChanged'; readonly term: number; readonly leader: NodeId | null }
  | { readonly type: 'steppedDown'; readonly term: number; readonly reason: StepDownReason }
  | { readonly type: 'voteGranted'; readonly term: number; readonly to: NodeId }
  | {
      readonly type: 'voteRefused'
      readonly term: number
      readonly to: NodeId
      readonly reason: VoteRefusalReason
    }
  | { readonly type: 'preVoteGranted'; readonly term: number; readonly to: NodeId }
  | {
      readonly type: 'preVoteRefused'
      readonly term: number
      readonly to: NodeId
      readonly reason: VoteRefusalReason
    }
  /** A new configuration has taken effect. It may not be committed yet. */
  | {
      readonly type: 'configurationChanged'
      readonly index: number
      readonly configuration: Configuration
    }
  /** An uncommitted configuration was truncated, so this older one is in effect again. */
  | {
      readonly type: 'configurationRolledBack'
      readonly index: number
      readonly configuration: Configuration
    }
  | {
      readonly type: 'configurationCommitted'
      readonly index: number
      readonly configuration: Configuration
    }
  /** Uncommitted entries from index `from` on were truncated, because they conflict with the leader's log. */
  | { readonly type: 'logTruncated'; readonly from: number }
  | { readonly type: 'logCompacted'; readonly snapshotIndex: number; readonly firstIndex: number }
  | { readonly type: 'snapshotStarted'; readonly to: NodeId; readonly index: number }
  | { readonly type: 'snapshotDelivered'; readonly to: NodeId; readonly index: number }
  | { readonly type: 'snapshotAborted'; readonly to: NodeId; readonly index: number }
  | { readonly type: 'snapshotInstalled'; readonly index: number; readonly term: number }
  | {
      readonly type: 'peerStateChanged'
      readonly peer: NodeId
      readonly state: ProgressState
    }
  /** This learner now pulls the log from `upstream`, or gets it directly from the leader if `upstream` is null. */
  | { readonly type: 'upstreamChanged'; readonly upstream: NodeId | null }
  | { readonly type: 'pullRefused'; readonly to: NodeId; readonly reason: PullRefusalReason }
  /**
   * This node acknowledged entries up to `acked`, but its log ends at `lastIndex`: its disk has lost data. See duty 1
   * in index.ts.
   */
  | { readonly type: 'ackedEntriesLost'; readonly acked: number; readonly lastIndex: number }
  | { readonly type: 'transferStarted'; readonly to: NodeId }
  /** This node no longer leads. A later `leaderChanged` names the new leader. */
  | { readonly type: 'transferEnded'; readonly to: NodeId }
  | { readonly type: 'transferAborted'; readonly to: NodeId | null; readonly reason: TransferAbortReason }
  /** A malformed, misaddressed or impossible message was ignored. */
  | {
      readonly type: 'messageDropped'
      readonly from: NodeId
      readonly message: Message['type'] | 'malformed'
      readonly reason: DropReason
    }

export type DropReason =
  /**
   * A correct member never causes the first three reasons: a malformed message, or a leader's message from a non-voter
   * or a non-leader.
   */
  | 'malformed'
  | 'notVoter'
  | 'notLeader'
  | 'misaddressed'
  | 'notMember'
  | 'newerTermOfNonMember'
  /**
   * `otherLeader`: a node other than the sender leads this term. `leading`: this node is the leader, and does not
   * handle the message.
   */
  | 'otherLeader'
  | 'leading'
  | 'neverSent'
  | 'unasked'
  | 'pullsFromItself'
  /** The entries leave a gap in this node's log, or conflict with committed entries. */
  | 'gap'
  | 'contradictsCommitted'
  /** The leader tried to transfer leadership to this node, which is not a voter. */
  | 'noVoteHere'

export type CampaignReason = 'timeout' | 'leaderDisconnected'

export type StepDownReason = 'noQuorum' | 'removed' | 'newerTerm'

export type VoteRefusalReason = 'leaderAlive' | 'logBehind' | 'votedForOther' | 'oldTerm' | 'campaigning'

/** `leading`: a leader serves no pulls. `full`: too many nodes pull from this one. */
export type PullRefusalReason = 'leading' | 'notMember' | 'full' | 'compacted'

export type TransferAbortReason = 'timedOut' | 'notLeader' | 'notVoter' | 'noTarget'
