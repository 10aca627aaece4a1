/** Keeps those addresses and ports open where services and pods want to be reached. */
import { isLoopback } from '../../../scheduler/index.ts'
import type { Clock } from '../../async/clock.ts'
import { Detours } from './detours.ts'
import { type Bind, type ListenAddress, type Opening, openListener } from './opening.ts'
import {
  doCollide,
  type Entrance,
  isWide,
  type Machine,
  type PlannedListener,
  type Protocol,
  planListeners,
} from './plan.ts'
import { portInUse, problemsOf } from './problem.ts'

export type ListenersParts = {
  readonly clock: Clock
  readonly bind: (place: ListenAddress, find: () => PlannedListener | undefined) => ReturnType<Bind>
  /** The answers of `holds` have changed. */
  onPorts(): void
}

/** Addresses come and go with interfaces, and nobody says so. */
const ADDRESSES_EVERY_MS = 10_000
/** A cluster can have thousands of services. The event loop is free between two groups. */
const GROUP = 32
const GROUP_EVERY_MS = 4

export class Listeners {
  readonly #parts: ListenersParts
  #machine: Omit<Machine, 'sharedPorts'> | null = null
  #entrances: readonly Entrance[] = []
  #places: ReadonlyMap<string, PlannedListener> = new Map()
  readonly #openings = new Map<string, Opening>()
  readonly #sharedPorts = new Set<number>()
  /** Rules are made for all services at once. Null: something has changed. */
  #held: ReadonlySet<string> | null = null
  readonly detours: Detours
  #cancelCheck = (): void => undefined

  constructor(parts: ListenersParts) {
    this.#parts = parts
    this.detours = new Detours(parts.onPorts)
  }

  update(machine: Omit<Machine, 'sharedPorts'>, entrances: readonly Entrance[]): void {
    const isSame = machine.address === this.#machine?.address && areSame(entrances, this.#entrances)
    this.#machine = machine
    if (isSame) return
    this.#entrances = entrances
    const ports = new Set(entrances.map(({ port }) => port))
    for (const port of this.#sharedPorts) if (!ports.has(port)) this.#sharedPorts.delete(port)
    this.#arrange()
  }

  holds(port: number, protocol: Protocol): boolean {
    this.#held ??= this.#findHeld()
    return this.#held.has(`${port}/${protocol}`)
  }

  /** Published ports that are open at all of their places. */
  #findHeld(): ReadonlySet<string> {
    const published = [...this.#places].filter(([, { isPublished }]) => isPublished)
    const portsOf = (places: typeof published) =>
      new Set(places.map(([, { port, protocol }]) => `${port}/${protocol}`))
    return portsOf(published).difference(
      portsOf(published.filter(([key]) => this.#openings.get(key)?.isOpen() !== true)),
    )
  }

  /** Resolves when it has tried to open all published ports. */
  async tried(): Promise<void> {
    // A port that something has on one address is then tried on each of the others.
    for (const _round of ['all addresses', 'each address']) {
      const published = [...this.#places].filter(([, { isPublished }]) => isPublished)
      await Promise.all(published.map(([key]) => this.#openings.get(key)?.tried))
    }
  }

  /** Throws E_PORT_IN_USE when one of them can't be opened at the first try. */
  async opened(entrances: readonly Entrance[]): Promise<void> {
    for (const { place, tried } of [...this.#openings.values()])
      if (!place.isIpv6Only && entrances.some(entrance => doCollide(entrance, place))) {
        const error = await tried
        if (error !== null) throw portInUse(place, error)
      }
  }

  problems(isOwn: (address: string) => boolean): readonly string[] {
    return problemsOf(
      [...this.#openings.values()].filter(({ place }) => !this.detours.has(place)),
      isOwn,
    )
  }

  close(): void {
    this.#cancelCheck()
    for (const opening of this.#openings.values()) this.#close(opening)
    this.#openings.clear()
    this.#places = new Map()
  }

  readonly #arrange = (): void => {
    if (this.#machine === null) return
    const { clock, bind } = this.#parts
    this.#places = planListeners({ ...this.#machine, sharedPorts: this.#sharedPorts }, this.#entrances)
    // A port can't be opened for all addresses while it is open on a single one.
    for (const [key, opening] of this.#openings)
      if (!this.#places.has(key)) {
        this.#openings.delete(key)
        this.#close(opening)
      }
    let count = 0
    for (const [key, place] of this.#places) {
      if (this.#openings.has(key)) continue
      const find = (): PlannedListener | undefined => this.#places.get(key)
      const opening = openListener(place, {
        bind: () => bind(place, find),
        clock,
        delayMs: Math.floor(count++ / GROUP) * GROUP_EVERY_MS,
        onChange: refusal => this.#changed(place, refusal, other => bind(other, find)),
      })
      this.#openings.set(key, opening)
    }
    this.#held = null
    this.#cancelCheck()
    const isListed =
      !isLoopback(this.#machine.address) &&
      [...this.#places.values()].some(({ isPublished, host }) => isPublished && !isWide(host))
    if (isListed) this.#cancelCheck = clock.after(ADDRESSES_EVERY_MS, this.#arrange)
  }

  #close(opening: Opening): void {
    opening.close()
    this.detours.close(opening.place)
  }

  #changed(place: PlannedListener, refusal: NodeJS.ErrnoException | null, bind: Bind): void {
    this.#held = null
    const { host, port, isVirtual } = place
    const gateway = this.#machine?.gateway ?? null
    const isTaken = refusal?.code === 'EADDRINUSE'
    if (isVirtual && isTaken && gateway !== null) void this.detours.open(place, gateway, bind)
    else this.detours.close(place)
    if (isWide(host) && isTaken && !place.isIpv6Only) {
      this.#sharedPorts.add(port)
      this.#arrange()
    }
    this.#parts.onPorts()
  }
}

const areSame = (a: readonly Entrance[], b: readonly Entrance[]): boolean =>
  a.length === b.length &&
  a.every((one, position) => {
    const other = b[position]!
    return (
      one.route === other.route &&
      one.port === other.port &&
      one.host === other.host &&
      one.protocol === other.protocol
    )
  })
