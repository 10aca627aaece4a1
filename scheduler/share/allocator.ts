/**
 * The mutable state of one fair-share allocation (`shareOut`): what is still free, and what each consumer has received.
 * A consumer (`Consumer`) is a Mesos framework, or the pending pods of a tenant.
 */

import type { Resources } from '../model/container.ts'
import type { NodeId } from '../model/node.ts'
import { hashText } from '../primitives/hash.ts'
import { type Amount, add, fits, NOTHING } from './amount.ts'
import { FreeNodes, isWorthOffering } from './free-nodes.ts'
import { count, groupsOf, guaranteeLeft, headroomOf } from './groups.ts'
import { pieceOf, piecesOf, usableOf } from './offer-size.ts'
import type { Consumer, Share, ShareInput, WaitingPod } from './tenant.ts'
import type { Claim } from './turns.ts'

/** A consumer that declines this many nodes in a row is deferred until the other consumers have been served. */
const REFUSALS_PER_TURN_MAX = 64
/** Limits the declines of all consumers in one allocation. The next allocation starts at other nodes. */
const REFUSALS_MAX = 200_000
/**
 * Limits the nodes that are checked when choosing one to hold for a large request. The next allocation starts at other
 * nodes.
 */
const HOLD_CHECKS_MAX = 100
/** Limits the length of `#tooLarge`. Checking a longer list would take longer than searching the nodes. */
const TOO_LARGE_MAX = 20
/** After this many pods of a consumer fit nowhere, its remaining pods wait for the next allocation. */
const MISSES_MAX = 100

type Offer = { readonly consumer: string; readonly node: NodeId; readonly resources: Amount }

export type Claimant = Claim & {
  readonly consumer: Consumer
  readonly counted: Amount
  /** The search cursor. All nodes before this position are full, declined, or too small for `sought`. */
  at: number
  sought: Resources
  /** Whether a node is already held for this consumer (see `#holdNode`). */
  isAwaited: boolean
  /** A framework's latest offer. Further resources from the same node are merged into it. */
  last: Offer | null
  /**
   * `pod` is the index of the next pending pod. `placed` holds the indexes of the pods that got capacity, and `misses`
   * counts those that got none.
   */
  pod: number
  readonly placed: Set<number>
  misses: number
}

/** The result of a turn. `later` means that the consumer has declined so many nodes that it is deferred. */
type Result = 'served' | 'later' | 'done'

export class Allocator {
  readonly shares: Share[] = []
  /** The number of node checks so far, as a measure of work. */
  checks = 0
  readonly #total: Resources
  readonly #nodes: FreeNodes
  readonly #claimants: readonly Claimant[]
  /** The nodes that an earlier allocation held for a consumer. */
  readonly #awaited: ReadonlySet<NodeId | undefined>
  /** Requests that fit on no node. No larger request can fit either. */
  readonly #tooLarge: Resources[] = []
  #isGuaranteed = true
  #refusals = 0

  constructor(input: ShareInput) {
    const groups = groupsOf(input)
    this.#total = input.total
    this.#nodes = new FreeNodes(input.nodes, input.seed)
    this.#awaited = new Set(input.consumers.map(({ awaits }) => awaits))
    this.#claimants = input.consumers.map(consumer => ({
      consumer,
      group: groups.get(consumer.tenant)!,
      counted: { ...consumer.used },
      order: hashText(consumer.id, input.seed),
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

  /**
   * Starts a pass, and returns the consumers that take part. The first pass satisfies guarantees, and the second
   * allocates the rest.
   */
  begin(isGuaranteed: boolean): readonly Claimant[] {
    this.#isGuaranteed = isGuaranteed
    if (isGuaranteed) return this.#claimants.filter(({ group }) => guaranteeLeft(group))
    for (const claimant of this.#claimants) {
      claimant.pod = 0
      claimant.misses = 0
    }
    return this.#claimants
  }

  get isOver(): boolean {
    return this.#refusals >= REFUSALS_MAX
  }

  serve(claimant: Claimant): Result {
    const { group, consumer } = claimant
    const quota = this.#isGuaranteed ? guaranteeLeft(group) : headroomOf(group)
    if (!quota) return 'done'
    return consumer.waiting
      ? this.#servePod(claimant, consumer.waiting, quota)
      : this.#serveFramework(claimant, quota)
  }

  #servePod(claimant: Claimant, waiting: readonly WaitingPod[], quota: Resources): Result {
    while (claimant.placed.has(claimant.pod)) claimant.pod++
    const pod = waiting[claimant.pod]
    if (!pod) return 'done'
    const result = fits(pod, quota) ? this.#search(claimant, pod, () => pod) : 'done'
    if (result === 'later') return result
    if (result === 'served') claimant.placed.add(claimant.pod)
    claimant.pod++
    // Continue after a miss, because smaller pods later in the queue may still fit.
    return result === 'served' || ++claimant.misses < MISSES_MAX ? 'served' : 'done'
  }

