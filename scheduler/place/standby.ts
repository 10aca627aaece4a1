/**
 * Stand-by room: what regions keep free for pods that live elsewhere. Only pods of lower priority may use it, because they give way. Which
 * nodes have it is found anew for each plan, always in the same order, so it moves only when pods or nodes change.
 */

import type { Resources } from '../model/container.ts'
import { isEnded } from '../model/lifecycle.ts'
import type { Node, NodeId } from '../model/node.ts'
import { isResting } from '../model/slots.ts'
import type { Workload } from '../model/workload.ts'
import { compareText } from '../primitives/canonical.ts'
import { amount, cores } from '../primitives/phrases.ts'
import { resourceRequestsOf, takesNewPods } from '../rules/nodes/capacity.ts'
import { nodeMatcher } from '../rules/nodes/match.ts'
import { regionRankOf } from '../rules/nodes/region-ranks.ts'
import { NOTHING } from '../share/amount.ts'
import type { State } from '../state/state.ts'
import { podsOfWorkload } from '../state/tables.ts'
import type { Check, Filter } from './check.ts'
import { NodeColumns } from './columns.ts'
import type { NodeTable } from './rows/node-table.ts'

type Sums = { readonly cpuMillis: Float64Array; readonly memoryBytes: Float64Array }

/** What a workload wants to have kept free, and where it is. */
export type Standby = {
  readonly workload: Workload
  /** Pods that it is for. */
  readonly wanted: number
  /** Fewer: there is no more room. */
  readonly kept: number
  /** By row: pods that have room there. */
  readonly rows: ReadonlyMap<number, number>
}

const KEYS = ['cpuMillis', 'memoryBytes'] as const

const priorityOf = ({ spec }: Workload): number => spec.priority ?? 0

/** A batch that must not run twice never gives way (preemption.ts). */
const givesWay = (workload: Workload, priority: number): boolean =>
  priorityOf(workload) < priority &&
  !(workload.spec.kind === 'batch' && workload.spec.restart.policy === 'never')

const standbyOwners = ({ workloads }: Pick<State, 'workloads'>): readonly Workload[] => {
  const owners: Workload[] = []
  for (const workload of workloads.values())
    if (workload.spec.place.standbyPercent !== undefined && !isResting(workload)) owners.push(workload)
  return owners.sort((a, b) => priorityOf(b) - priorityOf(a) || compareText(a.spec.name, b.spec.name))
}

class StandbyRoom {
  readonly #columns: NodeColumns
  readonly #found: Standby[] = []
  /** What pods of lower priority than this use. */
  readonly #yielding = new Map<number, Sums>()

  constructor(columns: NodeColumns, owners: readonly Workload[]) {
    this.#columns = columns
    for (const owner of owners) this.#found.push(this.#keep(owner))
  }

  get all(): readonly Standby[] {
    return this.#found
  }

