/** Computes the free capacity of nodes after pods, reservations, standby capacity and offers are subtracted. */
import type { Resources } from '../model/container.ts'
import type { NodeId } from '../model/node.ts'
import type { NodeTable } from '../place/rows/node-table.ts'
import { leftForStandby } from '../place/standby.ts'
import { type Amount, add, fits, subtract } from '../share/amount.ts'
import { reservationsOf, unusedParts } from '../share/reservations.ts'
import type { State } from '../state/state.ts'

export const freeOn = (nodes: NodeTable, id: NodeId): Amount => {
  const row = nodes.rowOf.get(id)
  if (row === undefined) return { cpuMillis: 0, memoryBytes: 0 }
  const { capacity } = nodes.nodes[row]!
  return {
    cpuMillis: capacity.cpuMillis - nodes.cpuMillisReserved[row]!,
    memoryBytes: capacity.memoryBytes - nodes.memoryBytesReserved[row]!,
  }
}

type Taken = { readonly node: NodeId; readonly role: string; readonly resources: Resources }

type Capacity = {
  /** Free resources that any role may use. */
  readonly free: Amount
  /** Unused reserved resources, by role. */
  readonly reserved: ReadonlyMap<string, Amount>
  /** Standby capacity, which is only for pods that fail over from other regions. */
  readonly standby: Resources
}

/** Returns the part of `resources` that exceeds the role's reservation. A role always uses its reservation first. */
const beyondReserved = ({ reserved }: Capacity, { role, resources }: Taken): Resources => {
  const { cpuMillis = 0, memoryBytes = 0 } = reserved.get(role) ?? {}
  return {
    cpuMillis: Math.max(0, resources.cpuMillis - cpuMillis),
    memoryBytes: Math.max(0, resources.memoryBytes - memoryBytes),
  }
}

/** The capacity that remains on each node after the given offers. */
export class FreeCapacity {
  readonly #state: State
  readonly #nodes: NodeTable
  readonly #standby: (node: NodeId) => Resources
  readonly #byNode = new Map<NodeId, Capacity>()

  constructor(state: State, nodes: NodeTable, taken: Iterable<Taken> = []) {
    this.#state = state
    this.#nodes = nodes
    this.#standby = leftForStandby(state, nodes)
    for (const one of taken) this.take(one)
  }

  on(node: NodeId): Capacity {
    const known = this.#byNode.get(node)
    if (known !== undefined) return known
    const free = freeOn(this.#nodes, node)
    const reserved = new Map<string, Amount>()
    for (const { role, cpuMillis, memoryBytes } of unusedParts(this.#state, node)) {
      reserved.set(role, { cpuMillis, memoryBytes })
      subtract(free, { cpuMillis, memoryBytes })
    }
    const standby = this.#standby(node)
    subtract(free, standby)
    const left = { free, reserved, standby }
    this.#byNode.set(node, left)
    return left
  }

  /**
   * Returns the unused part of a role's reservation. It is reduced if the node's capacity has shrunk since the
   * reservation was made.
   */
  leftFor(node: NodeId, role: string): Resources {
    const { free, reserved } = this.on(node)
    const { cpuMillis = 0, memoryBytes = 0 } = reserved.get(role) ?? {}
    return {
      cpuMillis: Math.max(0, cpuMillis + Math.min(0, free.cpuMillis)),
      memoryBytes: Math.max(0, memoryBytes + Math.min(0, free.memoryBytes)),
    }
  }

  has(needed: Taken): boolean {
    const left = this.on(needed.node)
    return fits(beyondReserved(left, needed), left.free)
  }

  take(taken: Taken): void {
    const left = this.on(taken.node)
    const beyond = beyondReserved(left, taken)
    subtract(left.free, beyond)
    const reserved = left.reserved.get(taken.role)
    if (reserved === undefined) return
    subtract(reserved, taken.resources)
    add(reserved, beyond)
  }

  /** Returns what pods must leave free on each node that has offers or reservations. */
  held(): ReadonlyMap<NodeId, Resources> {
    for (const node of reservationsOf(this.#state).keys()) this.on(node)
    const held = new Map<NodeId, Resources>()
    for (const [node, { free, standby }] of this.#byNode) {
      const all = freeOn(this.#nodes, node)
      subtract(all, free)
      subtract(all, standby)
      held.set(node, all)
    }
    return held
  }
}
