/**
 * Standby capacity: resources reserved in a workload's failover regions, in case its primary region is lost. Only
 * lower-priority pods may use it, because they can be preempted. It is not stored. Each plan recomputes it in the same
 * node order, so it moves only when pods or nodes change.
 */

import type { Resources } from '../model/container.ts'
import { isEnded } from '../model/lifecycle.ts'
import type { Node, NodeId } from '../model/node.ts'
import { isDormant } from '../model/slots.ts'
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

/** The standby capacity that one workload needs, and where it is reserved. */
export type Standby = {
  readonly workload: Workload
  /** The number of pods that need standby capacity. */
  readonly wanted: number
  /** The number of pods that have it. Lower than `wanted` if capacity is insufficient. */
  readonly kept: number
  /** By node row: the number of pods that have standby capacity there. */
  readonly rows: ReadonlyMap<number, number>
}

const KEYS = ['cpuMillis', 'memoryBytes'] as const

const priorityOf = ({ spec }: Workload): number => spec.priority ?? 0

/**
 * Whether a pod of `priority` may preempt this workload. A batch that must not run twice is never preempted
 * (preemption.ts).
 */
const isPreemptible = (workload: Workload, priority: number): boolean =>
  priorityOf(workload) < priority &&
  !(workload.spec.kind === 'batch' && workload.spec.restart.policy === 'never')

const standbyOwners = ({ workloads }: Pick<State, 'workloads'>): readonly Workload[] => {
  const owners: Workload[] = []
  for (const workload of workloads.values())
    if (workload.spec.place.standbyPercent !== undefined && !isDormant(workload)) owners.push(workload)
  return owners.sort((a, b) => priorityOf(b) - priorityOf(a) || compareText(a.spec.name, b.spec.name))
}

class StandbyCapacity {
  readonly #columns: NodeColumns
  readonly #found: Standby[] = []
  /** By priority: the resources used by the pods that this priority may preempt. */
  readonly #preemptible = new Map<number, Sums>()

  constructor(columns: NodeColumns, owners: readonly Workload[]) {
    this.#columns = columns
    for (const owner of owners) this.#found.push(this.#reserve(owner))
  }

  get all(): readonly Standby[] {
    return this.#found
  }

