/**
 * Runs the real gossip core with 10 to 1,000 members on virtual time. Messages can be lost or delayed, and members
 * frozen, crashed or slow. Only neighbours are connected: a message to any other member waits for a dial. Pub/sub
 * floods a mesh of neighbours, as gossipsub does. A run is deterministic for its seed.
 */
import {
  type Effects,
  type Fact,
  type Input,
  type Member,
  type Message,
  type NodeId,
  type Options,
  type Rumor,
  Swim,
} from '../../../gossip/index.ts'
import { computeNeighbours } from '../../../gossip/neighbours.ts'
import { encode } from '../../../node/encoding/codec.ts'
import { type Prng, prng } from '../prng.ts'
import { meshOf, sample } from './mesh.ts'
import { TimeWheel } from './time-wheel.ts'

/**
 * `late`: the member handles every message and timer `ms` later, in order.
 * `standing`: the member stalls for `ms`, runs briefly, and stalls again. After a stall its timers fire before it reads
 * its sockets, as after a blocked event loop.
 */
export type Slowness = { readonly kind: 'late' | 'standing'; readonly ms: number }

export type FleetOptions = {
  readonly seed: number
  readonly options: Options
  /** The probability of losing each message, and each pub/sub hop. */
  readonly lossRate?: number
  readonly latencyMsMax?: number
  /** Transforms a message in transit, or drops it by returning null. Used to disable protocol features. */
  readonly censor?: (message: Message, to: NodeId) => Message | null
}

export type FleetMember = {
  readonly id: NodeId
  readonly index: number
  swim: Swim
  state: 'up' | 'frozen' | 'crashed'
  slow: Slowness | null
  /** The inputs that queue up during a stall. Null if the member is not stalled. */
  waiting: Input[] | null
  /** The indices of connected members. */
  readonly neighbours: number[]
  /** The neighbours that forward published rumours. */
  readonly mesh: number[]
  /** The members that have already been notified that this member refuses connections. */
  readonly refusedTo: Set<NodeId>
  /** The bytes that this member has sent while `isCounting` was set. */
  bytes: number
}

type Flood = {
  readonly rumor: Rumor
  readonly from: NodeId
  readonly bytes: number
  readonly seen: Uint8Array
}
type Event = { atMs: number } & (
  | { readonly type: 'input'; readonly member: FleetMember; readonly input: Input }
  | { readonly type: 'flood'; readonly member: FleetMember; readonly flood: Flood; readonly via: number }
  | { readonly type: 'act'; readonly act: () => void }
)

type UntimedInput = Input extends infer I ? (I extends Input ? Omit<I, 'nowMs'> : never) : never

/** The longest time that a stalling member runs between two stalls. */
const AWAKE_MS_MAX = 1_000
/** The length prefix of a frame, and the overhead of stream encryption. */
const FRAME_OVERHEAD_BYTES = 24
/** The one-way trips of a dial: TCP, the security handshake and stream negotiation. */
const DIAL_CROSSINGS = 7
const INDEX_MAX = 2 ** 20
/** The number of a new member's connections that join the gossipsub mesh. */
const MESH_LINKS = 6
/** The signature, key, topic and sequence number of a gossipsub message. */
const PUBLISH_OVERHEAD_BYTES = 180

export class SwimFleet {
  readonly members: FleetMember[] = []
  readonly byId = new Map<NodeId, FleetMember>()
  onFact: (by: FleetMember, fact: Fact) => void = () => {}
  isCounting = false
  #isFounding = false
  readonly #settings: Required<FleetOptions>
  readonly #rng: Prng
  /** Connected pairs that are not neighbours, each encoded as one number. */
  readonly #dialled = new Set<number>()
  readonly #wheel: TimeWheel<Event>

  constructor(settings: FleetOptions) {
    this.#settings = { lossRate: 0, latencyMsMax: 5, censor: message => message, ...settings }
    this.#rng = prng(settings.seed, 'fleet')
    this.#wheel = new TimeWheel(event => this.#dispatch(event))
  }

  get nowMs(): number {
    return this.#wheel.nowMs
  }

