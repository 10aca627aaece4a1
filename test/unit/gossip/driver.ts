/** A test driver for one SWIM core. The test plays the role of the core's peers. */
import {
  type Effects,
  type Fact,
  type Input,
  lan,
  type Member,
  type MemberState,
  type Message,
  type NodeId,
  type Options,
  Swim,
  type Timer,
} from '../../../gossip/index.ts'
import { member, seededRandom } from './cluster.ts'

type UntimedInput = Input extends infer I ? (I extends Input ? Omit<I, 'nowMs'> : never) : never

export class Driver {
  readonly swim: Swim
  nowMs = 0
  sent: Effects['send'][number][] = []
  published: Effects['publish'][number][] = []
  facts: Fact[] = []
  #timers: Timer[] = []

  /** Starts node `a` with `peers`, and discards its first effects. */
  constructor(peers: readonly NodeId[], options: Options = lan(5)) {
    this.swim = new Swim(member('a'), options, seededRandom(7))
    for (const id of peers) this.step({ type: 'admit', id, addresses: [`${id}:7701`], metadata: {} })
    this.step({ type: 'start' })
    for (const id of peers) this.receivesClaim(id, member(id))
    this.clearEffects()
  }

  step(input: UntimedInput): void {
    const effects = this.swim.step({ ...input, nowMs: this.nowMs } as Input)
    this.sent.push(...effects.send)
    this.published.push(...effects.publish)
    this.facts.push(...effects.facts)
    this.#timers.push(...effects.timers.map(({ timer }) => timer))
  }

  /** `from` sends a claim whose author is `by`. */
  receivesClaim(from: NodeId, claim: Member, by: NodeId = from): void {
    this.receives(from, { type: 'gossip', rumors: [{ member: claim, by }] })
  }

  receives(from: NodeId, message: Message): void {
    this.step({ type: 'receive', from, message })
  }

  /** Advances time and fires timers. No peer responds. */
  wait(ms: number): void {
    const endMs = this.nowMs + ms
    for (;;) {
      this.#timers.sort((a, b) => a.dueMs - b.dueMs)
      const next = this.#timers[0]
      if (next === undefined || next.dueMs > endMs) break
      this.#timers.shift()
      this.nowMs = Math.max(this.nowMs, next.dueMs)
      this.step({ type: 'timerFired', timer: next })
    }
    this.nowMs = endMs
  }

  /** The clock jumps, as if the process had been stalled. */
  freeze(ms: number): void {
    this.nowMs += ms
  }

  clearEffects(): void {
    this.sent = []
    this.published = []
    this.facts = []
  }

  member(id: NodeId): Member {
    const found = this.swim.members().find(other => other.id === id)
    if (found === undefined) throw new Error(`no member ${id}`)
    return found
  }

  stateOf(id: NodeId): MemberState {
    return this.member(id).state
  }

  confirmedBy(id: NodeId): readonly NodeId[] {
    return this.swim.status().suspicions.find(suspicion => suspicion.id === id)?.confirmedBy ?? []
  }

  /** Returns the sent messages of one type, optionally only those to the receiver `to`. */
  sentOf<Type extends Message['type']>(type: Type, to?: NodeId): (Message & { type: Type })[] {
    return this.sent
      .filter(({ to: receiver, message }) => message.type === type && (to === undefined || to === receiver))
      .map(({ message }) => message as Message & { type: Type })
  }

  fact<Type extends Fact['type']>(type: Type): (Fact & { type: Type })[] {
    return this.facts.filter((fact): fact is Fact & { type: Type } => fact.type === type)
  }
}
