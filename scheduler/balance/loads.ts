/** The number of pods on each alive node, as if all moves in progress had completed. Updated with each new move. */
import { isEnded } from '../model/lifecycle.ts'
import type { Node, NodeId } from '../model/node.ts'
import type { Pod } from '../model/pod.ts'
import type { NodeTable } from '../place/rows/node-table.ts'
import { attributeOf } from '../rules/nodes/match.ts'
import type { State } from '../state/state.ts'
import { podsOfSlot, slotKey } from '../state/tables.ts'
import type { UnsettledPods } from './unsettled-pods.ts'

export class Loads {
  readonly nodes: readonly Node[]
  readonly rowOf: ReadonlyMap<NodeId, number>
  /** The number of service and global pods per node row. */
  readonly services: Int32Array
  /** The number of batch pods per node row. Batch pods exit on their own, so they alone never cause a move. */
  readonly batches: Int32Array
  readonly podCount: number
  readonly movingCount: number
  readonly hasTaints: boolean
  #lowest: number | null = null
  readonly #values = new Map<string, readonly string[]>()

  constructor(state: State, { rowOf, podCount, batchCount }: NodeTable, { moving }: UnsettledPods) {
    this.nodes = [...state.nodes.values()].filter(node => node.state === 'alive')
    this.rowOf = new Map(this.nodes.map((node, row) => [node.id, row]))
    this.batches = Int32Array.from(this.nodes, ({ id }) => batchCount[rowOf.get(id)!]!)
    this.services = Int32Array.from(
      this.nodes,
      ({ id }, row) => podCount[rowOf.get(id)!]! - this.batches[row]!,
    )
    this.podCount = podCount.reduce((sum, count) => sum + count, 0)
    this.hasTaints = this.nodes.some(({ taints = [] }) => taints.length > 0)
    const slots = new Set<string>()
    const count = (node: NodeId, pod: Pod, change: 1 | -1): void => {
      const row = this.rowOf.get(node)
      const isBatch = state.workloads.get(pod.workload)?.spec.kind === 'batch'
      if (row !== undefined) (isBatch ? this.batches : this.services)[row]! += change
    }
    for (const pod of moving.values()) {
      const { workload, slot, node, movesTo } = pod
      count(node, pod, -1)
      count(movesTo!, pod, 1)
      if (slots.has(slotKey(workload, slot))) continue
      slots.add(slotKey(workload, slot))
      // The replacement pod is already counted on the target node, so do not count it twice.
      for (const other of podsOfSlot(state, workload, slot))
        if (!isEnded(other.state) && other.movesTo === undefined) count(other.node, other, -1)
    }
    this.movingCount = slots.size
  }

  /** Returns a label's value for each node row. Nodes without the label share the empty string. */
  valuesOf(label: string): readonly string[] {
    const known = this.#values.get(label) ?? this.nodes.map(node => attributeOf(node, label) ?? '')
    this.#values.set(label, known)
    return known
  }

  /**
   * Whether the node has at least two more service and global pods than the least loaded node, so that a move may even
   * out the total load.
   */
  isAboveLowest(row: number): boolean {
    this.#lowest ??= Math.min(...this.services)
    return this.services[row]! > this.#lowest + 1
  }

  move(from: number, to: number): void {
    this.services[from]! -= 1
    this.services[to]! += 1
    this.#lowest = null
  }

  /**
   * Returns how much a move evens out two nodes: the pods left on `from` minus the pods now on `to`. Takes the lower of
   * the results with and without batch pods.
   */
  gain(from: number, to: number): number {
    const services = this.services[from]! - 1 - this.services[to]!
    return Math.min(services, services + this.batches[from]! - this.batches[to]!)
  }
}
