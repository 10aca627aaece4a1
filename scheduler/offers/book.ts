/**
 * Resource offers, as in Mesos' two-level scheduling. The leader divides the free capacity of nodes among frameworks
 * and pending pods by dominant resource fairness (DRF), and sends each framework its part as offers. While an offer is
 * outstanding, its resources are held back from other pods and count towards the framework's share. Offers exist only
 * in the leader's memory, not in the Raft log, so a new leader starts with none.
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
import { FreeCapacity } from './free-capacity.ts'
import { heldCapacity } from './held-capacity.ts'
import { newOffers } from './new-offers.ts'
import { keyOf, type Offer, type OfferContext, type Subscriber } from './offer.ts'
import type { Offered } from './place.ts'
import { buildShareInput } from './share-input.ts'
import { UnusedGrants } from './unused-grants.ts'
import { type WaitingPods, waitingPods } from './waiting-pods.ts'

type Subscription = Pick<Subscriber, 'roles' | 'admits'> & { readonly suppressed: readonly string[] }

type Acceptance = Offer & {
  /** The workloads of the launched tasks. Null until they are committed to the log. */
  workloads: readonly string[] | null
}

/** An outstanding offer is rescinded after this time, so that no framework can hoard the cluster. */
const OFFER_MS_MAX = 60_000
/** The shorter offer timeout that applies while pods are pending. */
const CONTENDED_OFFER_MS_MAX = 2_000
/** The number of allocation steps per call. This many take a few milliseconds. */
const STEPS_MAX = 4

/** An allocation cycle in progress. It works on the state as it was when the cycle began. */
type Cycle = {
  readonly steps: Generator<void, readonly Share[]>
  readonly waiting: WaitingPods
}

/**
 * Whether a volume that was in use when the offer was made is free now. The offer is then rescinded, so that the next
 * one includes the volume.
 */
const hasFreedVolume = (state: State, { node, usedVolumes: before }: Offer): boolean => {
  if (before === undefined) return false
  const used = new Set(usedVolumes(state, node))
  return before.some(name => !used.has(name))
}

export class OfferBook {
  readonly #subscribers = new Map<string, Subscriber>()
  readonly #offers = new Map<string, Offer>()
  readonly #accepted = new Set<Acceptance>()
  readonly #unused = new UnusedGrants()
  /** By DRF consumer: the node whose free resources are held back until the consumer's large pod or task fits. */
  #awaited: ReadonlyMap<string, NodeId> = new Map()
  /** The resources that the last cycle granted to pending pods without placement constraints. */
  #granted: readonly Share[] = []
  #cycle: Cycle | null = null
  #prefix = ''
  #count = 0
  #onChange: (() => void) | null = null
  #opened = Promise.withResolvers<void>()

  /** Called when this node becomes the leader. `prefix` starts the id of each offer. */
  open(prefix: string, onChange: () => void): void {
    this.#prefix = prefix
    this.#onChange = onChange
    this.#opened.resolve()
  }

