/** One call of `shareOut`: what is left, and what each taker has got so far. */

import type { Resources } from '../model/container.ts'
import type { NodeId } from '../model/node.ts'
import { hashText } from '../primitives/hash.ts'
import { type Amount, add, fits, NOTHING } from './amount.ts'
import { FreeNodes, isWorthOffering } from './free-nodes.ts'
import { count, groupsOf, guaranteedRoomOf, roomOf } from './groups.ts'
import { pieceOf, piecesOf, usableOf } from './offer-size.ts'
import type { Share, ShareInput, Taker, WaitingPod } from './tenant.ts'
import type { Claim } from './turns.ts'

/** A taker that refuses this many nodes in a row lets the others go first. */
const REFUSALS_PER_TURN_MAX = 64
/** Of all takers together. The next call begins with other nodes. */
const REFUSALS_MAX = 200_000
/** To find one that keeps its room. The next call begins with other nodes. */
const AWAITED_LOOKS_MAX = 100
/** More would take longer than a search. */
const TOO_LARGE_MAX = 20
/** Then the other pods of a taker wait for the next call. */
const PODS_WITHOUT_ROOM_MAX = 100

type Offer = { readonly taker: string; readonly node: NodeId; readonly resources: Amount }

export type Asker = Claim & {
  readonly taker: Taker
  readonly counted: Amount
  /** All nodes before this one are full, refused, or too small for `sought`. */
  at: number
  sought: Resources
  /** Whether a node keeps room for it. */
  isAwaited: boolean
  /** Of a framework. */
  last: Offer | null
  /** Of the pods that wait: the next one, those with a place, and how many have found none. */
  pod: number
  readonly placed: Set<number>
  misses: number
}

/** `later`: it has refused so many nodes that others go first. */
type Result = 'served' | 'later' | 'done'

export class Sharing {
  readonly shares: Share[] = []
  /** Nodes that were looked at. */
  looks = 0
  readonly #total: Resources
  readonly #nodes: FreeNodes
  readonly #askers: readonly Asker[]
  /** Nodes that keep room since an earlier call. */
  readonly #awaited: ReadonlySet<NodeId | undefined>
  /** No node has room for these, nor for more. */
  readonly #tooLarge: Resources[] = []
  #isGuaranteed = true
  #refusals = 0

