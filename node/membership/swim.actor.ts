/**
 * Drives the pure SWIM core (`gossip/`). The actor feeds it the transport's messages and events, executes its effects,
 * passes members' addresses to the transport, and notifies a listener.
 *
 * Membership has two layers. The roster, the member list in the Raft-replicated state, decides who is a member; nodes
 * enter it through the join protocol (`join.ts`). Gossip only detects which members are reachable, and spreads their
 * addresses and metadata.
 */
import assert from 'node:assert'
import {
  type Fact,
  type Input,
  isMessage,
  isRumor,
  type Member,
  type NodeId,
  type Options,
  type Rumor,
  Swim,
  type SwimStatus,
  type Timer,
} from '../../gossip/index.ts'
import type { ActorContext, ActorRef, Behavior, SpawnOptions } from '../actor/actor.ts'
import { unreachable } from '../diagnostics/errors.ts'
import { ThrottledWarnings } from '../diagnostics/throttled-warnings.ts'
import type { PeerEvent, Transport } from '../transport/transport.ts'

/** One node of the roster. Gossip drops nodes that are not admitted, and keeps nodes that the roster does not list. */
export type RosterEntry = {
  readonly id: NodeId
  readonly addresses: readonly string[]
  readonly metadata: Readonly<Record<string, string>>
  readonly isAdmitted: boolean
}

export type GossipView = {
  readonly members: readonly Member[]
  readonly status: SwimStatus
  /** The members to which gossip needs a connection. Null means all. */
  readonly neighbours: ReadonlySet<NodeId> | null
}

/** An input without its timestamp, which is added when the input is handled. */
type TimelessInput = Input extends infer I ? (I extends Input ? Omit<I, 'nowMs'> : never) : never

export type SwimMessage =
  /** Admits the members from a join response, and requests their state. */
  | { readonly type: 'swim/Join'; readonly members: readonly Member[] }
  /** Announces that this node leaves, then replies. */
  | { readonly type: 'swim/Leave'; readonly replyTo: ActorRef<GossipView> | null }
  | { readonly type: 'swim/SetAddresses'; readonly addresses: readonly string[] }
  | { readonly type: 'swim/SetMetadata'; readonly metadata: Readonly<Record<string, string>> }
  /** The roster may have changed, so `SwimDeps.roster` is called again. */
  | { readonly type: 'swim/RosterChanged' }
  | { readonly type: 'swim/Members'; readonly replyTo: ActorRef<GossipView> }
  | Private

type Private =
  | { readonly type: 'swim/Received'; readonly from: NodeId; readonly message: unknown }
  | { readonly type: 'swim/Published'; readonly from: NodeId; readonly message: unknown }
  | { readonly type: 'swim/Peer'; readonly event: PeerEvent }
  | { readonly type: 'swim/TimerFired'; readonly timer: Timer }

export type SwimDeps = {
  /** Returns the options for a cluster size, which includes this node. Called again when the size changes. */
  readonly options: (size: number) => Options
  readonly transport: Pick<Transport, 'send' | 'publish' | 'setAddresses'>
  /** Returns this node's own gossip record, whose incarnation may be outdated. Called each time the actor starts. */
  readonly self: () => Member
  /** Returns the local replica's roster, which may be empty or stale. */
  readonly roster: () => readonly RosterEntry[]
  /** Returns the members known from an earlier run or a join response. Called each time the actor starts. */
  readonly known: () => readonly Member[]
  /**
   * Returns the peers that have sent non-gossip messages since the last call, each with the monotonic time of the
   * latest.
   */
  readonly takeHeard: () => ReadonlyMap<NodeId, number>
  /** Called with the new view after each change. Must not throw. */
  readonly listener: (membership: GossipView, facts: readonly Fact[]) => void
}

/**
 * A mailbox overflow is a bug, because timers must not be lost. Network messages are limited before they reach the
 * mailbox.
 */
export const SWIM_SPAWN: SpawnOptions = { mailboxMax: 8_192, overflow: 'crash' }

/** The most network messages that may be queued. Further ones are dropped, which SWIM tolerates. */
const NETWORK_WAITING_MAX = 2_048

