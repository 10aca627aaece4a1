/**
 * This node's table of the other members: their state, last contact and probe schedule, and random selection among
 * them.
 */
import { HashTree } from './hash-tree.ts'
import { isRunning, type Member, type MemberState, type NodeId } from './member.ts'
import { computeNeighbours } from './neighbours.ts'

type DueProbe = { readonly id: NodeId; readonly sinceMs: number; readonly dueMs: number }

export class Peers {
  readonly #self: NodeId
  readonly #random: () => number
  readonly #members = new Map<NodeId, Member>()
  readonly #counts: Record<MemberState, number> = { alive: 0, suspect: 0, dead: 0, left: 0 }
  /** Updated incrementally, so that comparing member lists takes constant time. */
  readonly digest = new HashTree()
  /** When each peer last sent anything to this node. */
  readonly #heardMs = new Map<NodeId, number>()
  /**
   * The probe schedule: when each peer was last heard from or probed, and after how many rounds its next probe is due.
   */
  readonly #schedule = new Map<NodeId, { readonly sinceMs: number; readonly rounds: number }>()
  /** When each peer joined or rejoined. Recorded only while this node is running. */
  readonly #arrivedMs = new Map<NodeId, number>()
  readonly #roundTripsMs = new Map<NodeId, number>()
  /** The member ids in arbitrary order, for random sampling. */
  readonly #ids: NodeId[] = []
  /** Caches the result of `all`. Reset to null on every change. */
  #sorted: Member[] | null = null
  /** Caches `neighbours`. Reset to null when the set of running members changes. */
  #neighbours: ReadonlySet<NodeId> | null = null

  constructor(self: NodeId, random: () => number) {
    this.#self = self
    this.#random = random
  }

  get(id: NodeId): Member | undefined {
    return this.#members.get(id)
  }

  has(id: NodeId): boolean {
    return this.#members.has(id)
  }

  /** Whether the member is alive or suspect. */
  isRunning(id: NodeId): boolean {
    const known = this.#members.get(id)
    return known !== undefined && isRunning(known)
  }

  get size(): number {
    return this.#members.size
  }

  get aliveCount(): number {
    return this.#counts.alive
  }

  get deadCount(): number {
    return this.#counts.dead
  }

  get runningCount(): number {
    return this.#counts.alive + this.#counts.suspect
  }

  /** All other members, sorted by id. */
  all(): readonly Member[] {
    this.#sorted ??= [...this.#members.values()].sort((a, b) => (a.id < b.id ? -1 : 1))
    return this.#sorted
  }

  /** The members that this node probes and gossips with. In a small cluster these are all running members. */
  get neighbours(): ReadonlySet<NodeId> {
    this.#neighbours ??= computeNeighbours(this.#self, this.#runningIds(this.#self))
    return this.#neighbours
  }

  get isFullMesh(): boolean {
    return this.neighbours.size === this.runningCount
  }

  set(member: Member): void {
    const before = this.#members.get(member.id)
    if (isRunning(member) !== (before !== undefined && isRunning(before))) this.#neighbours = null
    if (before === undefined) this.#ids.push(member.id)
    else this.#removeFromSums(before)
    this.#counts[member.state]++
    this.digest.add(member)
    this.#members.set(member.id, member)
    this.#sorted = null
  }

  forget(id: NodeId): void {
    const known = this.#members.get(id)
    if (known === undefined) return
    this.#removeFromSums(known)
    this.#members.delete(id)
    this.#heardMs.delete(id)
    this.#schedule.delete(id)
    this.#arrivedMs.delete(id)
    this.#roundTripsMs.delete(id)
    this.#neighbours = null
    this.#ids.splice(this.#ids.indexOf(id), 1)
    this.#sorted = null
  }

