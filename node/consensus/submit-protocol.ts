/** The messages, settings and dependencies of the submit actor. */
import type { Outcome } from '../../scheduler/index.ts'
import type { ActorRef } from '../actor/actor.ts'
import type { Failure } from '../diagnostics/errors.ts'
import type { PeerId } from './consensus.ts'
import type { ProposeRequest } from './propose.ts'
import type { ProposeOnce } from './propose-once.ts'
import type { ProposeReply, RaftMessage, ReadReply } from './raft-protocol.ts'
import type { RequestResult, Store } from './store.ts'

export type SubmitSettings = {
  /** The maximum number of pending requests on this node. Further ones are rejected with E_BUSY. */
  readonly pendingMax: number
  /** The delay before a rejected or failed attempt is retried. */
  readonly retryMs: number
  /** The timeout of one attempt. The request is retried if it is not applied by then. */
  readonly attemptMs: number
  /** After this long without a leader, this node assumes that it cannot reach a quorum. */
  readonly leaderlessMs: number
  /** The minimum time that a request waits before it fails for lack of a quorum. */
  readonly waitMsMin: number
}

export type SubmitDeps = {
  readonly self: PeerId
  readonly settings: SubmitSettings
  /** Returns false if the message was dropped. */
  readonly send: (to: PeerId, request: ProposeRequest) => boolean
  readonly raft: ActorRef<RaftMessage>
  readonly once: ProposeOnce
  readonly store: Pick<Store, 'state'>
  /** The leader known to the raft actor. Read once at the start. Later changes arrive as messages. */
  readonly leader: () => PeerId | null
  /** Whether this node was ever part of a configuration. */
  readonly hasConfiguration: () => boolean
}

export type Waiter<Value> = {
  readonly timeoutMs: number
  readonly resolve: (value: Value) => void
  readonly reject: (failure: Failure) => void
}

export type SubmitMessage =
  | ({
      readonly type: 'submit/Write'
      readonly requestId: string
      readonly data: Uint8Array
    } & Waiter<Outcome>)
  | ({ readonly type: 'submit/Read' } & Waiter<number>)
  | { readonly type: 'submit/Settled'; readonly settled: readonly RequestResult[] }
  | { readonly type: 'submit/LeaderChanged'; readonly leader: PeerId | null; readonly term: number }
  /** The connection closed, and requests in flight may be lost. */
  | { readonly type: 'submit/PeerGone'; readonly peer: PeerId }
  /** The leader's response to one attempt. A remote leader responds only to reject. */
  | {
      readonly type: 'submit/Answered'
      readonly key: string
      readonly attempt: number
      readonly reply: ProposeReply
    }
  /** The disk failed, so all requests are rejected. `failure` is null once the disk works again. */
  | { readonly type: 'submit/Fatal'; readonly failure: Failure | null }
  | Private

type Private =
  | {
      readonly type: 'submit/ReadAnswered'
      readonly key: string
      readonly attempt: number
      readonly reply: ReadReply
    }
  | { readonly type: 'submit/Wake' }
