/** Tracks the free resources of each node during one fair-share allocation. */
import type { Resources } from '../model/container.ts'
import type { NodeId } from '../model/node.ts'
import type { ShareInput } from './tenant.ts'

/** As in Mesos, an offer is not made if it is below both minimums. */
const CPU_MILLIS_MIN = 10
const MEMORY_BYTES_MIN = 32 * 1024 * 1024

export const isWorthOffering = ({ cpuMillis, memoryBytes }: Resources): boolean =>
  cpuMillis >= CPU_MILLIS_MIN || memoryBytes >= MEMORY_BYTES_MIN

/**
 * Nodes are addressed by position, from 0. The seed rotates their order, so that each allocation starts at a different
 * node.
 */
export class FreeNodes {
  readonly #nodes: ShareInput['nodes']
  readonly #first: number
  #positions: ReadonlyMap<NodeId, number> | null = null
  readonly #cpuMillis: Float64Array
  readonly #memoryBytes: Float64Array
  /**
   * Skip pointers over exhausted nodes: `#next[at]` is `at` itself if that node is worth an offer, or else a later
   * position.
   */
  readonly #next: Int32Array

  constructor(nodes: ShareInput['nodes'], seed: number) {
    const count = nodes.length
    this.#nodes = nodes
    this.#first = count === 0 ? 0 : seed % count
    this.#cpuMillis = new Float64Array(count)
    this.#memoryBytes = new Float64Array(count)
    this.#next = new Int32Array(count + 1)
    for (let at = 0; at <= count; at++) this.#next[at] = at
    for (let at = 0; at < count; at++) {
      const { free } = this.nodeAt(at)
      this.#cpuMillis[at] = free.cpuMillis
      this.#memoryBytes[at] = free.memoryBytes
      this.#skipIfFull(at)
    }
  }

  get count(): number {
    return this.#nodes.length
  }

  nodeAt(at: number): ShareInput['nodes'][number] {
    return this.#nodes[(at + this.#first) % this.#nodes.length]!
  }

  /** Returns -1 if the node is unknown. */
  positionOf(id: NodeId): number {
    this.#positions ??= new Map(this.#nodes.map((node, index) => [node.id, index]))
    const index = this.#positions.get(id)
    return index === undefined ? -1 : (index - this.#first + this.count) % this.count
  }

  freeAt(at: number): Resources {
    return { cpuMillis: this.#cpuMillis[at]!, memoryBytes: this.#memoryBytes[at]! }
  }

  fits(at: number, { cpuMillis, memoryBytes }: Resources): boolean {
    return cpuMillis <= this.#cpuMillis[at]! && memoryBytes <= this.#memoryBytes[at]!
  }

  /** Returns the first position from `start` whose node is worth an offer, or `count` if there is none. */
  nextFrom(start: number): number {
    const next = this.#next
    let end = start
    while (next[end] !== end) end = next[end]!
    // Path compression, as in union-find.
    for (let at = start; at !== end; ) {
      const after = next[at]!
      next[at] = end
      at = after
    }
    return end
  }

  take(at: number, { cpuMillis, memoryBytes }: Resources): void {
    this.#cpuMillis[at]! -= cpuMillis
    this.#memoryBytes[at]! -= memoryBytes
    this.#skipIfFull(at)
  }

  /** Withholds the node's free resources from all other consumers. */
  keep(at: number): void {
    this.#cpuMillis[at] = 0
    this.#memoryBytes[at] = 0
    this.#next[at] = at + 1
  }

  #skipIfFull(at: number): void {
    if (!isWorthOffering(this.freeAt(at))) this.#next[at] = at + 1
  }
}
