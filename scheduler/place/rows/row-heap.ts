/** An indexed binary min-heap of node rows, ordered by cost, then by tie-breaker, then by row number. */

/** Arrays with one element per node row. Heaps with disjoint rows may share them. */
export type RowCosts = {
  readonly costs: Float64Array
  readonly ties: Float64Array
  /** Each row's position in its heap, or -1 if it is in no heap. */
  readonly positions: Int32Array
}

export const rowCosts = (rowCount: number): RowCosts => ({
  costs: new Float64Array(rowCount),
  ties: new Float64Array(rowCount),
  positions: new Int32Array(rowCount).fill(-1),
})

export class RowHeap {
  readonly #costs: RowCosts
  readonly #rows: Int32Array
  #size: number

  /** `costs` must already have the costs of `rows`. */
  constructor(costs: RowCosts, rows: readonly number[]) {
    this.#costs = costs
    this.#rows = new Int32Array(rows)
    this.#size = rows.length
    for (let at = 0; at < rows.length; at++) costs.positions[rows[at]!] = at
    for (let at = (rows.length >> 1) - 1; at >= 0; at--) this.#siftDown(at)
  }

  /** The best row, or null if the heap is empty. */
  get first(): number | null {
    return this.#size === 0 ? null : this.#rows[0]!
  }

  removeFirst(): void {
    const last = this.#rows[--this.#size]!
    this.#costs.positions[this.#rows[0]!] = -1
    if (this.#size > 0) this.#siftDown(this.#put(last, 0))
  }

  /** Restores the heap order after the row's cost has changed. */
  update(row: number): void {
    const at = this.#costs.positions[row]!
    if (at !== -1) this.#siftDown(this.#siftUp(at))
  }

  #put(row: number, at: number): number {
    this.#rows[at] = row
    this.#costs.positions[row] = at
    return at
  }

  #siftUp(from: number): number {
    const row = this.#rows[from]!
    let at = from
    while (at > 0) {
      const parent = (at - 1) >> 1
      if (compareRows(this.#costs, row, this.#rows[parent]!) >= 0) break
      this.#put(this.#rows[parent]!, at)
      at = parent
    }
    return this.#put(row, at)
  }

  #siftDown(from: number): void {
    const row = this.#rows[from]!
    let at = from
    for (let child = 2 * at + 1; child < this.#size; child = 2 * at + 1) {
      const isRight = child + 1 < this.#size && this.#compare(child + 1, child) < 0
      const least = isRight ? child + 1 : child
      if (compareRows(this.#costs, row, this.#rows[least]!) <= 0) break
      this.#put(this.#rows[least]!, at)
      at = least
    }
    this.#put(row, at)
  }

  #compare(a: number, b: number): number {
    return compareRows(this.#costs, this.#rows[a]!, this.#rows[b]!)
  }
}

export const compareRows = ({ costs, ties }: RowCosts, a: number, b: number): number =>
  costs[a]! - costs[b]! || ties[a]! - ties[b]! || a - b
