/**
 * A steady writer, and the checkers of its data. They read only the machines' containers and disks, never the replicated
 * state. Each write stores its number in all volumes at once, and descends from the write that it replaces. So the writes
 * form a tree, which forks whenever a failover loses some.
 */
import type { Machine } from '../world/machine.ts'
import type { World } from '../world/world.ts'

type Write = { readonly number: number; readonly parent: Write | null; readonly atMs: number }

/** A user's request to promote a copy, whatever that loses. */
export type Consent = { withdraw(): void }

const WRITE_MS = 200
const EMPTY: Write = { number: 0, parent: null, atMs: 0 }

/** A new volume contains only zero bytes. */
const textOf = (bytes: Uint8Array | undefined): string =>
  bytes === undefined || bytes[0] === 0 ? '' : Buffer.from(bytes).toString()

const contentOf = (name: string, { number }: Write): string => (number === 0 ? '' : `${name} ${number}`)

const lineageOf = (last: Write): readonly Write[] => {
  const writes: Write[] = []
  for (let write: Write | null = last; write !== null; write = write.parent) writes.push(write)
  return writes
}

const containersOn = ({ host }: Machine) => host.containers().filter(({ state }) => state.state === 'running')

export class Database {
  /** How often a writer has started without the last writes, by who decided that. */
  readonly failovers = { automatic: 0, manual: 0 }
  /** How often a writer has started on another machine with all writes. */
  moveCount = 0
  /** The longest period of writes that an automatic failover has lost. */
  lostMsMax = 0
  readonly #world: World
  readonly #names: readonly string[]
  readonly #maxDataLossMs: number | null
  readonly #writes: Write[] = [EMPTY]
  /** The last write of each history that a failover has abandoned. */
  readonly #diverged = new Set<Write>()
  readonly #consents = new Set<Consent>()
  /** Every set-aside directory that has ever existed. */
  readonly #setAside = new Map<Machine, Map<string, Uint8Array>>()
  #lastMachine: Machine | null = null

