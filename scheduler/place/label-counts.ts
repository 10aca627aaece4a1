/** Counts a workload's staying pods per value of a spread label. Nodes without the label share one value. */
import { attributeOf } from '../rules/nodes/match.ts'
import type { NodeColumns } from './columns.ts'
import type { PlacementRequest } from './request.ts'

export class LabelCounts {
  readonly key: string
  readonly #columns: NodeColumns
  readonly #staying: Int32Array
  readonly #byValue = new Map<string, number>()
  /** By row: the pods that `#byValue` includes. Null until first use. */
  #counted: Int32Array | null = null
  /** How many entries of `columns.taken` have been processed. */
  #seen = 0

  constructor(key: string, { stayingCount }: PlacementRequest, columns: NodeColumns) {
    this.key = key
    this.#columns = columns
    this.#staying = stayingCount
  }

  labelOf(row: number): string {
    return attributeOf(this.#columns.nodes[row]!, this.key) ?? ''
  }

  /** Counts the pods on all nodes with the row's label value, including those that were just placed. */
  countAt(row: number): number {
    const { taken } = this.#columns
    if (this.#counted === null) {
      this.#counted = new Int32Array(this.#staying.length)
      for (let each = 0; each < this.#staying.length; each++) this.#recount(this.#counted, each)
    }
    for (; this.#seen < taken.length; this.#seen++) this.#recount(this.#counted, taken[this.#seen]!)
    return this.#byValue.get(this.labelOf(row)) ?? 0
  }

  #recount(counted: Int32Array, row: number): void {
    const added = this.#staying[row]! - counted[row]!
    if (added === 0) return
    counted[row] = this.#staying[row]!
    const value = this.labelOf(row)
    this.#byValue.set(value, (this.#byValue.get(value) ?? 0) + added)
  }
}
