/**
 * The fast path for placing many identical pods that have preferences. No fixed order of the nodes exists for them:
 * preferences are weighed against the strategy, whose keys are scaled by their range among all feasible nodes. So
 * this finds the finalists: every possible winner, and both extremes of each key. Scoring only the finalists gives the
 * same totals and the same winner as scoring all nodes.
 *
 * Rows are partitioned into classes that tie on everything except the strategy's own keys and the per-node rules. Each
 * class has one heap per order, and the first row of each heap is a finalist.
 */
import { hasRegions, regionRankOf } from '../rules/nodes/region-ranks.ts'
import { type Check, fitsAll } from './check.ts'
import type { Preference } from './preferences.ts'
import { type RowCosts, RowHeap, rowCosts } from './rows/row-heap.ts'
import { isAvoided, type Ranking, rowCostOf, tieOf } from './scores.ts'

/** Each combination of per-node preferences needs its own order. Further such preferences split the classes instead. */
const NODE_PREFERENCES_MAX = 2

/** The cost of a row that takes no part in an order for now. */
const ABSENT = Number.POSITIVE_INFINITY

type Options = Pick<Ranking, 'columns' | 'request' | 'seed' | 'preferences' | 'labels'> & {
  /** The checks that are not static. */
  readonly checks: readonly Check[]
  readonly onProbation: ReadonlySet<number>
}

type RowClass = {
  readonly rows: readonly number[]
  readonly isOnProbation: boolean
  /** One heap per order. */
  heaps: readonly RowHeap[]
}

/** The positions of the orders. From `BEST` on, there is one for each combination of per-node preferences. */
const [WORST, FEWEST_PODS, MOST_PODS, BEST] = [0, 1, 2, 3]

export const isPerNode = ({ nodeThreshold }: Pick<Check, 'nodeThreshold'>): boolean =>
  nodeThreshold !== undefined

export class Finalists {
  readonly #options: Options
  /** Checks whose rejection is final. */
  readonly #closing: readonly Check[]
  /** Checks with one result for a whole class. */
  readonly #classChecks: readonly Check[]
  readonly #nodeChecks: readonly Check[]
  readonly #nodePreferences: readonly Preference[]
  readonly #costOf: (row: number) => number
  readonly #orders: readonly RowCosts[]
  readonly #classes: readonly RowClass[]
  /** By row: the position of its class, or -1 if the row is not eligible. */
  readonly #classOf: Int32Array
  /** The sum of the per-node rules' thresholds when the heaps were built. */
  #threshold = 0
  /** How many entries of `columns.taken` have been processed. */
  #seen = 0

