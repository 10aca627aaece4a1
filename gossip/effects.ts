/**
 * The outputs of a SWIM step as plain data: messages, timers and events. The caller carries them out. Messages may be
 * lost, timers must fire.
 */
import type { Member, NodeId } from './member.ts'
import type { Message, Rumor } from './message.ts'

/**
 * A timer's purpose. Timers need not be cancelled, because stale ones are recognised by their sequence number or token.
 * The core compares `dueMs` with the current time to detect that its own process stalled.
 */
export type Timer =
  | { readonly type: 'probe-round'; readonly token: number; readonly dueMs: number }
  | { readonly type: 'direct-timeout'; readonly sequence: number; readonly dueMs: number }
  | { readonly type: 'probe-deadline'; readonly sequence: number; readonly dueMs: number }
  | { readonly type: 'relay-deadline'; readonly sequence: number; readonly dueMs: number }
  | {
      readonly type: 'suspicion-deadline'
      readonly id: NodeId
      readonly incarnation: number
      readonly token: number
      readonly dueMs: number
    }
  | {
      readonly type: 'publish-refusal'
      readonly id: NodeId
      readonly incarnation: number
      readonly dueMs: number
    }
  | { readonly type: 'gossip-round'; readonly token: number; readonly dueMs: number }
  | { readonly type: 'sync-round'; readonly token: number; readonly dueMs: number }
  | { readonly type: 'reconnect-round'; readonly token: number; readonly dueMs: number }

/** An event for listeners, logs and test transcripts. */
export type Fact =
  /** A member is new, or alive again after being suspect, dead or left. `before` is null for a new member. */
  | { readonly type: 'member-alive'; readonly member: Member; readonly before: Member['state'] | null }
  /** The addresses or metadata of a member changed. The member may be this node. */
  | { readonly type: 'member-changed'; readonly member: Member }
  /** `confirmedBy` lists the nodes that reported first-hand that their probe failed. It may include this node. */
  | { readonly type: 'member-suspect'; readonly member: Member; readonly confirmedBy: readonly NodeId[] }
  | { readonly type: 'suspicion-confirmed'; readonly member: Member; readonly confirmedBy: readonly NodeId[] }
  | { readonly type: 'member-dead'; readonly member: Member; readonly confirmedBy: readonly NodeId[] }
  | { readonly type: 'member-left'; readonly member: Member }
  | { readonly type: 'member-expelled'; readonly id: NodeId }
  /**
   * Member `by` claims that a node is running which is not in this node's roster. The roster may be stale. The claim
   * was ignored.
   */
  | { readonly type: 'unconfirmed-member'; readonly unconfirmed: Member; readonly by: NodeId }
  /**
   * This node refuted a claim that it is suspect, dead or left, or has other addresses or metadata. `incarnation` is
   * its new incarnation.
   */
  | {
      readonly type: 'self-refuted'
      readonly claim: Member['state']
      readonly from: NodeId
      readonly incarnation: number
    }
  | { readonly type: 'self-expelled' }
  /** Neither the direct probe nor the indirect probes through `helpers` got an ack. */
  | { readonly type: 'probe-failed'; readonly id: NodeId; readonly helpers: readonly NodeId[] }
  | { readonly type: 'awareness-changed'; readonly score: number }
  /** A timer fired `lateMs` late, so this process stalled. Overdue probes and suspicions are extended once. */
  | { readonly type: 'stalled'; readonly lateMs: number }
  /** The join is complete: the first full member list has arrived from another member. */
  | { readonly type: 'joined'; readonly through: NodeId }

export type Effects = {
  /** Point-to-point messages. The protocol tolerates their loss. */
  readonly send: readonly { readonly to: NodeId; readonly message: Message }[]
  /** Rumours to broadcast on the pub/sub topic. They contain only this node's first-hand observations. */
  readonly publish: readonly Rumor[]
  readonly timers: readonly { readonly afterMs: number; readonly timer: Timer }[]
  /**
   * Timers (the same objects as in an earlier `timers`) that are no longer needed. Cancelling them is optional and
   * saves CPU time.
   */
  readonly spent: readonly Timer[]
  readonly facts: readonly Fact[]
}

const NOTHING: readonly never[] = []

/** Collects the effects of one step. Most steps have few, so lists are created on demand. */
export class Outbox {
  #send: { to: NodeId; message: Message }[] | null = null
  #publish: Rumor[] | null = null
  #timers: { afterMs: number; timer: Timer }[] | null = null
  #spent: Timer[] | null = null
  #facts: Fact[] | null = null

  send(to: NodeId, message: Message): void {
    this.#send ??= []
    this.#send.push({ to, message })
  }

  publish(rumor: Rumor): void {
    this.#publish ??= []
    this.#publish.push(rumor)
  }

  /** Requests a timer that fires at `timer.dueMs`. */
  startTimer(timer: Timer, nowMs: number): void {
    this.#timers ??= []
    this.#timers.push({ afterMs: Math.max(0, timer.dueMs - nowMs), timer })
  }

  spend(timer: Timer): void {
    this.#spent ??= []
    this.#spent.push(timer)
  }

  report(fact: Fact): void {
    this.#facts ??= []
    this.#facts.push(fact)
  }

  effects(): Effects {
    return {
      send: this.#send ?? NOTHING,
      publish: this.#publish ?? NOTHING,
      timers: this.#timers ?? NOTHING,
      spent: this.#spent ?? NOTHING,
      facts: this.#facts ?? NOTHING,
    }
  }
}
