/**
 * Rebalancing moves running pods to even out the load, like the Kubernetes descheduler. It runs only while the cluster
 * is otherwise idle (busy.ts), and moves a few pods at a time (moves.ts). A move is start-first: the old pod stops only
 * after its replacement is ready. Each move must improve the same scores that placement uses (gains.ts), so rebalancing
 * converges. This file has the search state that the leader caches between plans.
 */

import type { Workload } from '../model/workload.ts'
import { NodeTable } from '../place/rows/node-table.ts'
import { compareText } from '../primitives/canonical.ts'
import { probationLeftMs } from '../rules/nodes/probation.ts'
import type { State } from '../state/state.ts'
import { UnsettledPods } from './unsettled-pods.ts'

export type Balance = {
  readonly nodes: NodeTable
  readonly unsettled: UnsettledPods
  readonly scan: ScanCursor
}

export const createBalance = (state: State): Balance => ({
  nodes: new NodeTable(state),
  unsettled: new UnsettledPods(state),
  scan: new ScanCursor(),
})

/**
 * The work budget of one plan's search, in rows. Each scanned workload costs one row per node, plus `ROWS_OF_POD` per
 * pod.
 */
const ROWS_MAX = 20_000
/** Scanning one pod costs as much as scanning this many nodes. */
const ROWS_OF_POD = 10
/** The scan repeats at this interval even if nothing changes, in case the clock was set back. */
const REPEAT_MS = 60_000

/**
 * A round-robin cursor over the workloads to search for moves. In a large cluster each plan scans only some workloads,
 * until all have been scanned since the last state change.
 */
export class ScanCursor {
  /** The number of workloads that remain to be scanned. */
  #left = Number.POSITIVE_INFINITY
  #endedMs = 0
  #untilMs = 0
  #workloads: Iterator<Workload> = [].values()

  /** Schedules all workloads to be scanned again. Call it when the state has changed. */
  restart(): void {
    this.#left = Number.POSITIVE_INFINITY
  }

  get isOver(): boolean {
    return this.#left <= 0
  }

  /**
   * When to scan again after a complete scan, because the passing of time alone may make a node eligible for a move.
   */
  get untilMs(): number {
    return this.#untilMs
  }

  /** Returns the workloads that this plan should scan, sorted by name. */
  next({ workloads, nodes, podsByWorkload }: State, nowMs: number): readonly Workload[] {
    if (this.isOver && nowMs >= this.#endedMs && nowMs < this.#untilMs) return []
    const isFirst = this.isOver || this.#left === Number.POSITIVE_INFINITY
    this.#endedMs = nowMs
    this.#untilMs = Math.min(isFirst ? nowMs + REPEAT_MS : this.#untilMs, ...probationEnds(nodes, nowMs))
    this.#left = this.isOver ? workloads.size : Math.min(this.#left, workloads.size)
    const batch: Workload[] = []
    for (let rows = 0; rows < ROWS_MAX && this.#left > 0; this.#left--) {
      let next = this.#workloads.next()
      if (next.done) {
        this.#workloads = workloads.values()
        next = this.#workloads.next()
      }
      batch.push(next.value!)
      rows += nodes.size + ROWS_OF_POD * (podsByWorkload.get(next.value!.spec.name)?.size ?? 0)
    }
    return batch.sort((a, b) => compareText(a.spec.name, b.spec.name))
  }
}

/**
 * Returns the times at which nodes leave probation. A node that has just recovered receives no moved pods until then.
 */
export const probationEnds = (nodes: State['nodes'], nowMs: number): readonly number[] => {
  const ends: number[] = []
  for (const node of nodes.values()) {
    const leftMs = probationLeftMs(node, nowMs)
    if (leftMs > 0) ends.push(nowMs + leftMs)
  }
  return ends
}