/** `listen` connects the transport to the spawned actor. Call it once, before the transport starts. */
export type SwimActor = {
  readonly create: () => Behavior<SwimMessage>
  readonly listen: (
    swim: ActorRef<SwimMessage>,
    transport: Pick<Transport, 'onMessage' | 'onPublished' | 'onPeer'>,
  ) => void
}

export const swimActor = (deps: SwimDeps): SwimActor => {
  const queue = { waiting: 0 }
  const admit = (swim: ActorRef<SwimMessage>, message: Private) => {
    if (queue.waiting >= NETWORK_WAITING_MAX) return
    queue.waiting++
    swim.send(message)
  }
  return {
    create: () => new SwimBehavior(deps, queue),
    listen(swim, transport) {
      transport.onMessage('swim', (from, message) => admit(swim, { type: 'swim/Received', from, message }))
      transport.onPublished('rumors', (from, message) =>
        admit(swim, { type: 'swim/Published', from, message }),
      )
      transport.onPeer(event => {
        // Closing an idle connection is no evidence about the peer's health.
        if (event.type === 'connected' || event.cause !== 'idle') swim.send({ type: 'swim/Peer', event })
      })
    },
  }
}

const MALFORMED = 'malformed gossip ignored'
const FORGED = 'published claim of another author ignored'

class SwimBehavior implements Behavior<SwimMessage> {
  readonly #deps: SwimDeps
  readonly #queue: { waiting: number }
  #swim: Swim | null = null
  /** The cluster size for which the current options were chosen. */
  #size = 0
  #id: NodeId | null = null
  /** The addresses last passed to the transport for each member. */
  readonly #sentAddresses = new Map<NodeId, string>()
  #warnings: ThrottledWarnings | null = null
  /** The cancel function of each running timer. */
  readonly #timers = new Map<Timer, () => void>()

  constructor(deps: SwimDeps, queue: { waiting: number }) {
    this.#deps = deps
    this.#queue = queue
  }