  /** Records that a peer has sent something. Duplicate and out-of-order times are harmless. */
  hear(id: NodeId, atMs: number): void {
    if (!this.#members.has(id) || this.silentMs(id, atMs) <= 0) return
    this.#heardMs.set(id, atMs)
    this.postpone(id, atMs)
  }

  /** Milliseconds since the peer last sent anything to this node, or Infinity if it never did. */
  silentMs(id: NodeId, nowMs: number): number {
    return nowMs - (this.#heardMs.get(id) ?? Number.NEGATIVE_INFINITY)
  }

  /**
   * Updates the round-trip estimate. It falls at once but rises slowly, because a lost message or a busy process can
   * delay a single ack.
   */
  noteRoundTrip(id: NodeId, ms: number): void {
    if (!this.#members.has(id)) return
    const before = this.#roundTripsMs.get(id) ?? ms
    this.#roundTripsMs.set(id, Math.min(ms, before + (ms - before) * ROUND_TRIP_SHARE))
  }

  /**
   * The time to add to probe timeouts for a distant peer: its round trip beyond what the presets assume. 0 on a LAN.
   */
  extraMs(id: NodeId): number {
    const ms = this.#roundTripsMs.get(id) ?? 0
    return Math.min(EXTRA_MS_MAX, Math.max(0, ms - NEAR_MS_MAX))
  }

  noteArrival(id: NodeId, atMs: number): void {
    this.#arrivedMs.set(id, atMs)
  }

  hasArrivedSince(id: NodeId, sinceMs: number): boolean {
    return (this.#arrivedMs.get(id) ?? Number.NEGATIVE_INFINITY) > sinceMs
  }

  /** Whether the member joined after `sinceMs` and has sent nothing yet, which means that it is still starting. */
  isStarting(id: NodeId, sinceMs: number): boolean {
    return (
      this.hasArrivedSince(id, sinceMs) && !this.#heardMs.has(id) && this.#members.get(id)?.incarnation === 0
    )
  }

  /**
   * Schedules the peer's next probe about one round after `sinceMs`. Does nothing if the schedule already starts later.
   */
  postpone(id: NodeId, sinceMs: number): void {
    if (sinceMs <= (this.#schedule.get(id)?.sinceMs ?? Number.NEGATIVE_INFINITY)) return
    this.#schedule.set(id, { sinceMs, rounds: ROUNDS_MIN + this.#random() * ROUNDS_SPAN })
  }

  /**
   * Returns the neighbour whose next probe is due first. A round lasts one probe interval per neighbour. Any message
   * from a peer postpones its probe, so each pair of neighbours exchanges one probe per round.
   */
  nextDue(intervalMs: number, nowMs: number): DueProbe | null {
    const roundMs = intervalMs * this.neighbours.size
    let nextDue: DueProbe | null = null
    for (const id of this.neighbours) {
      // A new neighbour gets a random offset in the round, so that many new ones are not due at once.
      if (!this.#schedule.has(id)) this.postpone(id, nowMs - this.#random() * roundMs)
      const { sinceMs, rounds } = this.#schedule.get(id)!
      const dueMs = sinceMs + rounds * roundMs
      if (nextDue === null || dueMs < nextDue.dueMs) nextDue = { id, sinceMs, dueMs }
    }
    return nextDue
  }

  /** Picks up to `count` distinct matching members at random. */
  pick(count: number, matches: (member: Member) => boolean): Member[] {
    return this.#sample(count, matches) ?? this.#shuffled(this.all().filter(matches)).slice(0, count)
  }

  /** Like `pick`, but only among neighbours, which are already connected. */
  pickNear(count: number, matches: (member: Member) => boolean): Member[] {
    return this.isFullMesh
      ? this.pick(count, matches)
      : this.#shuffled(this.#known(this.neighbours).filter(matches)).slice(0, count)
  }

  /**
   * Chooses the helpers for an indirect probe of `target`. Common neighbours come first, because they are connected to
   * both nodes. Any other helper needs a new connection, which is expensive on a busy host. `scope` is one of:
   * - `all`: fills up with neighbours of the target and of this node, in equal parts.
   * - `few`: uses one other helper, and only if there is no common neighbour.
   * - `near`: uses only this node's neighbours, which suffice to confirm a refused connection.
   */
  pickHelpers(count: number, target: NodeId, scope: 'near' | 'few' | 'all'): Member[] {
    const isFit = (member: Member) => member.state === 'alive' && member.id !== target
    if (this.isFullMesh || scope === 'near') return this.pickNear(count, isFit)
    const near = computeNeighbours(target, [this.#self, ...this.#runningIds(target)])
    const theirs = this.#shuffled(this.#known(near).filter(isFit))
    const common = theirs.filter(({ id }) => this.neighbours.has(id)).slice(0, count)
    const dialsMax = scope === 'all' ? count : 1
    const dialsLeft = Math.max(0, dialsMax - common.length)
    const others = theirs.filter(({ id }) => !this.neighbours.has(id)).slice(0, Math.ceil(dialsLeft / 2))
    const ours = this.pickNear(dialsLeft - others.length, member => isFit(member) && !near.has(member.id))
    return [...common, ...others, ...ours]
  }

  #known(ids: ReadonlySet<NodeId>): Member[] {
    return [...ids].flatMap(id => this.#members.get(id) ?? [])
  }

  #runningIds(without: NodeId): NodeId[] {
    const running = [...this.#members.values()].filter(member => member.id !== without && isRunning(member))
    return running.map(({ id }) => id)
  }

  /** Rejection sampling, which is fast if most members of a large cluster match. Returns null if it finds too few. */
  #sample(count: number, matches: (member: Member) => boolean): Member[] | null {
    const triesMax = TRIES_PER_PICK * count
    if (this.#ids.length < triesMax) return null
    const picked: Member[] = []
    for (let tries = 0; tries < triesMax && picked.length < count; tries++) {
      const member = this.#members.get(this.#ids[this.#randomBelow(this.#ids.length)] as NodeId)
      if (member !== undefined && matches(member) && !picked.includes(member)) picked.push(member)
    }
    return picked.length === count ? picked : null
  }

  #removeFromSums(member: Member): void {
    this.#counts[member.state]--
    this.digest.remove(member)
  }

  #shuffled<Item>(items: Item[]): Item[] {
    for (let i = items.length - 1; i > 0; i--) {
      const j = this.#randomBelow(i + 1)
      const swapped = items[i] as Item
      items[i] = items[j] as Item
      items[j] = swapped
    }
    return items
  }

  #randomBelow(limit: number): number {
    return Math.floor(this.#random() * limit)
  }
}

const TRIES_PER_PICK = 6

/** The weight of a slower sample in the moving average of the round trip. */
const ROUND_TRIP_SHARE = 1 / 8
/** The longest round trip that the LAN presets allow for. */
const NEAR_MS_MAX = 50
/** Caps the extra timeout, so that a slow peer cannot delay the detection of its own failure indefinitely. */
const EXTRA_MS_MAX = 1_000

/** Jitters the length of a round, so that a member's neighbours do not all probe it at once. */
const ROUNDS_MIN = 0.75
const ROUNDS_SPAN = 0.5
