/**
 * Top-k selection for a group's first pods. One pass finds the few best rows, which costs a fraction of building the
 * heap of all rows (best-rows.ts). It matters when a plan places a few pods each of many workloads.
 *
 * Invariant: the list has every eligible row with enough capacity that ranks no worse than `#bound`. So the best
 * feasible row of the list is the best feasible row of all.
 */
import { hasRegions } from '../rules/nodes/region-ranks.ts'
import type { SearchOptions } from './best-rows.ts'
import { fitsAll } from './check.ts'
import { hasCapacity } from './resources.ts'
import { rowCostOf, tieOf } from './scores.ts'

/** Each pod scans the whole list, so a longer one would be slower than the heap. */
const LENGTH_MAX = 64

type Entry = { readonly row: number; readonly cost: number; readonly tie: number }

/** Whether `rowCostOf` alone ranks the rows, which a `Shortlist` requires. */
export const isRankedByCost = ({ columns, request, onProbation }: SearchOptions): boolean => {
  const { place } = request.workload.spec
  return (
    place.strategy !== 'random' &&
    place.spread.length === 0 &&
    place.constraints.every(({ hard }) => hard) &&
    (place.podAffinity ?? []).every(({ hard }) => hard) &&
    !hasRegions(place) &&
    !columns.hasTaints &&
    onProbation.size === 0
  )
}

export class Shortlist {
  readonly #eligible: readonly number[]
  readonly #options: SearchOptions
  readonly #costOf: (row: number) => number
  /** In no particular order. */
  readonly #entries: Map<number, Entry>
  /** The worst of the first entries, as it ranked then. Undefined if no row had enough capacity. */
  readonly #bound: Entry | undefined
  /** How many entries of `columns.taken` have been processed. */
  #seen: number

  /** `eligible` must be in ascending order. `podCount` is how many pods the group has left to place. */
  constructor(eligible: readonly number[], podCount: number, options: SearchOptions) {
    this.#eligible = eligible
    this.#options = options
    this.#costOf = rowCostOf(options.request, options.columns)
    this.#seen = options.columns.taken.length
    const best = this.#select(Math.min(podCount, LENGTH_MAX))
    this.#entries = new Map(best.map(entry => [entry.row, entry]))
    this.#bound = best.at(-1)
  }

  /** Returns the best feasible row. Null means that the list is exhausted: other rows may still be feasible. */
  next(): number | null {
    this.#follow()
    let best: Entry | null = null
    for (const entry of this.#entries.values()) {
      if (best !== null && !isBefore(entry.row, entry.cost, entry.tie, best)) continue
      if (fitsAll(this.#options.checks, entry.row)) best = entry
    }
    return best === null ? null : best.row
  }

  /** Returns the best rows with enough capacity, best first. */
  #select(length: number): readonly Entry[] {
    const options = this.#options
    const { columns, request } = options
    const eligible = this.#eligible
    const best: Entry[] = []
    let worst: Entry | undefined
    for (let position = 0; position < eligible.length; position++) {
      const row = eligible[position]!
      if (!hasCapacity(columns, row, request.demand)) continue
      const cost = this.#costOf(row)
      if (worst !== undefined && cost > worst.cost) continue
      const tie = tieOf(options, row)
      if (worst !== undefined && !isBefore(row, cost, tie, worst)) continue
      insertSorted(best, { row, cost, tie })
      if (best.length > length) best.pop()
      worst = best[length - 1]
    }
    return best
  }

  /** Rescores the rows that received a pod of any workload. With bin packing, such a row may enter the list. */
  #follow(): void {
    const { taken } = this.#options.columns
    const bound = this.#bound
    if (bound === undefined) return
    for (; this.#seen < taken.length; this.#seen++) {
      const row = taken[this.#seen]!
      if (row === taken[this.#seen + 1]) continue
      const cost = this.#costOf(row)
      const tie = tieOf(this.#options, row)
      if (isBefore(bound.row, bound.cost, bound.tie, { row, cost, tie })) this.#entries.delete(row)
      else if (includesSorted(this.#eligible, row)) this.#entries.set(row, { row, cost, tie })
    }
  }
}

/** Binary insertion. */
const insertSorted = (entries: Entry[], entry: Entry): void => {
  let low = 0
  for (let high = entries.length; low < high; ) {
    const middle = (low + high) >> 1
    if (isBefore(entry.row, entry.cost, entry.tie, entries[middle]!)) high = middle
    else low = middle + 1
  }
  entries.splice(low, 0, entry)
}

/** The order of `compareRows`. It takes the fields of an entry, so that the scan allocates nothing for most rows. */
const isBefore = (row: number, cost: number, tie: number, other: Entry): boolean =>
  (cost - other.cost || tie - other.tie || row - other.row) < 0

/** Binary search. */
export const includesSorted = (rows: readonly number[], row: number): boolean => {
  let low = 0
  for (let high = rows.length; low < high; ) {
    const middle = (low + high) >> 1
    if (rows[middle]! < row) low = middle + 1
    else high = middle
  }
  return rows[low] === row
}
