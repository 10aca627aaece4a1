/** A cluster of SWIM cores on virtual time and an unreliable network, for property tests of the protocol. */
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
import { prng } from '../../harness/prng.ts'

export const seededRandom = (seed: number): (() => number) => prng(seed).random

export const member = (id: NodeId, change: Partial<Member> = {}): Member => ({
  id,
  incarnation: 1,
  state: 'alive',
  addresses: [`${id}:7701`],
  metadata: { name: id },
  ...change,
})

type Node = {
  readonly id: NodeId
  swim: Swim
  isUp: boolean
  pausedInputs: Input[] | null
  generation: number
}
type Event = { readonly atMs: number; readonly order: number; readonly run: () => void }
/** An input without its time, which is added on delivery. */
type UntimedInput = Input extends infer I ? (I extends Input ? Omit<I, 'nowMs'> : never) : never

export type RecordedFact = { readonly atMs: number; readonly by: NodeId; readonly fact: Fact }

export class Cluster {
  readonly nodes = new Map<NodeId, Node>()
  readonly recordedFacts: RecordedFact[] = []
  nowMs = 0
  lossRate = 0
  latencyMsMax = 5
  /** The extra one-way latency from one node to another. */
  distanceMs: (from: NodeId, to: NodeId) => number = () => 0
  hasPubSub = true
  sentCount = 0
  /** Called for every message when it is sent. */
  onSend: (from: NodeId, to: NodeId, message: Message) => void = () => {}
  onFact: (by: NodeId, fact: Fact) => void = () => {}
  /** Whether a message may pass from one node to another. */
  mayPass: (from: NodeId, to: NodeId) => boolean = () => true
  readonly #random: () => number
  readonly #options: Options
  #events: Event[] = []
  #order = 0

  constructor(seed: number, options: Options) {
    this.#random = seededRandom(seed)
    this.#options = options
  }

  /** Admits all ids on all nodes, and starts each node within the first probe interval. */
  startAll(ids: readonly NodeId[]): void {
    for (const id of ids) this.add(id)
    for (const id of ids) {
      for (const other of ids) this.step(id, { type: 'admit', id: other, addresses: [], metadata: {} })
      this.step(id, { type: 'start' })
    }
  }

  add(id: NodeId): Node {
    const node: Node = {
      id,
      swim: this.#newSwim(id),
      isUp: true,
      pausedInputs: null,
      generation: (this.nodes.get(id)?.generation ?? 0) + 1,
    }
    this.nodes.set(id, node)
    return node
  }

  /** Kills the node without closing its connections, as a power failure does. */
  kill(id: NodeId): void {
    this.node(id).isUp = false
  }

  /** The process dies, but its host runs: connections close, and new ones are refused. */
  crash(id: NodeId): void {
    this.kill(id)
    for (const other of this.nodes.keys()) {
      if (other === id) continue
      this.later(1, () => {
        this.step(other, { type: 'peerDisconnected', id })
        this.step(other, { type: 'peerUnreachable', id })
      })
    }
  }

  /** Starts a new process, which only knows the roster. */
  restart(id: NodeId): void {
    this.add(id)
    for (const other of this.nodes.keys())
      this.step(id, { type: 'admit', id: other, addresses: [], metadata: {} })
    this.step(id, { type: 'start' })
  }

  /** SIGSTOP for a while. Inputs wait, and timers come first afterwards, as in an event loop. */
  pause(id: NodeId, forMs: number): void {
    const node = this.node(id)
    node.pausedInputs = []
    this.later(forMs, () => {
      const waiting = node.pausedInputs ?? []
      node.pausedInputs = null
      const isTimer = (input: Input) => input.type === 'timerFired'
      for (const input of [...waiting.filter(isTimer), ...waiting.filter(input => !isTimer(input))])
        this.#deliver(node, node.generation, input)
    })
  }

  step(id: NodeId, input: UntimedInput): void {
    const node = this.node(id)
    this.#deliver(node, node.generation, { ...input, nowMs: this.nowMs } as Input)
  }

  later(afterMs: number, run: () => void): void {
    this.#events.push({ atMs: this.nowMs + afterMs, order: this.#order++, run })
  }

  run(forMs: number): void {
    const endMs = this.nowMs + forMs
    for (;;) {
      this.#events.sort((a, b) => a.atMs - b.atMs || a.order - b.order)
      const next = this.#events[0]
      if (next === undefined || next.atMs > endMs) break
      this.#events.shift()
      this.nowMs = next.atMs
      next.run()
    }
    this.nowMs = endMs
  }

  node(id: NodeId): Node {
    const node = this.nodes.get(id)
    if (node === undefined) throw new Error(`no node ${id}`)
    return node
  }

  up(): Node[] {
    return [...this.nodes.values()].filter(node => node.isUp)
  }

  /** The state of `subject` in the view of `observer`. */
  stateOf(observer: NodeId, subject: NodeId): string {
    return (
      this.node(observer)
        .swim.members()
        .find(({ id }) => id === subject)?.state ?? 'unknown'
    )
  }

  facts(type: Fact['type']): RecordedFact[] {
    return this.recordedFacts.filter(({ fact }) => fact.type === type)
  }

  #newSwim(id: NodeId): Swim {
    return new Swim(member(id), this.#options, this.#random)
  }

  #deliver(node: Node, generation: number, input: Input): void {
    const current = this.nodes.get(node.id)
    if (current !== node || !node.isUp || node.generation !== generation) return
    if (node.pausedInputs !== null) {
      node.pausedInputs.push(input)
      return
    }
    this.#carryOut(node, node.swim.step({ ...input, nowMs: this.nowMs }))
  }

  #carryOut(node: Node, effects: Effects): void {
    const generation = node.generation
    for (const fact of effects.facts) {
      this.recordedFacts.push({ atMs: this.nowMs, by: node.id, fact })
      this.onFact(node.id, fact)
    }
    for (const { to, message } of effects.send) {
      this.sentCount++
      this.onSend(node.id, to, message)
      this.#transmit(node.id, to, nowMs => ({
        type: 'receive',
        nowMs,
        from: node.id,
        message: copy<Message>(message),
      }))
    }
    for (const rumor of effects.publish) {
      if (!this.hasPubSub) break
      for (const to of this.nodes.keys())
        if (to !== node.id)
          this.#transmit(node.id, to, nowMs => ({
            type: 'rumorReceived',
            nowMs,
            from: node.id,
            rumor: copy<Rumor>(rumor),
          }))
    }
    for (const { afterMs, timer } of effects.timers)
      this.later(afterMs, () =>
        this.#deliver(node, generation, { type: 'timerFired', nowMs: this.nowMs, timer }),
      )
  }

  #transmit(from: NodeId, to: NodeId, input: (nowMs: number) => Input): void {
    if (!this.mayPass(from, to) || this.#random() < this.lossRate) return
    this.later(1 + this.distanceMs(from, to) + this.#random() * this.latencyMsMax, () => {
      const target = this.nodes.get(to)
      if (target !== undefined) this.#deliver(target, target.generation, input(this.nowMs))
    })
  }
}

/** Copies through JSON, so that messages are plain data and share no objects. */
const copy = <T>(value: T): T => JSON.parse(JSON.stringify(value)) as T
