/**
 * The actor interfaces. An actor has a bounded mailbox and handles one message at a time. `receive` is synchronous, and
 * the results of async work come back as messages. So state never changes across an await, and the simulator controls
 * the order of all events. An actor that throws is restarted by its supervisor, as in Erlang/OTP.
 */
import type { Log } from '../diagnostics/log.ts'

/** The address of an actor. Sending never blocks or throws. If the mailbox is full, its overflow rule applies. */
export type ActorRef<Message> = {
  readonly path: string
  send(message: Message): void
}

export type ActorContext<Message> = {
  readonly self: ActorRef<Message>
  readonly log: Log
  /** Wall-clock time in milliseconds since the Unix epoch. */
  wallMs(): number
  /** Monotonic time in milliseconds. */
  monotonicMs(): number
  /** Returns a random number with 0 ≤ x < 1. */
  random(): number
  /**
   * Delivers `message` to this actor after `delayMs`. Returns a function that cancels the timer. Timers are cancelled
   * when the actor stops.
   */
  after(delayMs: number, message: Message): () => void
  /**
   * Delivers `message` to this actor after yielding to IO, so that pending messages to other nodes are sent first. Use
   * it for work that no other node waits for. The message is dropped if the actor has stopped or restarted.
   */
  afterSending(message: Message): void
  /** Delivers the result of `work` as one message. The message is dropped if the actor has stopped or restarted. */
  pipe<T>(work: Promise<T>, succeeded: (value: T) => Message, failed: (thrown: unknown) => Message): void
  /** Starts a child, which stops with this actor. The name must be unique among running siblings. */
  spawn<Child>(name: string, create: () => Behavior<Child>, options?: SpawnOptions): ActorRef<Child>
  /** Stops a child, or this actor if `child` is absent. */
  stop(child?: ActorRef<never>): void
}

export type Behavior<Message> = {
  /** Called before the first message, and again after each restart. */
  start?(ctx: ActorContext<Message>): void
  receive(message: Message, ctx: ActorContext<Message>): void
  /** Called once, when the actor stops or before it restarts. Must not throw. */
  stop?(): void
}

/**
 * What a full mailbox does: drop the oldest message, drop the new one, or crash the actor because overflow is a bug.
 */
export type OverflowRule = 'drop-oldest' | 'drop-new' | 'crash'

export type SpawnOptions = {
  /** The mailbox capacity. Defaults to 1,024. */
  readonly mailboxMax?: number
  /** Defaults to `crash`, which assumes that senders limit their messages. */
  readonly overflow?: OverflowRule
  /**
   * The supervision strategy. `restart` (default) restarts the actor with backoff, and escalates beyond
   * RESTARTS_PER_MINUTE_MAX. `stop` stops the actor. `escalate` crashes the parent.
   */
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
