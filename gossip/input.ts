/** The inputs of the SWIM state machine. `nowMs` is the node's monotonic clock, with an arbitrary origin. */
import type { Timer } from './effects.ts'
import type { Member, NodeId } from './member.ts'
import type { Message, Rumor } from './message.ts'
import type { Options } from './options.ts'

export type Input =
  /** Starts probing and gossiping. A node that had left rejoins. */
  | { readonly type: 'start'; readonly nowMs: number }
  /** A message from an authenticated peer. Validate it with `isMessage` first. */
  | { readonly type: 'receive'; readonly nowMs: number; readonly from: NodeId; readonly message: Message }
  /**
   * A rumour from the pub/sub topic. `from` is its authenticated original publisher. Validate it with `isRumor` first.
   */
  | { readonly type: 'rumorReceived'; readonly nowMs: number; readonly from: NodeId; readonly rumor: Rumor }
  /** A timer from `Effects.timers` has fired. Late, duplicate and stale timers are harmless. */
  | { readonly type: 'timerFired'; readonly nowMs: number; readonly timer: Timer }
  /** Seed members, from a join response or from disk. This node admits them and requests their full member list. */
  | { readonly type: 'join'; readonly nowMs: number; readonly members: readonly Member[] }
  /** Announces a graceful leave. Afterwards this node neither probes nor responds. */
  | { readonly type: 'leave'; readonly nowMs: number }
  | { readonly type: 'setAddresses'; readonly nowMs: number; readonly addresses: readonly string[] }
  | {
      readonly type: 'setMetadata'
      readonly nowMs: number
      readonly metadata: Readonly<Record<string, string>>
    }
  /**
   * Replaces the options after the cluster size has changed. New probes and suspicions use the new timeouts.
   * `awarenessMax` cannot be changed.
   */
  | { readonly type: 'setOptions'; readonly nowMs: number; readonly options: Options }
  /** The connection to a peer has closed. This is only a hint: it triggers an immediate probe, not a suspicion. */
  | { readonly type: 'peerDisconnected'; readonly nowMs: number; readonly id: NodeId }
  /**
   * A connection to a peer has opened. If the peer is not considered alive, the two nodes sync at once, so that
   * partitions heal.
   */
  | { readonly type: 'peerConnected'; readonly nowMs: number; readonly id: NodeId }
  /**
   * The transport could not deliver to a peer (connection refused, no route). A probe of that peer skips its timeout.
   */
  | { readonly type: 'peerUnreachable'; readonly nowMs: number; readonly id: NodeId }
  /**
   * When each peer last sent non-gossip traffic to this node, on the clock of `nowMs`. Such traffic counts as an ack.
   */
  | { readonly type: 'peersHeard'; readonly nowMs: number; readonly heardMs: ReadonlyMap<NodeId, number> }
  /**
   * A node was added to the roster (the member list in the Raft log). It is considered alive until probes fail.
   * Idempotent.
   */
  | {
      readonly type: 'admit'
      readonly nowMs: number
      readonly id: NodeId
      readonly addresses: readonly string[]
      readonly metadata: Readonly<Record<string, string>>
    }
  /** A node was removed from the roster. Its state is deleted, and further claims about it are ignored. */
  | { readonly type: 'expel'; readonly nowMs: number; readonly id: NodeId }
