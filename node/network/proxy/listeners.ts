/** Reconciles the proxy's listening sockets with the addresses and ports that services, pods and sites need. */
import { isLoopback } from '../../../scheduler/index.ts'
import type { Clock } from '../../async/clock.ts'
import { Detours } from './detours.ts'
import { type Bind, type ListenAddress, type Opening, openListener } from './opening.ts'
import {
  doCollide,
  type Frontend,
  isWildcard,
  type Machine,
  type PlannedListener,
  type Protocol,
  planListeners,
} from './plan.ts'
import { portInUse, problemsOf } from './problem.ts'

export type ListenersParts = {
  readonly clock: Clock
  readonly bind: (place: ListenAddress, find: () => PlannedListener | undefined) => ReturnType<Bind>
  /** Called when the results of `holds` have changed. */
  onPorts(): void
}

/** The machine's addresses are polled, because there is no notification when interfaces change. */
const ADDRESS_POLL_MS = 10_000
/** Listeners are bound in batches of this size, so that thousands of services do not block the event loop. */
const BATCH_SIZE = 32
const BATCH_DELAY_MS = 4

export class Listeners {
  readonly #parts: ListenersParts
  #machine: Omit<Machine, 'sharedPorts'> | null = null
  #entrances: readonly Frontend[] = []
  #planned: ReadonlyMap<string, PlannedListener> = new Map()
  readonly #openings = new Map<string, Opening>()
  readonly #sharedPorts = new Set<number>()
  /**
   * Caches the bound published ports, because kernel rules query them for all services at once. Null after a change.
   */
  #held: ReadonlySet<string> | null = null
  readonly detours: Detours
  #cancelCheck = (): void => undefined

  constructor(parts: ListenersParts) {
    this.#parts = parts
    this.detours = new Detours(parts.onPorts)
  }

  update(machine: Omit<Machine, 'sharedPorts'>, frontends: readonly Frontend[]): void {
    const isSame = machine.address === this.#machine?.address && areSame(frontends, this.#entrances)
    this.#machine = machine
    if (isSame) return
    this.#entrances = frontends
    const ports = new Set(frontends.map(({ port }) => port))
    for (const port of this.#sharedPorts) if (!ports.has(port)) this.#sharedPorts.delete(port)
    this.#reconcile()
  }

  holds(port: number, protocol: Protocol): boolean {
    this.#held ??= this.#findHeld()
    return this.#held.has(`${port}/${protocol}`)
  }

  /** Returns the published ports that are bound on all of their addresses. */
  #findHeld(): ReadonlySet<string> {
    const published = [...this.#planned].filter(([, { isPublished }]) => isPublished)
    const portsOf = (listeners: typeof published) =>
      new Set(listeners.map(([, { port, protocol }]) => `${port}/${protocol}`))
    return portsOf(published).difference(
      portsOf(published.filter(([key]) => this.#openings.get(key)?.isOpen() !== true)),
    )
  }

  /** Resolves when a bind has been attempted for every published port. */
  async tried(): Promise<void> {
    // Two rounds: if the wildcard bind fails because the port is in use on one address, each address is then bound
    // separately.
    for (const _round of ['all addresses', 'each address']) {
      const published = [...this.#planned].filter(([, { isPublished }]) => isPublished)
      await Promise.all(published.map(([key]) => this.#openings.get(key)?.tried))
    }
  }

  /** Throws E_PORT_IN_USE if the first attempt to bind one of these frontends fails. */
  async opened(frontends: readonly Frontend[]): Promise<void> {
    for (const { place, tried } of [...this.#openings.values()])
      if (!place.isIpv6Only && frontends.some(entrance => doCollide(entrance, place))) {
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
    this.#planned = new Map()
  }

  readonly #reconcile = (): void => {
    if (this.#machine === null) return
    const { clock, bind } = this.#parts
    this.#planned = planListeners({ ...this.#machine, sharedPorts: this.#sharedPorts }, this.#entrances)
    // Close obsolete listeners first, because a wildcard bind fails while the port is bound on a specific address.
    for (const [key, opening] of this.#openings)
      if (!this.#planned.has(key)) {
        this.#openings.delete(key)
        this.#close(opening)
      }
    let count = 0
    for (const [key, place] of this.#planned) {
      if (this.#openings.has(key)) continue
      const find = (): PlannedListener | undefined => this.#planned.get(key)
      const opening = openListener(place, {
        bind: () => bind(place, find),
        clock,
        delayMs: Math.floor(count++ / BATCH_SIZE) * BATCH_DELAY_MS,
        onChange: refusal => this.#changed(place, refusal, other => bind(other, find)),
      })
      this.#openings.set(key, opening)
    }
    this.#held = null
    this.#cancelCheck()
    const isListed =
      !isLoopback(this.#machine.address) &&
      [...this.#planned.values()].some(({ isPublished, host }) => isPublished && !isWildcard(host))
    if (isListed) this.#cancelCheck = clock.after(ADDRESS_POLL_MS, this.#reconcile)
  }

  #close(opening: Opening): void {
    opening.close()
    this.detours.close(opening.place)
  }

  #changed(place: PlannedListener, refusal: NodeJS.ErrnoException | null, bind: Bind): void {
    this.#held = null
    const { host, port, isVirtual } = place
    const gateway = this.#machine?.gateway ?? null
    const isInUse = refusal?.code === 'EADDRINUSE'
    if (isVirtual && isInUse && gateway !== null) void this.detours.open(place, gateway, bind)
    else this.detours.close(place)
    if (isWildcard(host) && isInUse && !place.isIpv6Only) {
      this.#sharedPorts.add(port)
      this.#reconcile()
    }
    this.#parts.onPorts()
  }
}

const areSame = (a: readonly Frontend[], b: readonly Frontend[]): boolean =>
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
