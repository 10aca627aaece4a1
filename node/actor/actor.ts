/**
 * The interface of actors. An actor has a mailbox and handles one message at a time. `receive` is synchronous, and results of async work
 * come back as messages. So state does not change during an await, and the simulator controls the order of everything.
 */
import type { Log } from '../diagnostics/log.ts'

/** Sending never blocks or throws. The overflow rule of the mailbox applies when it is full. */
export type ActorRef<Message> = {
  readonly path: string
  send(message: Message): void
}

export type ActorContext<Message> = {
  readonly self: ActorRef<Message>
  readonly log: Log
  /** Milliseconds since the epoch. */
  wallMs(): number
  /** Milliseconds that never go back. */
  monotonicMs(): number
  /** 0 ≤ x < 1. */
  random(): number
  /** Delivers `message` to this actor after `delayMs`. The returned function cancels it. All timers end with the actor. */
  after(delayMs: number, message: Message): () => void
  /**
   * Delivers `message` to this actor after the messages of this turn were sent to other nodes. For work that no other node waits for.
   * Dropped if the actor has ended or restarted.
   */
  afterSending(message: Message): void
  /** Delivers the result of `work` as one message. Dropped if the actor has ended or restarted. */
  pipe<T>(work: Promise<T>, succeeded: (value: T) => Message, failed: (thrown: unknown) => Message): void
  /** Starts a child, which stops with this actor. Names are unique among running siblings. */
  spawn<Child>(name: string, create: () => Behavior<Child>, options?: SpawnOptions): ActorRef<Child>
  /** Stops a child, or this actor when no child is named. */
  stop(child?: ActorRef<never>): void
}

export type Behavior<Message> = {
  /** Before the first message, and again after each restart. */
  start?(ctx: ActorContext<Message>): void
  receive(message: Message, ctx: ActorContext<Message>): void
  /** Once, when the actor ends or before it restarts. Must not throw. */
  stop?(): void
}

/** For a full mailbox: drop the oldest message, drop the new one, or crash the actor, because it is a bug. */
export type OverflowRule = 'drop-oldest' | 'drop-new' | 'crash'

export type SpawnOptions = {
  /** Default 1,024. */
  readonly mailboxMax?: number
  /** Default `crash`: the senders limit their messages. */
  readonly overflow?: OverflowRule
  /** `restart` (default): with a delay, and like `escalate` after RESTARTS_PER_MINUTE_MAX. `stop`: ends it. `escalate`: crashes the parent. */
  readonly onCrash?: 'restart' | 'stop' | 'escalate'
}

/** Counters of one running actor, for `tutti actors`. */
export type ActorStatus = {
  readonly path: string
  readonly mailbox: number
  readonly mailboxMax: number
  readonly receivedCount: number
  readonly droppedCount: number
  readonly restartCount: number
  readonly lastCrash: string | null
}