  /** Creates a cluster in steady state: all members know each other, and their startup messages are dropped. */
  found(size: number): void {
    for (let index = 0; index < size; index++) this.add(index)
    const ids = this.members.map(({ id }) => id)
    for (const [index, links] of meshOf(ids, this.#rng.random).entries()) {
      this.members[index]!.neighbours.push(...links.neighbours)
      this.members[index]!.mesh.push(...links.mesh)
    }
    const all = this.members.map(({ swim }) => swim.status().self)
    const sync: Message = { type: 'sync', wantsReply: false, rumors: [] }
    this.#isFounding = true
    for (const member of this.members) {
      this.tell(member, { type: 'join', members: all.filter(({ id }) => id !== member.id) })
      this.tell(member, { type: 'start' })
      const from = all[(member.index + 1) % size]!.id
      this.tell(member, { type: 'receive', from, message: sync })
    }
    this.#isFounding = false
  }

  /** Adds a member that is in every roster. It knows the admitted members, but has received no message yet. */
  join(): FleetMember {
    const size = this.members.length
    const newcomer = this.add(size)
    const others = this.members.slice(0, size).map(({ id }) => id)
    const near = [...computeNeighbours(newcomer.id, others)].map(id => this.byId.get(id)!.index)
    for (const index of near) this.link('neighbours', newcomer.index, index)
    for (const index of sample(near, MESH_LINKS, this.#rng.random)) this.link('mesh', newcomer.index, index)
    for (const { id } of this.members)
      if (id !== newcomer.id) this.tell(newcomer, { type: 'admit', id, addresses: [], metadata: {} })
    for (const member of this.members)
      if (member !== newcomer)
        this.tell(member, { type: 'admit', id: newcomer.id, addresses: [], metadata: {} })
    this.tell(newcomer, { type: 'start' })
    return newcomer
  }

  add(index: number): FleetMember {
    const id = `12D3KooW${String(index).padStart(44, '0')}`
    const random = this.#rng.fork(id).random
    const member: FleetMember = {
      id,
      index,
      swim: new Swim(buildMember(id, index), this.#settings.options, random),
      state: 'up',
      slow: null,
      waiting: null,
      neighbours: [],
      mesh: [],
      refusedTo: new Set(),
      bytes: 0,
    }
    this.members.push(member)
    this.byId.set(id, member)
    return member
  }

  link(kind: 'neighbours' | 'mesh', one: number, other: number): void {
    if (one === other || this.members[one]![kind].includes(other)) return
    this.members[one]![kind].push(other)
    this.members[other]![kind].push(one)
  }

  /** The number of non-neighbour pairs that have connected. */
  get dialledCount(): number {
    return this.#dialled.size
  }

  run(forMs: number, isDone?: () => boolean): boolean {
    return this.#wheel.run(this.nowMs + forMs, isDone)
  }

  /** Simulates SIGSTOP or a power cut: the member sends nothing, and its connections stay open. */
  freeze(member: FleetMember): void {
    member.state = 'frozen'
  }

  /** Simulates `kill -9`: the member's connections close, and its host refuses new ones. */
  crash(member: FleetMember): void {
    member.state = 'crashed'
    for (const index of member.neighbours)
      this.#wheel.plan(1 + this.#rng.random() * this.#settings.latencyMsMax, {
        atMs: 0,
        type: 'act',
        act: () => {
          this.tell(this.members[index]!, { type: 'peerDisconnected', id: member.id })
          this.#refuse(member, this.members[index]!)
        },
      })
  }

  slow(member: FleetMember, slowness: Slowness): void {
    member.slow = slowness
    if (slowness.kind === 'standing') this.#stall(member, slowness.ms)
  }

  tell(member: FleetMember, input: UntimedInput): void {
    this.#step(member, { ...input, nowMs: this.nowMs } as Input)
  }

  /** Sends a forged message from a member, bypassing its core. */
  forge(from: FleetMember, to: FleetMember, message: Message): void {
    this.#transmit(from, to, { type: 'receive', nowMs: 0, from: from.id, message })
  }

  /** Publishes a forged rumour from a member. */
  forgePublished(from: FleetMember, rumor: Rumor): void {
    this.#publish(from, rumor)
  }

  #dispatch(event: Event): void {
    if (event.type === 'act') return event.act()
    if (event.type === 'flood') return this.#flood(event)
    this.#deliver(event.member, event.input)
  }

  /** Delivers an input, with a delay if the member is slow. */
  #deliver(member: FleetMember, input: Input): void {
    if (member.state !== 'up') return
    if (member.waiting !== null) member.waiting.push(input)
    else if (member.slow?.kind === 'late')
      this.#wheel.plan(member.slow.ms, { atMs: 0, type: 'act', act: () => this.#step(member, input) })
    else this.#step(member, input)
  }

