/** Which nodes take a pod that moves: those where placement would put it now, beside the pods that are there. */
import { isEnded } from '../model/lifecycle.ts'
import type { NodeId } from '../model/node.ts'
import type { Workload } from '../model/workload.ts'
import type { Check } from '../place/check.ts'
import { NodeColumns } from '../place/columns.ts'
import { checksOf } from '../place/filters.ts'
import { allocatePorts } from '../place/ports.ts'
import { probationCheck } from '../place/probation.ts'
import { type PlacementRequest, placementRequestOf } from '../place/request.ts'
import type { NodeTable } from '../place/rows/node-table.ts'
import { nodeMatcher } from '../rules/nodes/match.ts'
import { isOutdated } from '../rules/pods/replacement.ts'
import type { State } from '../state/state.ts'
import { podsOfWorkload } from '../state/tables.ts'

export class Targets {
  readonly #state: State
  readonly #nowMs: number
  readonly #asked = new Map<
    string,
    { readonly request: PlacementRequest; readonly checks: readonly Check[] }
  >()
  readonly #nodes: NodeTable
  #columns: NodeColumns | null = null

  constructor(state: State, nowMs: number, nodes: NodeTable) {
    this.#state = state
    this.#nowMs = nowMs
    this.#nodes = nodes
  }

  fits(workload: Workload, node: NodeId): boolean {
    // Most nodes that don't fit are ruled out by this, without a look at all pods.
    if (!nodeMatcher(workload.spec)(this.#state.nodes.get(node)!)) return false
    const columns = this.#all()
    const row = columns.rowOf.get(node)!
    return (
      this.#ask(workload).checks.every(check => check.fits(row)) && !hasFailed(this.#state, workload, node)
    )
  }

  /** The pod counts on the node from now on. */
  take(workload: Workload, node: NodeId): void {
    const columns = this.#all()
    const row = columns.rowOf.get(node)!
    const { request } = this.#ask(workload)
    columns.take(row, request.demand, allocatePorts(columns, row, request.declared) ?? [])
    request.liveCount[row]! += 1
  }

  #all(): NodeColumns {
    this.#columns ??= new NodeColumns(this.#state, this.#nowMs, this.#nodes)
    return this.#columns
  }

  #ask(workload: Workload): { readonly request: PlacementRequest; readonly checks: readonly Check[] } {
    const { name } = workload.spec
    const known = this.#asked.get(name)
    if (known !== undefined) return known
    const columns = this.#all()
    const request = placementRequestOf(this.#state, name, columns)
    const asked = { request, checks: [...checksOf(request, columns), probationCheck(columns, this.#nowMs)] }
    this.#asked.set(name, asked)
    return asked
  }
}

/** A pod of this version has failed there, or has ended before the one that it was to replace. A change of the node gives another chance. */
const hasFailed = (state: State, workload: Workload, id: NodeId): boolean => {
  const node = state.nodes.get(id)!
  const pods = podsOfWorkload(state, workload.spec.name)
  return pods.some(
    pod =>
      pod.node === id &&
      pod.modifiedIndex > node.modifiedIndex &&
      !isOutdated(pod, workload) &&
      (pod.state === 'failed' ||
        (isEnded(pod.state) &&
          pods.some(
            ({ slot, state: now, createdIndex }) =>
              slot === pod.slot && !isEnded(now) && createdIndex < pod.createdIndex,
          ))),
  )
}
