/**
 * A hierarchical priority queue for dominant resource fairness (DRF). It picks the tenant with the lowest dominant
 * share relative to its weight, and within that tenant the consumer with the lowest share.
 */
import type { Resources } from '../model/container.ts'
import { dominantShare, type Group } from './groups.ts'

export type Claim = {
  readonly group: Group
  readonly counted: Resources
  /** The tie-breaker between equal shares. */
  readonly order: number
  /** The consumer's fair share of the cluster by weight alone, ignoring current usage. `Turns` sets it. */
  part: number
}

/** A tree node: either a tenant with its consumers and child tenants, or a single consumer (`consumer`) as a leaf. */
type Branch<Taker> = {
  level: number
  readonly order: number
  readonly weight: number
  readonly counted: Resources
  readonly consumer: Taker | null
  /** The children, as a binary min-heap. */
  readonly parts: Branch<Taker>[]
}

const isBefore = <T>(a: Branch<T>, b: Branch<T>): boolean =>
  a.level < b.level || (a.level === b.level && a.order < b.order)

const siftDown = <T>(heap: Branch<T>[], start: number): void => {
  const moving = heap[start]
  if (!moving) return
  let at = start
  for (;;) {
    let next = 2 * at + 1
    const [left, right] = [heap[next], heap[next + 1]]
    if (!left) break
    if (right && isBefore(right, left)) next++
    const lower = heap[next]!
    if (!isBefore(lower, moving)) break
    heap[at] = lower
    at = next
  }
  heap[at] = moving
}

export class Turns<Taker extends Claim> {
  readonly #total: Resources
  readonly #root: Branch<Taker>

  constructor(consumers: Iterable<Taker>, total: Resources) {
    this.#total = total
    const nothing = { cpuMillis: 0, memoryBytes: 0 }
    this.#root = { level: 0, order: 0, weight: 1, counted: nothing, consumer: null, parts: [] }
    const branches = new Map<Group, Branch<Taker>>()
    const branchOf = (group: Group, order: number): Branch<Taker> => {
      const known = branches.get(group)
      if (known) return known
      const { weight, counted, parent } = group
      const branch: Branch<Taker> = { level: 0, order, weight, counted, consumer: null, parts: [] }
      branches.set(group, branch)
      const above = parent ? branchOf(parent, order) : this.#root
      above.parts.push(branch)
      return branch
    }
    for (const consumer of consumers) {
      const { group, order, counted } = consumer
      branchOf(group, order).parts.push({ level: 0, order, weight: 1, counted, consumer, parts: [] })
    }
    this.#arrange(this.#root, 1)
  }

  /** The consumer whose turn it is, or null if all are done. */
  get next(): Taker | null {
    let branch: Branch<Taker> | undefined = this.#root
    while (branch && !branch.consumer) branch = branch.parts[0]
    return branch?.consumer ?? null
  }

  /** Ends the turn of `next`, and reorders the queue. If `isDone`, that consumer is removed. */
  end(isDone: boolean): void {
    this.#update(this.#root, isDone)
  }

  #measure(branch: Branch<Taker>): void {
    branch.level = dominantShare(branch.counted, this.#total) / branch.weight
  }

  #arrange(branch: Branch<Taker>, share: number): void {
    if (branch.consumer) branch.consumer.part = share
    const weights = branch.parts.reduce((sum, { weight }) => sum + weight, 0)
    for (const part of branch.parts) this.#arrange(part, (share * part.weight) / weights)
    for (let at = (branch.parts.length >> 1) - 1; at >= 0; at--) siftDown(branch.parts, at)
    this.#measure(branch)
  }

  /**
   * Restores the heaps along the path to `next`, and returns whether the branch still has consumers. Sifting down
   * suffices, because shares only grow, and only at the top of each heap.
   */
  #update(branch: Branch<Taker>, isDone: boolean): boolean {
    const { parts, consumer } = branch
    const first = parts[0]
    if (first) {
      if (!this.#update(first, isDone)) {
        const last = parts.pop()!
        if (last !== first) parts[0] = last
      }
      siftDown(parts, 0)
    }
    this.#measure(branch)
    return consumer ? !isDone : parts.length > 0
  }
}