  start(ctx: ActorContext<SwimMessage>): void {
    const self = this.#deps.self()
    this.#id = self.id
    const roster = new Map(this.#deps.roster().map(entry => [entry.id, entry.isAdmitted]))
    const known = this.#deps.known().filter(({ id }) => id !== self.id && roster.get(id) !== false)
    this.#size = sizeOf(this.#deps.roster(), self.id)
    this.#swim = new Swim(self, this.#deps.options(this.#size), ctx.random)
    this.#readRoster(ctx)
    this.#step(ctx, { type: 'join', members: known })
    this.#step(ctx, { type: 'start' })
    this.#deps.listener(this.#membership(), [])
  }

  receive(message: SwimMessage, ctx: ActorContext<SwimMessage>): void {
    switch (message.type) {
      case 'swim/Received':
        this.#queue.waiting--
        if (!isMessage(message.message)) return this.#warn(ctx, message.from, MALFORMED)
        return this.#step(ctx, { type: 'receive', from: message.from, message: message.message })
      case 'swim/Published':
        this.#queue.waiting--
        if (!isRumor(message.message)) return this.#warn(ctx, message.from, MALFORMED)
        if (!isOwnClaim(message.message, message.from)) return this.#warn(ctx, message.from, FORGED)
        return this.#step(ctx, { type: 'rumorReceived', from: message.from, rumor: message.message })
      case 'swim/TimerFired':
        this.#timers.delete(message.timer)
        this.#passHeard(ctx)
        return this.#step(ctx, { type: 'timerFired', timer: message.timer })
      case 'swim/Peer':
        return this.#step(ctx, inputOf(message.event))
      case 'swim/Join':
        return this.#step(ctx, { type: 'join', members: message.members })
      case 'swim/SetAddresses':
        return this.#step(ctx, { type: 'setAddresses', addresses: message.addresses })
      case 'swim/SetMetadata':
        return this.#step(ctx, { type: 'setMetadata', metadata: message.metadata })
      case 'swim/RosterChanged':
        return this.#readRoster(ctx)
      case 'swim/Leave':
        this.#step(ctx, { type: 'leave' })
        message.replyTo?.send(this.#membership())
        return
      case 'swim/Members':
        return message.replyTo.send(this.#membership())
      default:
        unreachable(message)
    }
  }

  /**
   * Passes on liveness evidence from other traffic. Called before each timer fires, because SWIM makes all its
   * decisions on timers.
   */
  #passHeard(ctx: ActorContext<SwimMessage>): void {
    const heardMs = this.#deps.takeHeard()
    if (heardMs.size > 0) this.#step(ctx, { type: 'peersHeard', heardMs })
  }

  #readRoster(ctx: ActorContext<SwimMessage>): void {
    const roster = this.#deps.roster()
    for (const { id, addresses, metadata, isAdmitted } of roster)
      this.#step(ctx, isAdmitted ? { type: 'admit', id, addresses, metadata } : { type: 'expel', id })
    const size = sizeOf(roster, this.#id)
    if (size === this.#size) return
    this.#size = size
    this.#step(ctx, { type: 'setOptions', options: this.#deps.options(size) })
  }

  #step(ctx: ActorContext<SwimMessage>, input: TimelessInput): void {
    assert(this.#swim !== null, 'start comes before the first message')
    const { send, publish, timers, spent, facts } = this.#swim.step({
      ...input,
      nowMs: ctx.monotonicMs(),
    } as Input)
    // Addresses are updated first, so that the messages go to the new ones.
    for (const fact of facts) {
      if ('member' in fact) this.#setAddresses(fact.member)
      logFact(ctx, fact)
    }
    for (const { to, message } of send) this.#deps.transport.send(to, 'swim', message)
    for (const rumor of publish) this.#deps.transport.publish('rumors', rumor)
    for (const { afterMs, timer } of timers)
      this.#timers.set(timer, ctx.after(afterMs, { type: 'swim/TimerFired', timer }))
    for (const timer of spent) {
      this.#timers.get(timer)?.()
      this.#timers.delete(timer)
    }
    if (facts.length > 0) this.#deps.listener(this.#membership(), facts)
  }

  #setAddresses(member: Member): void {
    const addresses = member.addresses.join(' ')
    if (member.id === this.#id || member.addresses.length === 0) return
    if (this.#sentAddresses.get(member.id) === addresses) return
    this.#sentAddresses.set(member.id, addresses)
    this.#deps.transport.setAddresses(member.id, member.addresses)
  }

  #membership(): GossipView {
    assert(this.#swim !== null, 'start comes before the first message')
    return {
      members: this.#swim.members(),
      status: this.#swim.status(),
      neighbours: this.#swim.neighbours(),
    }
  }

  #warn(ctx: ActorContext<SwimMessage>, peer: NodeId, what: string): void {
    this.#warnings ??= new ThrottledWarnings(ctx.log)
    this.#warnings.note(what, { peer, nowMs: ctx.monotonicMs() })
  }
}

const sizeOf = (roster: readonly RosterEntry[], self: NodeId | null): number =>
  1 + roster.filter(({ id, isAdmitted }) => isAdmitted && id !== self).length

/**
 * Whether a rumor's sender is the member that it names as its origin. A node may declare only itself alive or left, but
 * any node suspect or dead.
 */
const isOwnClaim = ({ member, by }: Rumor, author: NodeId): boolean =>
  by === author && (member.id === author || member.state === 'suspect' || member.state === 'dead')

/** A refused connection shows that the peer's process is gone. Any other disconnect only triggers a probe. */
const inputOf = (event: PeerEvent): TimelessInput => {
  if (event.type === 'connected') return { type: 'peerConnected', id: event.peer }
  return { type: event.cause === 'refused' ? 'peerUnreachable' : 'peerDisconnected', id: event.peer }
}

const logFact = (ctx: ActorContext<SwimMessage>, fact: Fact): void => {
  const { type, ...facts } = fact
  const member = 'member' in fact ? { member: fact.member.id, incarnation: fact.member.incarnation } : {}
  const fields = { ...facts, ...member }
  switch (type) {
    case 'member-dead':
    case 'self-expelled':
      return ctx.log.warn(type, fields)
    case 'stalled':
      return ctx.log.warn(type, {
        ...fields,
        why: 'a timer fired late, so the node is overloaded or was paused',
      })
    case 'probe-failed':
    case 'awareness-changed':
    case 'suspicion-confirmed':
    case 'member-changed':
    case 'unconfirmed-member':
      return ctx.log.debug(type, fields)
    case 'member-alive':
    case 'member-suspect':
    case 'member-left':
    case 'member-expelled':
    case 'self-refuted':
    case 'joined':
      return ctx.log.info(type, fields)
    default:
      unreachable(type)
  }
}