  constructor(world: World, names: readonly string[], maxDataLossMs: number | null) {
    this.#world = world
    this.#names = names
    this.#maxDataLossMs = maxDataLossMs
    for (const machine of world.machines) {
      this.#setAside.set(machine, new Map())
      machine.host.watchers.add({ launching: () => this.#open(machine), ended: () => this.#append(machine) })
    }
    const tick = (): void => {
      const writer = this.writer()
      if (writer !== null) this.#append(writer)
      this.#checkRetention()
      world.timeline.plan(WRITE_MS, tick)
    }
    tick()
  }

  /** The machine on which the database runs now. */
  writer(): Machine | null {
    const machine = this.#lastMachine
    return machine !== null && containersOn(machine).length > 0 ? machine : null
  }

  /** Allows one failover with any loss. */
  consent(): Consent {
    const consent = { withdraw: () => void this.#consents.delete(consent) }
    this.#consents.add(consent)
    return consent
  }

  /** A promotion that was reversed has lost nothing, and its consent must not excuse a later loss. */
  withdrawConsents(): void {
    this.#consents.clear()
  }

  /** The machines that have a complete standby copy with a write from `sinceMs` or later. */
  standbys(sinceMs: number): readonly Machine[] {
    return this.#world.machines.filter(({ volumeDisk }) =>
      this.#names.every(name =>
        [...volumeDisk.sides].some(
          ([key, bytes]) =>
            key.startsWith(`${name} copy-`) && (this.#parse(name, bytes)?.atMs ?? -1) >= sinceMs,
        ),
      ),
    )
  }

  /** Returns what is left to clean up after failovers and moves, or null. */
  findLeftover(): string | null {
    for (const name of this.#names) {
      for (const write of this.#diverged)
        if (!this.#isSetAside(name, write)) return `write ${write.number} to ${name} is not set aside`
      const stray = this.#world.machines.find(
        machine => machine !== this.#lastMachine && textOf(machine.host.volumes.get(name)) !== '',
      )
      if (stray !== undefined) return `${stray.name} still has live files of ${name}`
    }
    return null
  }

  get #head(): Write {
    return this.#writes.at(-1) ?? EMPTY
  }

  #parse(name: string, bytes: Uint8Array | undefined): Write | null {
    const text = textOf(bytes)
    const write = this.#writes[Number(text.slice(name.length + 1))]
    return write !== undefined && text === contentOf(name, write) ? write : null
  }

  /** Returns the last write in the machine's live files, or null if a check fails. */
  #read({ host, name: machine }: Machine): Write | null {
    const writes = this.#names.map(name => this.#parse(name, host.volumes.get(name)))
    const [first = null] = writes
    if (first !== null && writes.every(write => write === first)) return first
    const found = this.#names.map(name => JSON.stringify(textOf(host.volumes.get(name))))
    this.#world.fail(
      'consistent-prefix',
      `the volumes on ${machine} are not from one instant: ${found.join(', ')}`,
    )
    return null
  }

  #open(machine: Machine): void {
    const world = this.#world
    const other = world.machines.find(each => containersOn(each).length > 0)
    if (other !== undefined)
      return world.fail(
        'single-writer',
        `a writer starts on ${machine.name}, and one still runs on ${other.name}`,
      )
    const found = this.#read(machine)
    if (found === null) return
    world.trace.event(machine.name, `opens the database at write ${found.number} of ${this.#head.number}`)
    if (found !== this.#head) this.#checkLoss(machine, found)
    else if (machine !== (this.#lastMachine ?? machine)) this.moveCount++
    this.#lastMachine = machine
    this.#write(machine, found)
  }

  #checkLoss(machine: Machine, found: Write): void {
    const world = this.#world
    const head = this.#head
    const kept = new Set(lineageOf(found))
    const lost = lineageOf(head).filter(write => !kept.has(write))
    // A second standby may still have a copy from before an earlier failover, which is a prefix of that history.
    const isPrefix = [head, ...this.#diverged].some(last => lineageOf(last).includes(found))
    if (!isPrefix) return world.fail('consistent-prefix', `write ${found.number} is in no history`)
    this.#diverged.add(head)
    const [consent] = this.#consents
    if (consent !== undefined) {
      this.failovers.manual++
      return consent.withdraw()
    }
    this.failovers.automatic++
    const lostMs = head.atMs - (lost.at(-1) ?? head).atMs
    this.lostMsMax = Math.max(this.lostMsMax, lostMs)
    // The age of a copy compares the wall clocks of two nodes.
    const clocks = world.machines.map(({ clock }) => clock.wallMs())
    const skewMs = Math.max(...clocks) - Math.min(...clocks)
    if (this.#maxDataLossMs === null || lostMs > this.#maxDataLossMs + skewMs)
      world.fail(
        'bounded-loss',
        `${machine.name} lacks ${Math.round(lostMs)} ms of writes, and maxDataLoss is ${this.#maxDataLossMs}`,
      )
  }

  #append(machine: Machine): void {
    const found = this.#read(machine)
    if (found === this.#head) this.#write(machine, found)
    else
      this.#world.fail('single-writer', `the files on ${machine.name} were replaced while their writer ran`)
  }

  #write({ host }: Machine, parent: Write): void {
    const write = { number: this.#writes.length, parent, atMs: this.#world.timeline.nowMs() }
    this.#writes.push(write)
    for (const name of this.#names) host.volumes.set(name, Buffer.from(contentOf(name, write)))
  }

  #isSetAside(name: string, write: Write): boolean {
    return [...this.#setAside.values()].some(sides =>
      [...sides.values()].some(bytes => this.#parse(name, bytes) === write),
    )
  }

  /** Set-aside data never changes, and the last write of every history is on some disk, live or set aside. */
  #checkRetention(): void {
    const world = this.#world
    for (const [{ volumeDisk, name }, known] of this.#setAside) {
      for (const [key, bytes] of known)
        if (volumeDisk.sides.get(key) !== bytes) world.fail('nothing-deleted', `${name} has lost ${key}`)
      for (const [key, bytes] of volumeDisk.sides) if (key.includes(' aside-')) known.set(key, bytes)
    }
    for (const write of [this.#head, ...this.#diverged])
      for (const name of this.#names) {
        const isLive = world.machines.some(({ host }) => this.#parse(name, host.volumes.get(name)) === write)
        if (!isLive && !this.#isSetAside(name, write))
          world.fail('nothing-deleted', `write ${write.number} to ${name} is on no disk`)
      }
  }
}