  close(): void {
    this.#onChange = null
    this.#opened = Promise.withResolvers()
    const subscribers = [...this.#subscribers.values()]
    this.#cycle = null
    this.#awaited = new Map()
    this.#granted = []
    for (const table of [this.#subscribers, this.#offers, this.#accepted, this.#unused]) table.clear()
    for (const { listener } of subscribers) listener({ type: 'end' })
  }

  get isOpen(): boolean {
    return this.#onChange !== null
  }

  /** Resolves when this node becomes the leader. */
  get opened(): Promise<void> {
    return this.#opened.promise
  }

  isSeeking(framework: string): boolean {
    return this.#subscribers.has(framework)
  }

  /** Subscribes a framework to offers. The returned function unsubscribes it and drops its offers. */
  seek(
    framework: string,
    { roles, suppressed, admits, listener }: Subscription & Pick<Subscriber, 'listener'>,
  ): () => void {
    this.#drop(framework)
    const subscriber: Subscriber = {
      roles,
      admits,
      suppressed: new Set(suppressed),
      refused: new Map(),
      listener,
    }
    this.#subscribers.set(framework, subscriber)
    // A cycle in progress may have allocated resources by the offer constraints of the framework's previous connection.
    if (admits !== undefined) this.#cycle = null
    this.#onChange?.()
    return () => {
      // `update` replaces the subscriber object but keeps its filter map, so that map identifies this subscription.
      if (this.#subscribers.get(framework)?.refused === subscriber.refused) this.#drop(framework)
    }
  }

  /** Changes a framework's subscription, and rescinds the offers for roles that it no longer has. */
  update(framework: string, { roles, suppressed, admits }: Subscription): void {
    const subscriber = this.#subscribers.get(framework)
    if (subscriber === undefined) return
    this.#subscribers.set(framework, { ...subscriber, roles, admits, suppressed: new Set(suppressed) })
    for (const offer of this.offersOf(framework).filter(({ role }) => !roles.includes(role))) {
      this.#offers.delete(offer.id)
      subscriber.listener({ type: 'rescind', offer })
    }
    // Discards the cycle in progress, which uses the previous subscription.
    this.#cycle = null
    this.#onChange?.()
  }

  #drop(framework: string): void {
    this.#subscribers.delete(framework)
    for (const offer of this.#offers.values())
      if (offer.framework === framework) this.#offers.delete(offer.id)
    this.#onChange?.()
  }

  /** Removes and returns the given offers. If any of them is no longer valid, removes none and returns null. */
  take(framework: string, ids: readonly string[]): readonly Offer[] | null {
    const offers = [...new Set(ids)].map(id => this.#offers.get(id))
    if (!offers.every(offer => offer?.framework === framework)) return null
    for (const id of ids) this.#offers.delete(id)
    return offers as readonly Offer[]
  }

  /**
   * Declines resources until `untilMs`, by setting Mesos offer filters. Call it after each `take`, with the unused
   * remainder of the offers.
   */
  refuse(offers: readonly Offer[], untilMs: number): void {
    for (const { framework, role, node, resources, reservationIndex } of offers) {
      const filter = { resources, untilMs, ...(reservationIndex === undefined ? {} : { reservationIndex }) }
      this.#subscribers.get(framework)?.refused.set(keyOf(role, node), filter)
    }
    this.#onChange?.()
  }

  /**
   * Holds resources for launched tasks until their pods are placed. Call the returned function with the tasks'
   * workloads, or with an empty list if the launch failed.
   */
  accept(offer: Offer, resources: Resources): (workloads: readonly string[]) => void {
    const acceptance: Acceptance = { ...offer, resources, workloads: null }
    this.#accepted.add(acceptance)
    return workloads => {
      acceptance.workloads = workloads
      this.#onChange?.()
    }
  }

  /** Stops offers for the given roles, or for all of the framework's roles if the list is empty. */
  suppress(framework: string, roles: readonly string[]): void {
    const subscriber = this.#subscribers.get(framework)
    for (const role of roles.length > 0 ? roles : (subscriber?.roles ?? [])) subscriber?.suppressed.add(role)
  }

  /** Undoes `suppress`, and also clears the decline filters of these roles. */
  revive(framework: string, roles: readonly string[]): void {
    const subscriber = this.#subscribers.get(framework)
    if (subscriber === undefined) return
    const revived = new Set(roles.length > 0 ? roles : subscriber.roles)
    for (const role of revived) subscriber.suppressed.delete(role)
    for (const key of subscriber.refused.keys())
      if (revived.has(key.slice(key.indexOf(' ') + 1))) subscriber.refused.delete(key)
    this.#onChange?.()
  }

  offersOf(framework: string): readonly Offer[] {
    return [...this.#offers.values()].filter(offer => offer.framework === framework)
  }

  /**
   * Rescinds stale offers and makes new ones from free capacity. Returns what placement must leave free, or undefined
   * if there are no subscribers and no accepted offers.
   */
  renew(context: OfferContext): Offered | undefined {
    if (this.#subscribers.size === 0 && this.#accepted.size === 0) return undefined
    this.#release(context.state)
    const waiting = waitingPods(context.state, namespace => this.#subscribers.has(namespace))
    this.#rescind(context, waiting)
    this.#allocate(context, waiting)
    return {
      ...heldCapacity(context.nodes, this.#capacityOf(context).held(), this.#granted, this.#awaited.values()),
      isOwn: workload => this.#subscribers.has(namespaceOf(workload)) || this.#isAccepted(workload),
    }
  }

  #isAccepted(workload: string): boolean {
    const framework = namespaceOf(workload)
    return this.#accepted.values().some(acceptance => acceptance.framework === framework)
  }

  /** Releases the resources held for tasks whose pods have been placed or whose workloads were removed. */
  #release(state: State): void {
    for (const acceptance of this.#accepted) {
      const isWaiting = (name: string): boolean =>
        state.workloads.has(name) && podsOfWorkload(state, name).length === 0
      if (acceptance.workloads !== null && !acceptance.workloads.some(isWaiting))
        this.#accepted.delete(acceptance)
    }
  }

  #rescind({ nodes, nowMs, state }: OfferContext, waiting: ReadonlyMap<string, unknown>): void {
    const msMax = waiting.size > 0 ? CONTENDED_OFFER_MS_MAX : OFFER_MS_MAX
    const room = new FreeCapacity(state, nodes, this.#accepted)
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
      this.#subscribers.get(offer.framework)?.listener({ type: 'rescind', offer })
    }
  }

  /**
   * Advances the allocation cycle. In a large cluster a cycle spans several calls, because each call blocks the leader.
   */
  #allocate(context: OfferContext, waiting: WaitingPods): void {
    this.#cycle ??= this.#begin(context, waiting)
    if (this.#cycle === null) {
      this.#granted = []
      return this.#offer(context, [])
    }
    for (let count = 0; count < STEPS_MAX; count++) {
      const step = this.#cycle.steps.next()
      if (step.done !== true) continue
      const cycle = this.#cycle
      this.#cycle = null
      return this.#makeOffers(context, cycle, step.value)
    }
    this.#onChange?.()
  }

  /** Starts an allocation cycle. Returns null if no node has free resources. */
  #begin(context: OfferContext, waiting: WaitingPods): Cycle | null {
    const input = buildShareInput(context, this.#capacityOf(context), {
      subscribers: this.#subscribers,
      offers: this.#offers.values(),
      accepted: this.#accepted,
      waiting,
      awaited: this.#awaited,
      unused: this.#unused,
    })
    return input === null ? null : { steps: shareSteps(input), waiting }
  }

  #capacityOf({ state, nodes }: OfferContext): FreeCapacity {
    return new FreeCapacity(state, nodes, [...this.#accepted, ...this.#offers.values()])
  }

  #makeOffers(context: OfferContext, { waiting }: Cycle, shares: readonly Share[]): void {
    const {
      awaited = [],
      pods = [],
      frameworks = [],
    } = Object.groupBy(shares, ({ consumer, isAwaited }) =>
      isAwaited ? 'awaited' : waiting.has(consumer) ? 'pods' : 'frameworks',
    )
    this.#granted = pods.filter(({ consumer, pod = 0 }) => !waiting.get(consumer)?.[pod]?.isBound)
    this.#awaited = new Map(awaited.map(({ consumer, node }) => [consumer, node]))
    this.#unused.note(pods, context.nowMs, startsByTenant(context.state))
    this.#offer(context, frameworks)
  }

  /** Turns the frameworks' shares into offers, and sends them to the subscribers. */
  #offer(context: OfferContext, shares: readonly Share[]): void {
    const made: Offer[] = []
    const taken = [...this.#accepted, ...this.#offers.values()]
    for (const found of newOffers(context, shares, { subscribers: this.#subscribers, taken })) {
      const offer = { id: `${this.#prefix}-O${++this.#count}`, ...found }
      this.#offers.set(offer.id, offer)
      made.push(offer)
    }
    for (const [framework, offers] of Map.groupBy(made, offer => offer.framework))
      this.#subscribers.get(framework)?.listener({ type: 'offers', offers })
  }
}
