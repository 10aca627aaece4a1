/**
 * A working copy of the node table (rows/node-table.ts) for one placement, which adds its new pods to it. The layout is
 * columnar: each node is a row and each quantity is an array, so that filters and scores are tight loops.
 */
import type { Resources } from '../model/container.ts'
import type { Node, NodeId } from '../model/node.ts'
import type { PodPort } from '../model/pod.ts'
import { publishedPorts } from '../rules/network/node-ports.ts'
import { PodTopology } from '../rules/pods/pod-topology.ts'
import { unusedReservations } from '../share/reservations.ts'
import type { State } from '../state/state.ts'
import { Ports } from './rows/address-ports.ts'
import { NodeTable } from './rows/node-table.ts'
import type { StaticRows } from './rows/static-rows.ts'

/** The resources that the pods being placed must leave free on each node. */
export type Held = ReadonlyMap<NodeId, Resources>

export class NodeColumns {
  /** The cluster members, sorted by id. */
  readonly nodes: readonly Node[]
  readonly rowOf: ReadonlyMap<NodeId, number>
  /** The hash of each node's id. */
  readonly hashes: Uint32Array
  readonly cpuMillisCapacity: Float64Array
  readonly memoryBytesCapacity: Float64Array
  readonly cpuMillisReserved: Float64Array
  readonly memoryBytesReserved: Float64Array
  /** The number of live pods of all workloads on each node. */
  readonly podCount: Int32Array
  /** The node table's cache of static filter results. */
  readonly staticRows: StaticRows
  readonly ports: Ports
  readonly places: PodTopology
  /** The row of each newly placed pod, in placement order. */
  readonly taken: number[] = []
  readonly hasTaints: boolean
  readonly state: State
  #published: ReadonlyMap<string, string> | null = null

  /** `table` must match `state`. `held` defaults to the unused reservations of roles. */
  constructor(state: State, nowMs: number, table = new NodeTable(state), held?: Held) {
    this.state = state
    this.nodes = table.nodes
    this.rowOf = table.rowOf
    this.hashes = table.hashes
    this.cpuMillisCapacity = table.cpuMillisCapacity
    this.memoryBytesCapacity = table.memoryBytesCapacity
    this.cpuMillisReserved = table.cpuMillisReserved.slice()
    this.memoryBytesReserved = table.memoryBytesReserved.slice()
    this.podCount = table.podCount.slice()
    this.staticRows = table.staticRows
    this.hasTaints = table.nodes.some(({ taints }) => taints !== undefined && taints.length > 0)
    this.ports = new Ports(table, nowMs)
    this.places = new PodTopology(state, this.nodes, this.rowOf)
    for (const [node, { cpuMillis, memoryBytes }] of held ?? unusedReservations(state)) {
      const row = this.rowOf.get(node)
      if (row === undefined) continue
      this.cpuMillisReserved[row]! += cpuMillis
      this.memoryBytesReserved[row]! += memoryBytes
    }
  }

  /** Maps each port that is published on all nodes, such as `80/tcp`, to its service. */
  get published(): ReadonlyMap<string, string> {
    this.#published ??= publishedPorts(this.state)
    return this.#published
  }

  /** Adds a new pod's resources and ports to a row. */
  take(row: number, demand: Resources, ports: readonly PodPort[]): void {
    this.cpuMillisReserved[row]! += demand.cpuMillis
    this.memoryBytesReserved[row]! += demand.memoryBytes
    this.podCount[row]! += 1
    this.ports.take(row, ports)
    this.taken.push(row)
  }
}