  /** Only what is kept for others that would not give way to it. */
  checksFor(workload: Workload, demand: Resources): readonly Check[] {
    const others = this.#found.filter(
      standby =>
        standby.workload.spec.name !== workload.spec.name &&
        !givesWay(workload, priorityOf(standby.workload)),
    )
    const priorities = new Set(
      others.filter(({ kept }) => kept > 0).map(standby => priorityOf(standby.workload)),
    )
    return [...priorities].flatMap(priority => {
      const yielding = this.#yieldingTo(priority)
      const kept = this.#sumOf(others.filter(standby => priorityOf(standby.workload) >= priority))
      const free = (key: keyof Resources, row: number): number =>
        this.#lasting(key, row, yielding) - kept[key][row]!
      const keys = KEYS.filter(key => demand[key] > 0)
      const check: Check = {
        isLasting: false,
        fits: row => keys.every(key => kept[key][row] === 0 || free(key, row) >= demand[key]),
        phrase: ([row = 0]) => {
          const room = `${cores(kept.cpuMillis[row]!)} CPU and ${amount(kept.memoryBytes[row]!)}`
          return [`keeps ${room} free for other regions`, `keep room free for other regions, such as ${room}`]
        },
        remedy: 'add nodes, or lower place.standby of workloads that live in other regions',
      }
      return check
    })
  }

  /** What pods that never give way must leave free, by row. */
  leftFree(): Sums {
    const left = this.#emptySums()
    for (const priority of new Set(this.#found.map(({ workload }) => priorityOf(workload)))) {
      const kept = this.#sumOf(this.#found.filter(({ workload }) => priorityOf(workload) >= priority))
      const yielding = this.#yieldingTo(priority)
      for (const key of KEYS)
        for (const [row, amount] of kept[key].entries())
          left[key][row] = Math.max(left[key][row]!, amount - yielding[key][row]!)
    }
    return left
  }

  /** What is left beside pods that stay. */
  #lasting(key: keyof Resources, row: number, yielding: Sums): number {
    const { nodes, cpuMillisReserved, memoryBytesReserved } = this.#columns
    const reserved = key === 'cpuMillis' ? cpuMillisReserved : memoryBytesReserved
    return nodes[row]!.capacity[key] - reserved[row]! + yielding[key][row]!
  }

  #emptySums(): Sums {
    const { length } = this.#columns.nodes
    return { cpuMillis: new Float64Array(length), memoryBytes: new Float64Array(length) }
  }

  #sumOf(found: readonly Standby[]): Sums {
    const sums = this.#emptySums()
    for (const { workload, rows } of found) {
      const demand = resourceRequestsOf(workload.spec.pod)
      for (const [row, count] of rows) for (const key of KEYS) sums[key][row]! += count * demand[key]
    }
    return sums
  }

  #yieldingTo(priority: number): Sums {
    const known = this.#yielding.get(priority)
    if (known !== undefined) return known
    const sums = this.#emptySums()
    for (const workload of this.#columns.state.workloads.values()) {
      if (!givesWay(workload, priority)) continue
      for (const { state, node, resources } of podsOfWorkload(this.#columns.state, workload.spec.name)) {
        const row = isEnded(state) ? undefined : this.#columns.rowOf.get(node)
        if (row !== undefined) for (const key of KEYS) sums[key][row]! += resources[key]
      }
    }
    this.#yielding.set(priority, sums)
    return sums
  }

  #keep(workload: Workload): Standby {
    const { spec } = workload
    const { place } = spec
    const { nodes, rowOf } = this.#columns
    const away = podsOfWorkload(this.#columns.state, spec.name).filter(({ state, desired, node }) => {
      const row = rowOf.get(node)
      return (
        !isEnded(state) && desired === 'running' && row !== undefined && regionRankOf(place, nodes[row]!) > 0
      )
    })
    const wanted = Math.max(0, Math.ceil((spec.count * place.standbyPercent!) / 100) - away.length)
    const demand = resourceRequestsOf(spec.pod)
    const yielding = this.#yieldingTo(priorityOf(workload))
    const taken = this.#sumOf(this.#found)
    const matches = nodeMatcher(spec)
    const rows = new Map<number, number>()
    let left = wanted
    for (const row of this.#rowsFor(workload)) {
      if (left === 0) break
      const node = nodes[row]!
      if (!takesNewPods(node) || !matches(node)) continue
      const fitting = KEYS.map(key =>
        demand[key] === 0
          ? left
          : Math.floor((this.#lasting(key, row, yielding) - taken[key][row]!) / demand[key]),
      )
      const count = Math.min(left, place.maxPerNode ?? left, ...fitting)
      if (count <= 0) continue
      rows.set(row, count)
      left -= count
    }
    return { workload, wanted, kept: wanted - left, rows }
  }

  /** Those of the second region first. */
  #rowsFor({ spec: { place } }: Workload): readonly number[] {
    const { nodes, hashes } = this.#columns
    const ranks = nodes.map(node => regionRankOf(place, node))
    return [...nodes.keys()]
      .filter(row => ranks[row]! > 0)
      .sort((a, b) => ranks[a]! - ranks[b]! || hashes[a]! - hashes[b]! || a - b)
  }
}

const rooms = new WeakMap<NodeColumns, StandbyRoom | null>()

/** As it was when it was first asked for, before any pod was placed. Null: no workload has any. */
export const standbyRoomOf = (columns: NodeColumns): StandbyRoom | null => {
  const known = rooms.get(columns)
  if (known !== undefined) return known
  const owners = standbyOwners(columns.state)
  const room = owners.length === 0 ? null : new StandbyRoom(columns, owners)
  rooms.set(columns, room)
  return room
}

/** What offers to frameworks must leave free on a node. */
export const leftForStandby = (state: State, nodes: NodeTable): ((node: NodeId) => Resources) => {
  if (standbyOwners(state).length === 0) return () => NOTHING
  const { cpuMillis, memoryBytes } = standbyRoomOf(new NodeColumns(state, 0, nodes))!.leftFree()
  return node => {
    const row = nodes.rowOf.get(node)
    return row === undefined ? NOTHING : { cpuMillis: cpuMillis[row]!, memoryBytes: memoryBytes[row]! }
  }
}

const podsWithRoom = (state: State): number =>
  standbyRoomOf(new NodeColumns(state, 0))?.all.reduce((sum, { kept }) => sum + kept, 0) ?? 0

/** Without the node, there would be less stand-by room. */
export const isNeededForStandby = (state: State, node: Node): boolean => {
  if (standbyOwners(state).length === 0) return false
  const nodes = new Map(state.nodes).set(node.id, { ...node, schedulable: false })
  return podsWithRoom({ ...state, nodes }) < podsWithRoom(state)
}

export const standbyChecks: Filter = ({ workload, demand }, columns) =>
  standbyRoomOf(columns)?.checksFor(workload, demand) ?? []
