/**
 * The offers of the leader: free room of nodes that frameworks may take. The log has none of them, so a new leader begins with new ones.
 * While a framework thinks about an offer, its room is held, and counts as used by it.
 */

import type { Resources } from '../model/container.ts'
import type { NodeId } from '../model/node.ts'
import { namespaceOf } from '../names/namespace.ts'
import { takesNewPods } from '../rules/nodes/capacity.ts'
import { reservationIndexOf, usedVolumes } from '../share/reservations.ts'
import { shareSteps } from '../share/share-out.ts'
import type { Share } from '../share/tenant.ts'
import { startsByTenant } from '../share/tenants.ts'
import type { State } from '../state/state.ts'
import { podsOfWorkload } from '../state/tables.ts'
import { heldRoom } from './held-room.ts'
import { newOffers } from './new-offers.ts'
import { keyOf, type Offer, type Seeker, type Standing } from './offer.ts'
import type { Offered } from './place.ts'
import { FreeRoom } from './room.ts'
import { buildShareInput } from './share-input.ts'
import { UnusedRoom } from './unused-room.ts'
import { type WaitingPods, waitingPods } from './waiting-pods.ts'

type Wishes = Pick<Seeker, 'roles' | 'admits'> & { readonly suppressed: readonly string[] }

type Acceptance = Offer & {
  /** Null: they are not in the log yet. */
  workloads: readonly string[] | null
}

/** Whoever keeps offers longer than this loses them, so that nobody can hoard the cluster. */
const OFFER_MS_MAX = 60_000
/** Offers that others wait for. */
const WANTED_OFFER_MS_MAX = 2_000
/** Of a cycle, in one call: some milliseconds. */
const STEPS_MAX = 4

/** It is made from the state of its beginning. */
type Cycle = {
  readonly steps: Generator<void, readonly Share[]>
  readonly waiting: WaitingPods
}

/** The next offer has the volume. */
const hasFreedVolume = (state: State, { node, usedVolumes: before }: Offer): boolean => {
  if (before === undefined) return false
  const used = new Set(usedVolumes(state, node))
  return before.some(name => !used.has(name))
}

export class OfferBook {
  readonly #seekers = new Map<string, Seeker>()
  readonly #offers = new Map<string, Offer>()
  readonly #accepted = new Set<Acceptance>()
  readonly #unused = new UnusedRoom()
  /** By taker: the node that keeps what is free for its large pod or task. */
  #awaited: ReadonlyMap<string, NodeId> = new Map()
  /** What the last cycle has left to pods that may start anywhere. */
  #granted: readonly Share[] = []
  #cycle: Cycle | null = null
  #prefix = ''
  #count = 0
  #onChange: (() => void) | null = null
  #opened = Promise.withResolvers<void>()

  /** Called when this node begins to lead. `prefix`: of the ids of its offers. */
  open(prefix: string, onChange: () => void): void {
    this.#prefix = prefix
    this.#onChange = onChange
    this.#opened.resolve()
  }

