/** The faults of the virtual network: partitions, and messages that are lost, duplicated or late. */
import type { MemoryFaults, TrafficKind } from '../../../node/transport/memory/wire.ts'
import type { Prng } from '../../harness/prng.ts'
import type { Trace } from '../trace.ts'

export type Partition = { readonly group: ReadonlySet<string>; readonly isOneWay: boolean }

export type NetworkImpairment = {
  readonly dropRate: number
  readonly duplicateRate: number
  readonly delayMsMax: number
}

/** Traffic that a paused daemon cannot respond to. The machine's kernel accepts everything else, also a `handshake`. */
const NEEDS_DAEMON: ReadonlySet<TrafficKind> = new Set<TrafficKind>(['dial', 'ping', 'gossip'])

export class SimulatedNetwork implements MemoryFaults {
  readonly #rng: Prng
  readonly #trace: Trace
  readonly #off = new Set<string>()
  readonly #frozen = new Set<string>()
  readonly #partitions = new Set<Partition>()
  readonly #severed = new Set<{ readonly one: string; readonly others: ReadonlySet<string> }>()
  readonly #impairments = new Set<NetworkImpairment>()
  /** False once there has been a partition or an impairment. */
  isFlawless = true
  /** Returns the extra one-way latency between two machines, for example between regions. */
  delayMsOf: (from: string, to: string) => number = () => 0

  constructor(rng: Prng, trace: Trace) {
    this.#rng = rng
    this.#trace = trace
  }

  deliver(from: string, to: string, kind: TrafficKind): readonly number[] {
    const delaysMs = this.#isCut(from, to, kind) ? [] : this.#draw(this.delayMsOf(from, to))
    this.#trace.mark(`${from}>${to} ${kind} ${delaysMs.join()}`)
    return delaysMs
  }

  setPower(machine: string, isOn: boolean): void {
    if (isOn) this.#off.delete(machine)
    else this.#off.add(machine)
  }

  setFrozen(machine: string, isFrozen: boolean): void {
    if (isFrozen) this.#frozen.add(machine)
    else this.#frozen.delete(machine)
  }

  /** Starts a partition. The returned function heals it. */
  part(partition: Partition): () => void {
    this.isFlawless = false
    this.#partitions.add(partition)
    return () => this.#partitions.delete(partition)
  }

  /** Cuts the connections between one machine and the others, in both directions. The returned function restores them. */
  sever(one: string, others: readonly string[]): () => void {
    const cut = { one, others: new Set(others) }
    this.isFlawless = false
    this.#severed.add(cut)
    return () => this.#severed.delete(cut)
  }

  /** Adds message loss, duplication and delay. The returned function removes them. */
  addImpairment(impairment: NetworkImpairment): () => void {
    this.isFlawless = false
    this.#impairments.add(impairment)
    return () => this.#impairments.delete(impairment)
  }

  clear(): void {
    this.#partitions.clear()
    this.#severed.clear()
    this.#impairments.clear()
  }

  #isCut(from: string, to: string, kind: TrafficKind): boolean {
    if (this.#off.has(from) || this.#off.has(to)) return true
    if (NEEDS_DAEMON.has(kind) && (this.#frozen.has(from) || this.#frozen.has(to))) return true
    for (const { one, others } of this.#severed)
      if ((from === one && others.has(to)) || (to === one && others.has(from))) return true
    for (const { group, isOneWay } of this.#partitions) {
      const isLeaving = group.has(from) && !group.has(to)
      const isEntering = !group.has(from) && group.has(to)
      if (isLeaving || (isEntering && !isOneWay)) return true
    }
    return false
  }

  #draw(distanceMs: number): readonly number[] {
    const baseMs = distanceMs + 0.2 + this.#rng.random()
    let delayMs = baseMs
    let isDoubled = false
    for (const { dropRate, duplicateRate, delayMsMax } of this.#impairments) {
      if (this.#rng.chance(dropRate)) return []
      delayMs += this.#rng.random() * delayMsMax
      isDoubled ||= this.#rng.chance(duplicateRate)
    }
    return isDoubled ? [delayMs, delayMs + this.#rng.random() * 200] : [delayMs]
  }
}