  constructor(rows: readonly number[], options: Options) {
    const { columns, request, checks, preferences, onProbation } = options
    this.#options = options
    this.#closing = checks.filter(({ domainOf }) => domainOf === undefined)
    this.#classChecks = checks.filter(check => check.domainOf !== undefined && !isPerNode(check))
    this.#nodeChecks = checks.filter(isPerNode)
    this.#nodePreferences = preferences.filter(isPerNode).slice(0, NODE_PREFERENCES_MAX)
    this.#costOf = rowCostOf(request, columns)
    const { length: rowCount } = columns.nodes
    const ties = new Float64Array(rowCount)
    for (const row of rows) ties[row] = tieOf(options, row)
    const orderCount = BEST + 2 ** this.#nodePreferences.length
    // Any row with an extreme value will do, and a heap without tie-breakers is faster to build.
    this.#orders = Array.from({ length: orderCount }, (_, order) => ({
      ...rowCosts(rowCount),
      ...(order >= BEST ? { ties } : {}),
    }))
    this.#classOf = new Int32Array(rowCount).fill(-1)
    this.#classes = this.#partition(rows).map((own, position) => {
      for (const row of own) this.#classOf[row] = position
      return { rows: own, isOnProbation: onProbation.has(own[0]!), heaps: [] }
    })
    this.#build()
  }

  /** Returns the finalists, or none if no row is feasible, and how many rows were examined for them. */
  next(): { readonly rows: readonly number[]; readonly examinedCount: number } {
    const isStale = this.#sumThresholds() !== this.#threshold
    if (isStale) this.#build()
    else this.#follow()
    const trusted = this.#collect({ isOnProbation: false })
    return {
      rows: trusted.length > 0 ? trusted : this.#collect({ isOnProbation: true }),
      examinedCount: this.#classes.length * this.#orders.length + (isStale ? this.#classOf.length : 0),
    }
  }

  #partition(rows: readonly number[]): readonly (readonly number[])[] {
    const { columns, request, preferences, labels, onProbation } = this.#options
    const { place } = request.workload.spec
    const rules = [...this.#classChecks, ...preferences.filter(one => !this.#nodePreferences.includes(one))]
    const keys: ((row: number) => unknown)[] = rules.map(({ domainOf }) => domainOf!)
    for (const label of labels) keys.push(row => label.labelOf(row))
    if (onProbation.size > 0) keys.push(row => onProbation.has(row))
    if (columns.hasTaints) keys.push(row => isAvoided(request, columns, row))
    if (hasRegions(place)) keys.push(row => regionRankOf(place, columns.nodes[row]!))
    let classes = rows.length === 0 ? [] : [rows]
    for (const keyOf of keys) classes = classes.flatMap(own => [...Map.groupBy(own, keyOf).values()])
    return classes
  }

  /** Thresholds never fall, so their sum changes whenever one of them does. */
  #sumThresholds(): number {
    let sum = 0
    for (const check of this.#nodeChecks) sum += check.nodeThreshold!()
    for (const preference of this.#nodePreferences) sum += preference.nodeThreshold!()
    return sum
  }

  #build(): void {
    this.#threshold = this.#sumThresholds()
    this.#seen = this.#options.columns.taken.length
    for (const rowClass of this.#classes) {
      for (const row of rowClass.rows) this.#score(row)
      rowClass.heaps = this.#orders.map(order => new RowHeap(order, rowClass.rows))
    }
  }

  /** Rescores the rows that received a pod since the last call, including pods of other workloads. */
  #follow(): void {
    const { taken } = this.#options.columns
    for (; this.#seen < taken.length; this.#seen++) {
      const row = taken[this.#seen]!
      const position = this.#classOf[row]!
      if (position === -1) continue
      this.#score(row)
      for (const heap of this.#classes[position]!.heaps) heap.update(row)
    }
  }

  #score(row: number): void {
    const orders = this.#orders
    for (const { costs } of orders) costs[row] = ABSENT
    if (!fitsAll(this.#nodeChecks, row)) return
    let combination = 0
    for (const { fits } of this.#nodePreferences) combination = 2 * combination + Number(fits(row))
    const cost = this.#costOf(row)
    const podCount = this.#options.columns.podCount[row]!
    orders[WORST]!.costs[row] = -cost
    orders[FEWEST_PODS]!.costs[row] = podCount
    orders[MOST_PODS]!.costs[row] = -podCount
    orders[BEST + combination]!.costs[row] = cost
  }

  #collect({ isOnProbation }: Pick<RowClass, 'isOnProbation'>): readonly number[] {
    const found: number[] = []
    for (const rowClass of this.#classes) {
      if (rowClass.isOnProbation !== isOnProbation || !fitsAll(this.#classChecks, rowClass.rows[0]!)) continue
      const start = found.length
      for (let order = 0; order < this.#orders.length; order++) {
        const heap = rowClass.heaps[order]!
        while (heap.first !== null && !fitsAll(this.#closing, heap.first)) heap.removeFirst()
        const row = heap.first
        if (row !== null && this.#orders[order]!.costs[row] !== ABSENT && !found.includes(row, start))
          found.push(row)
      }
    }
    return found
  }
}
