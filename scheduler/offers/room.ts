/** Sums of free and taken room. */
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

type Room = {
  /** For everybody. */
  readonly free: Amount
  /** For single roles. */
  readonly reserved: ReadonlyMap<string, Amount>
  /** Only for pods that live in other regions. */
  readonly standby: Resources
}

/** What a role takes counts first as its reserved part. */
const beyondReserved = ({ reserved }: Room, { role, resources }: Taken): Resources => {
  const { cpuMillis = 0, memoryBytes = 0 } = reserved.get(role) ?? {}
  return {
    cpuMillis: Math.max(0, resources.cpuMillis - cpuMillis),
    memoryBytes: Math.max(0, resources.memoryBytes - memoryBytes),
  }
}

/** What offers leave of each node. */
export class FreeRoom {
  readonly #state: State
  readonly #nodes: NodeTable
  readonly #standby: (node: NodeId) => Resources
  readonly #rooms = new Map<NodeId, Room>()

  constructor(state: State, nodes: NodeTable, taken: Iterable<Taken> = []) {
    this.#state = state
    this.#nodes = nodes
    this.#standby = leftForStandby(state, nodes)
    for (const one of taken) this.take(one)
  }

  on(node: NodeId): Room {
    const known = this.#rooms.get(node)
    if (known !== undefined) return known
    const free = freeOn(this.#nodes, node)
    const reserved = new Map<string, Amount>()
    for (const { role, cpuMillis, memoryBytes } of unusedParts(this.#state, node)) {
      reserved.set(role, { cpuMillis, memoryBytes })
      subtract(free, { cpuMillis, memoryBytes })
    }
    const standby = this.#standby(node)
    subtract(free, standby)
    const room = { free, reserved, standby }
    this.#rooms.set(node, room)
    return room
  }

  /** Of its reserved part. The machine may have shrunk since. */
  leftFor(node: NodeId, role: string): Resources {
    const { free, reserved } = this.on(node)
    const { cpuMillis = 0, memoryBytes = 0 } = reserved.get(role) ?? {}
    return {
      cpuMillis: Math.max(0, cpuMillis + Math.min(0, free.cpuMillis)),
      memoryBytes: Math.max(0, memoryBytes + Math.min(0, free.memoryBytes)),
    }
  }

  has(wanted: Taken): boolean {
    const room = this.on(wanted.node)
    return fits(beyondReserved(room, wanted), room.free)
  }

  take(taken: Taken): void {
    const room = this.on(taken.node)
    const beyond = beyondReserved(room, taken)
    subtract(room.free, beyond)
    const reserved = room.reserved.get(taken.role)
    if (reserved === undefined) return
    subtract(reserved, taken.resources)
    add(reserved, beyond)
  }

  /** On each node where something is offered or reserved: what pods must leave free. */
  held(): ReadonlyMap<NodeId, Resources> {
    for (const node of reservationsOf(this.#state).keys()) this.on(node)
    const held = new Map<NodeId, Resources>()
    for (const [node, { free, standby }] of this.#rooms) {
      const all = freeOn(this.#nodes, node)
      subtract(all, free)
      subtract(all, standby)
      held.set(node, all)
    }
    return held
  }
}
