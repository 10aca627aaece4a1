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
  /** Pending requests on this node. Further ones are refused with E_BUSY. */
  readonly pendingMax: number
  /** The pause before a refused or failed attempt is repeated. */
  readonly retryMs: number
  /** An attempt is repeated after this time without an answer, or if the accepted entry is not applied. */
  readonly attemptMs: number
  /** After this time without a leader, there is no quorum on this side. */
  readonly leaderlessMs: number
  /** Each request waits at least this long before it fails without a quorum. */
  readonly patienceMs: number
}

export type SubmitDeps = {
  readonly self: PeerId
  readonly settings: SubmitSettings
  /** Returns false if the message was dropped. */
  readonly send: (to: PeerId, ask: ProposeRequest) => boolean
  readonly raft: ActorRef<RaftMessage>
  readonly once: ProposeOnce
  readonly store: Pick<Store, 'state'>
  /** The leader known to the raft actor. Read at the start. Changes come as messages. */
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
  /** The leader's answer to one attempt. A leader on another node answers only if it refuses. */
  | {
      readonly type: 'submit/Answered'
      readonly key: string
      readonly attempt: number
      readonly reply: ProposeReply
    }
  /** The disk failed, so all requests are refused. Null: it works again. */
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