  #serveFramework(claimant: Claimant, quota: Resources): Result {
    const { part, consumer } = claimant
    const { needs } = consumer
    if (!fits(needs ?? NOTHING, quota) || !isWorthOffering(quota)) return 'done'
    return this.#search(claimant, needs ?? NOTHING, (free, node) => {
      let pieces = piecesOf(free, this.#total, part, needs)
      // The framework may have declined a piece because it was too small, so try larger pieces.
      while (pieces > 1 && consumer.refuses?.(node, pieceOf(free, pieces, quota))) pieces >>= 1
      return pieceOf(free, pieces, quota)
    })
  }

  /** First fit: allocates from the first node that has `needs` free and that the consumer does not decline. */
  #search(
    claimant: Claimant,
    needs: Resources,
    amountOf: (free: Resources, node: NodeId) => Resources,
  ): Result {
    const nodes = this.#nodes
    const { consumer } = claimant
    if (!fits(claimant.sought, needs)) claimant.at = 0
    claimant.sought = needs
    const isTooLarge = this.#tooLarge.some(other => fits(other, needs))
    let isFullScan = claimant.at === 0 && !isTooLarge
    if (isTooLarge) claimant.at = nodes.count
    const mayBeFull = consumer.waiting !== undefined && !isWorthOffering(needs)
    const lastRefusal = this.#refusals + REFUSALS_PER_TURN_MAX
    for (; ; claimant.at++) {
      if (!mayBeFull) claimant.at = nodes.nextFrom(claimant.at)
      this.checks++
      const { at } = claimant
      if (at >= nodes.count) break
      if (!nodes.fits(at, needs)) continue
      isFullScan = false
      const { id } = nodes.nodeAt(at)
      const resources = amountOf(nodes.freeAt(at), id)
      // Skip an empty offer. The tenant's limit may leave only memory, while the node has only CPU free.
      if (!consumer.waiting && fits(resources, NOTHING)) continue
      if (!consumer.refuses?.(id, resources)) {
        this.#give(claimant, id, resources)
        return 'served'
      }
      if (++this.#refusals < lastRefusal) continue
      claimant.at++
      return 'later'
    }
    if (isFullScan && this.#tooLarge.length < TOO_LARGE_MAX && needs !== NOTHING) this.#tooLarge.push(needs)
    if (needs !== NOTHING) this.#holdNode(claimant, needs)
    return 'done'
  }

  #give(claimant: Claimant, node: NodeId, resources: Resources): void {
    const { consumer, last, pod } = claimant
    this.#nodes.take(claimant.at, resources)
    const counted = consumer.waiting
      ? resources
      : usableOf(resources, consumer.needs ?? consumer.used, this.#total)
    add(claimant.counted, counted)
    count(claimant.group, resources, counted)
    if (consumer.waiting) {
      this.shares.push({ consumer: consumer.id, node, resources, pod })
      return
    }
    if (last?.node === node) return add(last.resources, resources)
    claimant.last = { consumer: consumer.id, node, resources: { ...resources } }
    this.shares.push(claimant.last)
  }

  /**
   * Prevents starvation by holding one node's free resources for a request that fits nowhere. Otherwise small tasks
   * would take resources as they become free, and a large task would never start.
   */
  #holdNode(claimant: Claimant, needs: Resources): void {
    if (claimant.isAwaited || claimant.consumer.waiting?.[claimant.pod]?.isBound) return
    const nodes = this.#nodes
    const { consumer } = claimant
    const known = consumer.awaits === undefined ? -1 : nodes.positionOf(consumer.awaits)
    const best =
      known >= 0 && this.#mayWait(consumer, known, needs) ? known : this.#closestFit(consumer, needs)
    if (best < 0) return
    const { id: node } = nodes.nodeAt(best)
    this.shares.push({ consumer: consumer.id, node, resources: needs, isAwaited: true })
    nodes.keep(best)
    claimant.isAwaited = true
  }

  /** Returns the position of the node that comes closest to fitting `needs`, or -1 if no node can be held. */
  #closestFit(consumer: Consumer, needs: Resources): number {
    const nodes = this.#nodes
    const end = Math.min(nodes.count, HOLD_CHECKS_MAX)
    let best = -1
    let most = -1
    for (let at = 0; at < end; at++) {
      const free = nodes.freeAt(at)
      const cpu = needs.cpuMillis > 0 ? free.cpuMillis / needs.cpuMillis : 1
      const memory = needs.memoryBytes > 0 ? free.memoryBytes / needs.memoryBytes : 1
      const filled = Math.min(cpu, memory)
      if (filled <= most || this.#awaited.has(nodes.nodeAt(at).id) || !this.#mayWait(consumer, at, needs))
        continue
      best = at
      most = filled
    }
    this.checks += end
    return best
  }

  #mayWait(consumer: Consumer, at: number, needs: Resources): boolean {
    const { id, freeLater } = this.#nodes.nodeAt(at)
    return freeLater !== undefined && fits(needs, freeLater) && !consumer.refuses?.(id, needs)
  }
}