  #stall(member: FleetMember, ms: number): void {
    member.waiting = []
    const wake = () => {
      const waiting = member.waiting ?? []
      member.waiting = null
      const isTimer = (input: Input) => input.type === 'timerFired'
      for (const input of waiting.filter(isTimer)) this.#step(member, input)
      for (const input of waiting.filter(input => !isTimer(input))) this.#step(member, input)
      const act = () => this.#stall(member, ms)
      this.#wheel.plan(this.#rng.random() * AWAKE_MS_MAX, { atMs: 0, type: 'act', act })
    }
    this.#wheel.plan(ms, { atMs: 0, type: 'act', act: wake })
  }

  #step(member: FleetMember, input: Input): void {
    if (member.state !== 'up') return
    // The input's time is set only here: when it is handled, not when it was created.
    const handled: { nowMs: number } = input
    handled.nowMs = this.nowMs
    this.#carryOut(member, member.swim.step(input))
  }

  #carryOut(member: FleetMember, effects: Effects): void {
    for (const { afterMs, timer } of effects.timers) {
      const input: Input = { type: 'timerFired', nowMs: 0, timer }
      this.#wheel.plan(afterMs, { atMs: 0, type: 'input', member, input })
    }
    if (this.#isFounding) return
    for (const { to, message } of effects.send) {
      if (this.isCounting) member.bytes += encode(message).byteLength + FRAME_OVERHEAD_BYTES
      const target = this.byId.get(to)
      const passed = this.#settings.censor(message, to)
      if (target === undefined || passed === null) continue
      this.#transmit(member, target, { type: 'receive', nowMs: 0, from: member.id, message: passed })
    }
    for (const rumor of effects.publish) this.#publish(member, rumor)
    for (const fact of effects.facts) this.onFact(member, fact)
  }

  #transmit(from: FleetMember, to: FleetMember, input: Input): void {
    if (to.state === 'crashed') return this.#refuse(to, from)
    if (this.#isLost()) return
    this.#wheel.plan(this.#dialMs(from, to) + this.#latencyMs(), {
      atMs: 0,
      type: 'input',
      member: to,
      input,
    })
  }

  /** The first message between non-neighbours waits for a connection. */
  #dialMs(from: FleetMember, to: FleetMember): number {
    const pair = Math.min(from.index, to.index) * INDEX_MAX + Math.max(from.index, to.index)
    if (this.#dialled.has(pair) || (from.swim.neighbours()?.has(to.id) ?? true)) return 0
    this.#dialled.add(pair)
    let dialMs = 0
    for (let crossing = 0; crossing < DIAL_CROSSINGS; crossing++) dialMs += this.#latencyMs()
    return dialMs
  }

  /** Notifies each dialler only once, as the real transport does. */
  #refuse(crashed: FleetMember, dialler: FleetMember): void {
    if (crashed.refusedTo.has(dialler.id)) return
    crashed.refusedTo.add(dialler.id)
    const input: Input = { type: 'peerUnreachable', nowMs: 0, id: crashed.id }
    this.#wheel.plan(this.#latencyMs(), { atMs: 0, type: 'input', member: dialler, input })
  }

  #publish(member: FleetMember, rumor: Rumor): void {
    const seen = new Uint8Array(this.members.length)
    seen[member.index] = 1
    const bytes = this.isCounting ? encode(rumor).byteLength + PUBLISH_OVERHEAD_BYTES : 0
    this.#spread(member, member.neighbours, { rumor, from: member.id, bytes, seen }, member.index)
  }

  #flood(event: Event & { type: 'flood' }): void {
    const { member, flood, via } = event
    if (member.state !== 'up' || flood.seen[member.index] === 1) return
    flood.seen[member.index] = 1
    const act = () => this.#spread(member, member.mesh, flood, via)
    if (member.slow === null) act()
    else this.#wheel.plan(member.slow.ms, { atMs: 0, type: 'act', act })
    const { rumor, from } = flood
    this.#deliver(member, { type: 'rumorReceived', nowMs: 0, from, rumor })
  }

  #spread(member: FleetMember, to: readonly number[], flood: Flood, via: number): void {
    for (const index of to) {
      if (index === via) continue
      member.bytes += flood.bytes
      const target = this.members[index]!
      // A member that already has the rumour would ignore it.
      if (flood.seen[index] === 1 || this.#isLost()) continue
      this.#wheel.plan(this.#latencyMs(), {
        atMs: 0,
        type: 'flood',
        member: target,
        flood,
        via: member.index,
      })
    }
  }

  #isLost(): boolean {
    return this.#settings.lossRate > 0 && this.#rng.random() < this.#settings.lossRate
  }

  #latencyMs(): number {
    return 1 + this.#rng.random() * this.#settings.latencyMsMax
  }
}

/** Builds a member record of realistic size. */
const buildMember = (id: NodeId, index: number): Member => ({
  id,
  incarnation: 1,
  state: 'alive',
  addresses: [`10.0.${index >> 8}.${index & 255}:7701`],
  metadata: { name: `node-${index}`, api: `10.0.${index >> 8}.${index & 255}:7700`, zone: `z${index % 3}` },
})
