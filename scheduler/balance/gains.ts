/**
 * Computes how much moving a pod would improve its placement. It compares the same score keys, in the same order, as
 * placement (place/scores.ts), so a later placement never undoes a move. Rebalancing converges: each move improves the
 * first key that it changes for its own workload, and the last key measures the load of all workloads together.
 */
import type { NodeId } from '../model/node.ts'
import type { Pod } from '../model/pod.ts'
import type { Workload } from '../model/workload.ts'
import { byValue } from '../place/constraints.ts'
import { STRATEGY_WEIGHT } from '../place/scores.ts'
import { attributeOf } from '../rules/nodes/match.ts'
import { hasRegions, regionRankOf } from '../rules/nodes/region-ranks.ts'
import { repellingTaint } from '../rules/nodes/taints.ts'
import type { Loads } from './loads.ts'

/**
 * The improvement from a move. `key` is the index of the first score key that differs. A lower index is more important.
 */
export type Gain = { readonly key: number; readonly amount: number }

type Key = {
  /**
   * Returns how much better the node row `to` is than `from`, for a pod that is on `from`. Negative if `to` is worse.
   */
  readonly gain: (from: number, to: number) => number
  /** Returns the property of a node row that determines the gain. */
  readonly traitOf: (row: number) => string | number
}

export class Gains {
  /** The number of this workload's pods per node row, as if all moves in progress had completed. */
  readonly own: Int32Array
  readonly #keys: readonly Key[]
  readonly #labels: readonly LabelCounts[]

  constructor(workload: Workload, homes: readonly NodeId[], loads: Loads) {
    this.own = new Int32Array(loads.nodes.length)
    for (const home of homes) {
      const row = loads.rowOf.get(home)
      if (row !== undefined) this.own[row]! += 1
    }
    this.#labels = workload.spec.place.spread.map(label => labelCounts(label, loads, this.own))
    const preferences = [
      ...preferenceKeys(workload, loads),
      ...taintKeys(workload, loads),
      ...regionKeys(workload, loads),
    ]
    if (workload.spec.place.strategy !== 'spread') {
      // With any other strategy, pods move only to return to a preferred region, never to even out the load.
      this.#keys = [...preferences, { gain: () => 0, traitOf: () => '' }]
      return
    }
    this.#keys = [
      ...preferences,
      ...this.#labels.map(labelKey),
      { gain: (from, to) => this.own[from]! - 1 - this.own[to]!, traitOf: row => this.own[row]! },
      {
        gain: (from, to) => loads.gain(from, to),
        traitOf: row => `${loads.services[row]} ${loads.batches[row]}`,
      },
    ]
  }

  /** The index of the key that compares the total pod counts of nodes. */
  get lastKey(): number {
    return this.#keys.length - 1
  }

  /** Returns the gain of a move between two node rows, or null if the move is no improvement. */
  of(from: number, to: number): Gain | null {
    for (let key = 0; key < this.#keys.length; key++) {
      const amount = this.#keys[key]!.gain(from, to)
      if (amount !== 0) return amount > 0 ? { key, amount } : null
    }
    return null
  }

  /** Returns a row's equivalence class. All moves between the same two classes have the same gain. */
  kindOf(row: number): string {
    return this.#keys.map(({ traitOf }) => traitOf(row)).join('\n')
  }

  move(from: number, to: number): void {
    this.own[from]! -= 1
    this.own[to]! += 1
    for (const { values, counts } of this.#labels) {
      counts.set(values[from]!, counts.get(values[from]!)! - 1)
      counts.set(values[to]!, counts.get(values[to]!)! + 1)
    }
  }
}

/** For one spread label: its value on each node row, and the number of the workload's pods per value. */
type LabelCounts = { readonly values: readonly string[]; readonly counts: Map<string, number> }

const labelCounts = (label: string, loads: Loads, own: Int32Array): LabelCounts => {
  const values = loads.valuesOf(label)
  const counts = new Map(values.map(value => [value, 0]))
  for (const [row, value] of values.entries()) counts.set(value, counts.get(value)! + own[row]!)
  return { values, counts }
}

const labelKey = ({ values, counts }: LabelCounts): Key => ({
  gain: (from, to) => {
    const [left, entered] = [values[from]!, values[to]!]
    return left === entered ? 0 : counts.get(left)! - 1 - counts.get(entered)!
  },
  traitOf: row => values[row]!,
})

/**
 * The key for soft constraints. A gain of at most `STRATEGY_WEIGHT` does not justify a move, but any loss prevents one.
 */
const preferenceKeys = ({ spec }: Workload, { nodes }: Loads): readonly Key[] => {
  const soft = spec.place.constraints.filter(({ hard }) => !hard)
  if (soft.length === 0) return []
  const met = new Float64Array(nodes.length)
  for (const constraint of soft) {
    const passes = byValue(constraint)
    for (const [row, node] of nodes.entries())
      if (passes(attributeOf(node, constraint.attribute))) met[row]! += constraint.weight
  }
  return [
    {
      gain: (from, to) => {
        const gain = met[to]! - met[from]!
        return gain < 0 || gain > STRATEGY_WEIGHT ? gain : 0
      },
      traitOf: row => met[row]!,
    },
  ]
}

const taintKeys = ({ spec }: Workload, { nodes, hasTaints }: Loads): readonly Key[] => {
  if (!hasTaints) return []
  const avoided = nodes.map(node =>
    Number(repellingTaint(node, spec.place, ['prefer-no-schedule']) !== undefined),
  )
  return [{ gain: (from, to) => avoided[from]! - avoided[to]!, traitOf: row => avoided[row]! }]
}

const regionKeys = ({ spec: { place } }: Workload, { nodes }: Loads): readonly Key[] => {
  if (!hasRegions(place)) return []
  const ranks = nodes.map(node => regionRankOf(place, node))
  return [{ gain: (from, to) => ranks[from]! - ranks[to]!, traitOf: row => ranks[row]! }]
}

/** A fast precheck, because most workloads are already balanced. Returns false if no move can be an improvement. */
export const mayGain = ({ spec: { place } }: Workload, pods: readonly Pod[], loads: Loads): boolean => {
  const rows = pods.map(({ node }) => loads.rowOf.get(node)!)
  if (hasRegions(place) && rows.some(row => regionRankOf(place, loads.nodes[row]!) > 0)) return true
  if (place.strategy !== 'spread') return false
  if (loads.hasTaints || place.constraints.some(({ hard }) => !hard)) return true
  return (
    isUneven(rows, loads.nodes.length) ||
    rows.some(row => loads.isAboveLowest(row)) ||
    place.spread.some(label => {
      const values = loads.valuesOf(label)
      return isUneven(
        rows.map(row => values[row]),
        new Set(values).size,
      )
    })
  )
}

/**
 * Whether one topology domain (a node or a label value) has at least two more pods than another. `domains` has one
 * element per pod.
 */
const isUneven = (domains: readonly unknown[], domainCount: number): boolean => {
  const counts = new Map<unknown, number>()
  for (const one of domains) counts.set(one, (counts.get(one) ?? 0) + 1)
  const lowest = counts.size < domainCount ? 0 : Math.min(...counts.values())
  return Math.max(0, ...counts.values()) > lowest + 1
}

/** Picks the pod to move off a node: the newest, because it has the fewest connections. */
export const newestOf = (pods: readonly Pod[]): Pod =>
  pods.reduce((newest, pod) =>
    pod.createdIndex > newest.createdIndex ||
    (pod.createdIndex === newest.createdIndex && pod.slot > newest.slot)
      ? pod
      : newest,
  )