  close(): void {
    this.#onChange = null
    this.#opened = Promise.withResolvers()
    const seekers = [...this.#seekers.values()]
    this.#cycle = null
    this.#awaited = new Map()
    this.#granted = []
    for (const table of [this.#seekers, this.#offers, this.#accepted, this.#unused]) table.clear()
    for (const { listener } of seekers) listener({ type: 'end' })
  }

  get isOpen(): boolean {
    return this.#onChange !== null
  }

  /** Resolves when this node leads. */
  get opened(): Promise<void> {
    return this.#opened.promise
  }

  isSeeking(framework: string): boolean {
    return this.#seekers.has(framework)
  }

  /** The returned function ends it, and its offers. */
  seek(
    framework: string,
    { roles, suppressed, admits, listener }: Wishes & Pick<Seeker, 'listener'>,
  ): () => void {
    this.#drop(framework)
    const seeker: Seeker = {
      roles,
      admits,
      suppressed: new Set(suppressed),
      refused: new Map(),
      listener,
    }
    this.#seekers.set(framework, seeker)
    // A cycle in progress may have shares for its former connection, which had other constraints.
    if (admits !== undefined) this.#cycle = null
    this.#onChange?.()
    return () => {
      // `update` replaces the seeker, and keeps its filters.
      if (this.#seekers.get(framework)?.refused === seeker.refused) this.#drop(framework)
    }
  }

  /** Rescinds the offers for roles that the framework has left. */
  update(framework: string, { roles, suppressed, admits }: Wishes): void {
    const seeker = this.#seekers.get(framework)
    if (seeker === undefined) return
    this.#seekers.set(framework, { ...seeker, roles, admits, suppressed: new Set(suppressed) })
    for (const offer of this.offersOf(framework).filter(({ role }) => !roles.includes(role))) {
      this.#offers.delete(offer.id)
      seeker.listener({ type: 'rescind', offer })
    }
    // A cycle in progress has the former wishes.
    this.#cycle = null
    this.#onChange?.()
  }

  #drop(framework: string): void {
    this.#seekers.delete(framework)
    for (const offer of this.#offers.values())
      if (offer.framework === framework) this.#offers.delete(offer.id)
    this.#onChange?.()
  }

  /** Null: one of them is not valid any more. Then none is taken. */
  take(framework: string, ids: readonly string[]): readonly Offer[] | null {
    const offers = [...new Set(ids)].map(id => this.#offers.get(id))
    if (!offers.every(offer => offer?.framework === framework)) return null
    for (const id of ids) this.#offers.delete(id)
    return offers as readonly Offer[]
  }

  /** Call it after each `take`, with what is left of the offers. */
  refuse(offers: readonly Offer[], untilMs: number): void {
    for (const { framework, role, node, resources, reservationIndex } of offers) {
      const filter = { resources, untilMs, ...(reservationIndex === undefined ? {} : { reservationIndex }) }
      this.#seekers.get(framework)?.refused.set(keyOf(role, node), filter)
    }
    this.#onChange?.()
  }

  /** Holds room for tasks until their pods have it. The returned function tells their workloads, none of them when the launch has failed. */
  accept(offer: Offer, resources: Resources): (workloads: readonly string[]) => void {
    const acceptance: Acceptance = { ...offer, resources, workloads: null }
    this.#accepted.add(acceptance)
    return workloads => {
      acceptance.workloads = workloads
      this.#onChange?.()
    }
  }

  /** Absent roles: all. */
  suppress(framework: string, roles: readonly string[]): void {
    const seeker = this.#seekers.get(framework)
    for (const role of roles.length > 0 ? roles : (seeker?.roles ?? [])) seeker?.suppressed.add(role)
  }

  /** Forgets what it has refused, too. */
  revive(framework: string, roles: readonly string[]): void {
    const seeker = this.#seekers.get(framework)
    if (seeker === undefined) return
    const revived = new Set(roles.length > 0 ? roles : seeker.roles)
    for (const role of revived) seeker.suppressed.delete(role)
    for (const key of seeker.refused.keys())
      if (revived.has(key.slice(key.indexOf(' ') + 1))) seeker.refused.delete(key)
    this.#onChange?.()
  }

  offersOf(framework: string): readonly Offer[] {
    return [...this.#offers.values()].filter(offer => offer.framework === framework)
  }

  /** Ends old offers, and makes new ones of what is free. Undefined: nobody seeks any. */
  renew(standing: Standing): Offered | undefined {
    if (this.#seekers.size === 0 && this.#accepted.size === 0) return undefined
    this.#release(standing.state)
    const waiting = waitingPods(standing.state, namespace => this.#seekers.has(namespace))
    this.#rescind(standing, waiting)
    this.#shareOut(standing, waiting)
    return {
      ...heldRoom(standing.nodes, this.#roomIn(standing).held(), this.#granted, this.#awaited.values()),
      isOwn: workload => this.#seekers.has(namespaceOf(workload)) || this.#isAccepted(workload),
    }
  }

  #isAccepted(workload: string): boolean {
    const framework = namespaceOf(workload)
    return this.#accepted.values().some(acceptance => acceptance.framework === framework)
  }

  /** Tasks whose pods have their room now, or that are gone. */
  #release(state: State): void {
    for (const acceptance of this.#accepted) {
      const isWaiting = (name: string): boolean =>
        state.workloads.has(name) && podsOfWorkload(state, name).length === 0
      if (acceptance.workloads !== null && !acceptance.workloads.some(isWaiting))
        this.#accepted.delete(acceptance)
    }
  }

  #rescind({ nodes, nowMs, state }: Standing, waiting: ReadonlyMap<string, unknown>): void {
    const msMax = waiting.size > 0 ? WANTED_OFFER_MS_MAX : OFFER_MS_MAX
    const room = new FreeRoom(state, nodes, this.#accepted)
    for (const offer of this.#offers.values()) {
      const isOver =
        nowMs - offer.atMs > msMax ||
        !takesNewPods(state.nodes.get(offer.node)) ||
        offer.reservationIndex !== reservationIndexOf(state, offer) ||
        hasFreedVolume(state, offer)
      if (!isOver && room.has(offer)) {
        room.take(offer)
        continue
      }
      this.#offers.delete(offer.id)
      this.#seekers.get(offer.framework)?.listener({ type: 'rescind', offer })
    }
  }

  /** In a large cluster it takes several calls, because the leader does nothing else meanwhile. */
  #shareOut(standing: Standing, waiting: WaitingPods): void {
    this.#cycle ??= this.#begin(standing, waiting)
    if (this.#cycle === null) {
      this.#granted = []
      return this.#offer(standing, [])
    }
    for (let count = 0; count < STEPS_MAX; count++) {
      const step = this.#cycle.steps.next()
      if (step.done !== true) continue
      const cycle = this.#cycle
      this.#cycle = null
      return this.#makeOffers(standing, cycle, step.value)
    }
    this.#onChange?.()
  }

  /** Null: nothing is free. */
  #begin(standing: Standing, waiting: WaitingPods): Cycle | null {
    const input = buildShareInput(standing, this.#roomIn(standing), {
      seekers: this.#seekers,
      offers: this.#offers.values(),
      accepted: this.#accepted,
      waiting,
      awaited: this.#awaited,
      unused: this.#unused,
    })
    return input === null ? null : { steps: shareSteps(input), waiting }
  }

  #roomIn({ state, nodes }: Standing): FreeRoom {
    return new FreeRoom(state, nodes, [...this.#accepted, ...this.#offers.values()])
  }

  #makeOffers(standing: Standing, { waiting }: Cycle, shares: readonly Share[]): void {
    const {
      awaited = [],
      pods = [],
      frameworks = [],
    } = Object.groupBy(shares, ({ taker, isAwaited }) =>
      isAwaited ? 'awaited' : waiting.has(taker) ? 'pods' : 'frameworks',
    )
    this.#granted = pods.filter(({ taker, pod = 0 }) => !waiting.get(taker)?.[pod]?.isBound)
    this.#awaited = new Map(awaited.map(({ taker, node }) => [taker, node]))
    this.#unused.note(pods, standing.nowMs, startsByTenant(standing.state))
    this.#offer(standing, frameworks)
  }

  /** `shares`: of frameworks. */
  #offer(standing: Standing, shares: readonly Share[]): void {
    const made = new Map<string, Offer[]>()
    const taken = [...this.#accepted, ...this.#offers.values()]
    for (const found of newOffers(standing, shares, { seekers: this.#seekers, taken })) {
      const offer = { id: `${this.#prefix}-O${++this.#count}`, ...found }
      this.#offers.set(offer.id, offer)
      const others = made.get(offer.framework)
      if (others) others.push(offer)
      else made.set(offer.framework, [offer])
    }
    for (const [framework, offers] of made) this.#seekers.get(framework)?.listener({ type: 'offers', offers })
  }
}