  /**
   * Returns the checks that keep a workload out of the standby capacity of other workloads, unless those could preempt
   * it.
   */
  checksFor(workload: Workload, demand: Resources): readonly Check[] {
    const others = this.#found.filter(
      standby =>
        standby.workload.spec.name !== workload.spec.name &&
        !isPreemptible(workload, priorityOf(standby.workload)),
    )
    const priorities = new Set(
      others.filter(({ kept }) => kept > 0).map(standby => priorityOf(standby.workload)),
    )
    return [...priorities].flatMap((priority): Check => {
      const preemptible = this.#preemptibleBy(priority)
      const kept = this.#sumOf(others.filter(standby => priorityOf(standby.workload) >= priority))
      const free = (key: keyof Resources, row: number): number =>
        this.#available(key, row, preemptible) - kept[key][row]!
      const keys = KEYS.filter(key => demand[key] > 0)
      return {
        isStatic: false,
        fits: row => keys.every(key => kept[key][row] === 0 || free(key, row) >= demand[key]),
        phrase: ([row = 0]) => {
          const size = `${cores(kept.cpuMillis[row]!)} CPU and ${amount(kept.memoryBytes[row]!)}`
          return [
            `reserves ${size} as standby for other regions`,
            `reserve standby capacity for other regions, such as ${size}`,
          ]
        },
        remedy: 'add nodes, or lower place.standby of workloads that live in other regions',
      }
    })
  }

  /** Returns the resources that non-preemptible pods must leave free, by node row. */
  leftFree(): Sums {
    const left = this.#emptySums()
    for (const priority of new Set(this.#found.map(({ workload }) => priorityOf(workload)))) {
      const kept = this.#sumOf(this.#found.filter(({ workload }) => priorityOf(workload) >= priority))
      const preemptible = this.#preemptibleBy(priority)
      for (const key of KEYS)
        for (const [row, amount] of kept[key].entries())
          left[key][row] = Math.max(left[key][row]!, amount - preemptible[key][row]!)
    }
    return left
  }

  /** Returns the capacity of a row that would be free if the `preemptible` resources were released. */
  #available(key: keyof Resources, row: number, preemptible: Sums): number {
    const { nodes, cpuMillisReserved, memoryBytesReserved } = this.#columns
    const reserved = key === 'cpuMillis' ? cpuMillisReserved : memoryBytesReserved
    return nodes[row]!.capacity[key] - reserved[row]! + preemptible[key][row]!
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

  #preemptibleBy(priority: number): Sums {
    const known = this.#preemptible.get(priority)
    if (known !== undefined) return known
    const sums = this.#emptySums()
    for (const workload of this.#columns.state.workloads.values()) {
      if (!isPreemptible(workload, priority)) continue
      for (const { state, node, resources } of podsOfWorkload(this.#columns.state, workload.spec.name)) {
        const row = isEnded(state) ? undefined : this.#columns.rowOf.get(node)
        if (row !== undefined) for (const key of KEYS) sums[key][row]! += resources[key]
      }
    }
    this.#preemptible.set(priority, sums)
    return sums
  }

  #reserve(workload: Workload): Standby {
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
    const preemptible = this.#preemptibleBy(priorityOf(workload))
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
          : Math.floor((this.#available(key, row, preemptible) - taken[key][row]!) / demand[key]),
      )
      const count = Math.min(left, place.maxPerNode ?? left, ...fitting)
      if (count <= 0) continue
      rows.set(row, count)
      left -= count
    }
    return { workload, wanted, kept: wanted - left, rows }
  }

  /** Returns the rows in the workload's failover regions, in the order of its region preference. */
  #rowsFor({ spec: { place } }: Workload): readonly number[] {
    const { nodes, hashes } = this.#columns
    const ranks = nodes.map(node => regionRankOf(place, node))
    return [...nodes.keys()]
      .filter(row => ranks[row]! > 0)
      .sort((a, b) => ranks[a]! - ranks[b]! || hashes[a]! - hashes[b]! || a - b)
  }
}

const cache = new WeakMap<NodeColumns, StandbyCapacity | null>()

/**
 * Returns the standby capacity, or null if no workload needs any. It is computed on the first call, before any pod is
 * placed, and then cached.
 */
export const standbyOf = (columns: NodeColumns): StandbyCapacity | null => {
  const known = cache.get(columns)
  if (known !== undefined) return known
  const owners = standbyOwners(columns.state)
  const capacity = owners.length === 0 ? null : new StandbyCapacity(columns, owners)
  cache.set(columns, capacity)
  return capacity
}

/** Returns a function that gives the standby capacity on a node, which offers to frameworks must leave free. */
export const leftForStandby = (state: State, nodes: NodeTable): ((node: NodeId) => Resources) => {
  if (standbyOwners(state).length === 0) return () => NOTHING
  const { cpuMillis, memoryBytes } = standbyOf(new NodeColumns(state, 0, nodes))!.leftFree()
  return node => {
    const row = nodes.rowOf.get(node)
    return row === undefined ? NOTHING : { cpuMillis: cpuMillis[row]!, memoryBytes: memoryBytes[row]! }
  }
}

const countReserved = (state: State): number =>
  standbyOf(new NodeColumns(state, 0))?.all.reduce((sum, { kept }) => sum + kept, 0) ?? 0

/** Whether removing the node would reduce the reserved standby capacity. */
export const isNeededForStandby = (state: State, node: Node): boolean => {
  if (standbyOwners(state).length === 0) return false
  const nodes = new Map(state.nodes).set(node.id, { ...node, schedulable: false })
  return countReserved({ ...state, nodes }) < countReserved(state)
}

export const standbyChecks: Filter = ({ workload, demand }, columns) =>
  standbyOf(columns)?.checksFor(workload, demand) ?? []
