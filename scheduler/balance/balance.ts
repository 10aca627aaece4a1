/** What the search for moves needs to know of all pods. The leader keeps it from plan to plan. */

import type { Workload } from '../model/workload.ts'
import { NodeTable } from '../place/rows/node-table.ts'
import { compareText } from '../primitives/canonical.ts'
import { probationLeftMs } from '../rules/nodes/probation.ts'
import type { State } from '../state/state.ts'
import { RestlessPods } from './unsettled-pods.ts'

export type Balance = {
  readonly nodes: NodeTable
  readonly restless: RestlessPods
  readonly turns: Turns
}

export const balanceOf = (state: State): Balance => ({
  nodes: new NodeTable(state),
  restless: new RestlessPods(state),
  turns: new Turns(),
})

/** What one plan looks at: each node for each workload, and each pod. */
const ROWS_MAX = 20_000
/** A pod costs as much as this number of nodes. */
const ROWS_OF_POD = 10
/** For a clock that was set back. */
const REPEAT_MS = 60_000

/** Which workloads are searched for moves. In a large cluster, each plan looks at others, until none has been left out since the last change. */
export class Turns {
  /** Workloads that are still to be looked at. */
  #left = Number.POSITIVE_INFINITY
  #endedMs = 0
  #untilMs = 0
  #workloads: Iterator<Workload> = [].values()

  /** Something has changed: all are to be looked at again. */
  restart(): void {
    this.#left = Number.POSITIVE_INFINITY
  }

  get isOver(): boolean {
    return this.#left <= 0
  }

  /** When time alone may open a node for a move, after all have been looked at. */
  get untilMs(): number {
    return this.#untilMs
  }

  /** By name. */
  next({ workloads, nodes, podsByWorkload }: State, nowMs: number): readonly Workload[] {
    if (this.isOver && nowMs >= this.#endedMs && nowMs < this.#untilMs) return []
    const isFirst = this.isOver || this.#left === Number.POSITIVE_INFINITY
    this.#endedMs = nowMs
    this.#untilMs = Math.min(isFirst ? nowMs + REPEAT_MS : this.#untilMs, ...probationEnds(nodes, nowMs))
    this.#left = this.isOver ? workloads.size : Math.min(this.#left, workloads.size)
    const turn: Workload[] = []
    for (let rows = 0; rows < ROWS_MAX && this.#left > 0; this.#left--) {
      let next = this.#workloads.next()
      if (next.done) {
        this.#workloads = workloads.values()
        next = this.#workloads.next()
      }
      turn.push(next.value!)
      rows += nodes.size + ROWS_OF_POD * (podsByWorkload.get(next.value!.spec.name)?.size ?? 0)
    }
    return turn.sort((a, b) => compareText(a.spec.name, b.spec.name))
  }
}

/** A node that has just come back takes no moved pods before. */
export const probationEnds = (nodes: State['nodes'], nowMs: number): readonly number[] => {
  const ends: number[] = []
  for (const node of nodes.values()) {
    const leftMs = probationLeftMs(node, nowMs)
    if (leftMs > 0) ends.push(nowMs + leftMs)
  }
  return ends
}
