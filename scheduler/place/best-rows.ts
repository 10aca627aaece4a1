/**
 * The fast path for placing many identical pods: the feasible node rows in priority queues, best first. It picks the
 * same node as `rank`, but rescores only the rows that changed since the last pod, so that each further pod needs no
 * scan of all nodes.
 */

import { attributeOf } from '../rules/nodes/match.ts'
import { hasRegions, regionRankOf } from '../rules/nodes/region-ranks.ts'
import { type Check, fitsAll } from './check.ts'
import type { NodeColumns } from './columns.ts'
import type { PlacementRequest } from './request.ts'
import { compareRows, type RowCosts, RowHeap, rowCosts } from './rows/row-heap.ts'
import { isAvoided, rowCostOf, tieOf } from './scores.ts'

/**
 * An equivalence class of rows that tie on every score key before the strategy's own: probation, taints, region rank
 * and spread labels. Checks with a `domainOf` also give one result for the whole class.
 */
type Kind = {
  readonly isOnProbation: boolean
  readonly isAvoided: boolean
  readonly regionRank: number
  readonly values: readonly string[]
}
type KindRows = Kind & { readonly heap: RowHeap }

export type SearchOptions = {
  readonly columns: NodeColumns
  readonly request: PlacementRequest
  readonly seed: number
  /** The checks that are not static. */
  readonly checks: readonly Check[]
  /** The rows of nodes on probation, which rank last. */
  readonly onProbation: ReadonlySet<number>
}

export class BestRows {
  readonly #columns: NodeColumns
  /** Checks whose rejection is final: a rejected row never becomes feasible again during this placement. */
  readonly #closing: readonly Check[]
  readonly #opening: readonly Check[]
  readonly #costOf: (row: number) => number
  readonly #costs: RowCosts
  readonly #kinds: readonly KindRows[]
  readonly #kindOf: ReadonlyMap<number, KindRows>
  readonly #labels: readonly string[]
  /** For each spread label: the number of the workload's pods per label value. */
  readonly #counts: readonly Map<string, number>[]
  /** How many entries of `columns.taken` have been processed. */
  #seen: number

  constructor(rows: readonly number[], { columns, request, seed, checks, onProbation }: SearchOptions) {
    this.#columns = columns
    this.#closing = checks.filter(({ domainOf }) => domainOf === undefined)
    this.#opening = checks.filter(({ domainOf }) => domainOf !== undefined)
    this.#costOf = rowCostOf(request, columns)
    this.#seen = columns.taken.length
    this.#labels = request.workload.spec.place.spread
    this.#counts = this.#labels.map(() => new Map())
    if (this.#labels.length > 0)
      for (const [row, count] of request.stayingCount.entries()) if (count > 0) this.#addToLabels(row, count)
    this.#costs = rowCosts(columns.nodes.length)
    const { costs, ties } = this.#costs
    for (const row of rows) {
      costs[row] = this.#costOf(row)
      ties[row] = tieOf({ columns, request, seed }, row)
    }
    const kinds = this.#kindsOf(rows, request, onProbation)
    const kindOf = new Map<number, KindRows>()
    this.#kinds = kinds.map(({ rows: own, ...kind }) => {
      const kindRows = { ...kind, heap: new RowHeap(this.#costs, own) }
      if (kinds.length > 1) for (const row of own) kindOf.set(row, kindRows)
      return kindRows
    })
    this.#kindOf = kindOf
  }

  #kindsOf(
    rows: readonly number[],
    request: PlacementRequest,
    onProbation: ReadonlySet<number>,
  ): readonly (Kind & { readonly rows: readonly number[] })[] {
    const { place } = request.workload.spec
    // In most clusters, all rows are in one class.
    const isOneKind =
      this.#labels.length === 0 &&
      this.#opening.length === 0 &&
      onProbation.size === 0 &&
      !hasRegions(place) &&
      !this.#columns.hasTaints
    if (isOneKind) return [{ isOnProbation: false, isAvoided: false, regionRank: 0, values: [], rows }]
    const kinds = new Map<string, Kind & { readonly rows: number[] }>()
    for (const row of rows) {
      const kind = {
        isOnProbation: onProbation.has(row),
        isAvoided: isAvoided(request, this.#columns, row),
        regionRank: regionRankOf(place, this.#columns.nodes[row]!),
        values: this.#labels.map(key => attributeOf(this.#columns.nodes[row]!, key) ?? ''),
      }
      const domains = this.#opening.map(({ domainOf }) => domainOf!(row))
      const values = [...kind.values, ...domains]
      const name = `${kind.isOnProbation} ${kind.isAvoided} ${kind.regionRank} ${values.length > 0 ? JSON.stringify(values) : ''}`
      const known = kinds.get(name)
      if (known) known.rows.push(row)
      else kinds.set(name, { ...kind, rows: [row] })
    }
    return [...kinds.values()]
  }

  /** Returns the best feasible row, or null if there is none. */
  next(): number | null {
    this.#follow()
    let best: KindRows | null = null
    for (const kind of this.#kinds) {
      const { heap } = kind
      while (heap.first !== null && !fitsAll(this.#closing, heap.first)) heap.removeFirst()
      if (heap.first === null || (best !== null && this.#compare(kind, best) >= 0)) continue
      if (fitsAll(this.#opening, heap.first)) best = kind
    }
    return best === null ? null : best.heap.first
  }

  /** Records that a pod of this workload was placed on the row. */
  take(row: number): void {
    this.#addToLabels(row, 1)
  }

  /** Rescores the rows that received a pod since the last call, including pods of other workloads. */
  #follow(): void {
    const { taken } = this.#columns
    for (; this.#seen < taken.length; this.#seen++) {
      const row = taken[this.#seen]!
      const kind = this.#kinds.length === 1 ? this.#kinds[0] : this.#kindOf.get(row)
      if (kind === undefined) continue
      this.#costs.costs[row] = this.#costOf(row)
      kind.heap.update(row)
    }
  }

  #addToLabels(row: number, count: number): void {
    for (const [at, key] of this.#labels.entries()) {
      const value = attributeOf(this.#columns.nodes[row]!, key) ?? ''
      const counts = this.#counts[at]!
      counts.set(value, (counts.get(value) ?? 0) + count)
    }
  }

  #compare(a: KindRows, b: KindRows): number {
    let difference =
      Number(a.isOnProbation) - Number(b.isOnProbation) ||
      Number(a.isAvoided) - Number(b.isAvoided) ||
      a.regionRank - b.regionRank
    for (let at = 0; difference === 0 && at < this.#counts.length; at++) {
      const counts = this.#counts[at]!
      difference = (counts.get(a.values[at]!) ?? 0) - (counts.get(b.values[at]!) ?? 0)
    }
    return difference || compareRows(this.#costs, a.heap.first!, b.heap.first!)
  }
}