  constructor(input: ShareInput) {
    const groups = groupsOf(input)
    this.#total = input.total
    this.#nodes = new FreeNodes(input.nodes, input.seed)
    this.#awaited = new Set(input.takers.map(({ awaits }) => awaits))
    this.#askers = input.takers.map(taker => ({
      taker,
      group: groups.get(taker.tenant)!,
      counted: { ...taker.used },
      order: hashText(taker.id, input.seed),
      part: 1,
      at: 0,
      sought: NOTHING,
      isAwaited: false,
      last: null,
      pod: 0,
      placed: new Set(),
      misses: 0,
    }))
  }

  /** Guarantees come first, then all the rest. */
  begin(isGuaranteed: boolean): readonly Asker[] {
    this.#isGuaranteed = isGuaranteed
    if (isGuaranteed) return this.#askers.filter(({ group }) => guaranteedRoomOf(group))
    for (const asker of this.#askers) {
      asker.pod = 0
      asker.misses = 0
    }
    return this.#askers
  }

  get isOver(): boolean {
    return this.#refusals >= REFUSALS_MAX
  }

  serve(asker: Asker): Result {
    const { group, taker } = asker
    const room = this.#isGuaranteed ? guaranteedRoomOf(group) : roomOf(group)
    if (!room) return 'done'
    return taker.waiting ? this.#servePod(asker, taker.waiting, room) : this.#serveFramework(asker, room)
  }

  #servePod(asker: Asker, waiting: readonly WaitingPod[], room: Resources): Result {
    while (asker.placed.has(asker.pod)) asker.pod++
    const pod = waiting[asker.pod]
    if (!pod) return 'done'
    const result = fits(pod, room) ? this.#search(asker, pod, () => pod) : 'done'
    if (result === 'later') return result
    if (result === 'served') asker.placed.add(asker.pod)
    asker.pod++
    // Smaller ones behind it may have a place.
    return result === 'served' || ++asker.misses < PODS_WITHOUT_ROOM_MAX ? 'served' : 'done'
  }

  #serveFramework(asker: Asker, room: Resources): Result {
    const { part, taker } = asker
    const { needs } = taker
    if (!fits(needs ?? NOTHING, room) || !isWorthOffering(room)) return 'done'
    return this.#search(asker, needs ?? NOTHING, (free, node) => {
      let pieces = piecesOf(free, this.#total, part, needs)
      // It may have declined a piece because it was too small.
      while (pieces > 1 && taker.refuses?.(node, pieceOf(free, pieces, room))) pieces >>= 1
      return pieceOf(free, pieces, room)
    })
  }

  /** Gives it something of the first node that has what it needs, and that it does not refuse. */
  #search(
    asker: Asker,
    needs: Resources,
    amountOf: (free: Resources, node: NodeId) => Resources,
  ): 'served' | 'later' | 'done' {
    const nodes = this.#nodes
    const { taker } = asker
    if (!fits(asker.sought, needs)) asker.at = 0
    asker.sought = needs
    const isTooLarge = this.#tooLarge.some(other => fits(other, needs))
    let hasLookedAtAll = asker.at === 0 && !isTooLarge
    if (isTooLarge) asker.at = nodes.count
    const mayBeFull = taker.waiting !== undefined && !isWorthOffering(needs)
    const lastRefusal = this.#refusals + REFUSALS_PER_TURN_MAX
    for (; ; asker.at++) {
      if (!mayBeFull) asker.at = nodes.nextFrom(asker.at)
      this.looks++
      const { at } = asker
      if (at >= nodes.count) break
      if (!nodes.hasRoom(at, needs)) continue
      hasLookedAtAll = false
      const { id } = nodes.nodeAt(at)
      const resources = amountOf(nodes.freeAt(at), id)
      // Its limit may leave it memory only, and the node may have CPU only.
      if (!taker.waiting && fits(resources, NOTHING)) continue
      if (!taker.refuses?.(id, resources)) {
        this.#give(asker, id, resources)
        return 'served'
      }
      if (++this.#refusals < lastRefusal) continue
      asker.at++
      return 'later'
    }
    if (hasLookedAtAll && this.#tooLarge.length < TOO_LARGE_MAX && needs !== NOTHING)
      this.#tooLarge.push(needs)
    if (needs !== NOTHING) this.#keepFor(asker, needs)
    return 'done'
  }

  #give(asker: Asker, node: NodeId, resources: Resources): void {
    const { taker, last, pod } = asker
    this.#nodes.take(asker.at, resources)
    const counted = taker.waiting ? resources : usableOf(resources, taker.needs ?? taker.used, this.#total)
    add(asker.counted, counted)
    count(asker.group, resources, counted)
    if (taker.waiting) {
      this.shares.push({ taker: taker.id, node, resources, pod })
      return
    }
    if (last?.node === node) return add(last.resources, resources)
    asker.last = { taker: taker.id, node, resources: { ...resources } }
    this.shares.push(asker.last)
  }

  /** Small tasks of others would take each bit that becomes free, and a large one would never start. */
  #keepFor(asker: Asker, needs: Resources): void {
    if (asker.isAwaited || asker.taker.waiting?.[asker.pod]?.isBound) return
    const nodes = this.#nodes
    const { taker } = asker
    const known = taker.awaits === undefined ? -1 : nodes.positionOf(taker.awaits)
    const best = known >= 0 && this.#mayWait(taker, known, needs) ? known : this.#fullestFor(taker, needs)
    if (best < 0) return
    const { id: node } = nodes.nodeAt(best)
    this.shares.push({ taker: taker.id, node, resources: needs, isAwaited: true })
    nodes.keep(best)
    asker.isAwaited = true
  }

  /** Where least is missing. */
  #fullestFor(taker: Taker, needs: Resources): number {
    const nodes = this.#nodes
    const end = Math.min(nodes.count, AWAITED_LOOKS_MAX)
    let best = -1
    let most = -1
    for (let at = 0; at < end; at++) {
      const free = nodes.freeAt(at)
      const cpu = needs.cpuMillis > 0 ? free.cpuMillis / needs.cpuMillis : 1
      const memory = needs.memoryBytes > 0 ? free.memoryBytes / needs.memoryBytes : 1
      const filled = Math.min(cpu, memory)
      if (filled <= most || this.#awaited.has(nodes.nodeAt(at).id) || !this.#mayWait(taker, at, needs))
        continue
      best = at
      most = filled
    }
    this.looks += end
    return best
  }

  #mayWait(taker: Taker, at: number, needs: Resources): boolean {
    const { id, freeLater } = this.#nodes.nodeAt(at)
    return freeLater !== undefined && fits(needs, freeLater) && !taker.refuses?.(id, needs)
  }
}
