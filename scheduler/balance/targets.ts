/**
 * Decides which nodes are feasible targets for a move: those that pass the placement filters now, with their current
 * pods.
 */
import { isEnded } from '../model/lifecycle.ts'
import type { NodeId } from '../model/node.ts'
import type { Workload } from '../model/workload.ts'
import type { Check } from '../place/check.ts'
import { NodeColumns } from '../place/columns.ts'
import { buildChecks } from '../place/filters.ts'
import { allocatePorts } from '../place/ports.ts'
import { probationCheck } from '../place/probation.ts'
import { buildRequest, type PlacementRequest } from '../place/request.ts'
import type { NodeTable } from '../place/rows/node-table.ts'
import { nodeMatcher } from '../rules/nodes/match.ts'
import { isOutdated } from '../rules/pods/replacement.ts'
import type { State } from '../state/state.ts'
import { podsOfWorkload } from '../state/tables.ts'

type Prepared = { readonly request: PlacementRequest; readonly checks: readonly Check[] }

export class Targets {
  readonly #state: State
  readonly #nowMs: number
  readonly #prepared = new Map<string, Prepared>()
  readonly #nodes: NodeTable
  #columns: NodeColumns | null = null

  constructor(state: State, nowMs: number, nodes: NodeTable) {
    this.#state = state
    this.#nowMs = nowMs
    this.#nodes = nodes
  }

  fits(workload: Workload, node: NodeId): boolean {
    // This cheap check rejects most infeasible nodes without scanning all pods.
    if (!nodeMatcher(workload.spec)(this.#state.nodes.get(node)!)) return false
    const columns = this.#all()
    const row = columns.rowOf.get(node)!
    return (
      this.#prepare(workload).checks.every(check => check.fits(row)) &&
      !hasFailed(this.#state, workload, node)
    )
  }

  /** Reserves the resources and ports of one more pod of the workload on the node. */
  take(workload: Workload, node: NodeId): void {
    const columns = this.#all()
    const row = columns.rowOf.get(node)!
    const { request } = this.#prepare(workload)
    columns.take(row, request.demand, allocatePorts(columns, row, request.declared) ?? [])
    request.liveCount[row]! += 1
  }

  #all(): NodeColumns {
    this.#columns ??= new NodeColumns(this.#state, this.#nowMs, this.#nodes)
    return this.#columns
  }

  #prepare(workload: Workload): Prepared {
    const { name } = workload.spec
    const known = this.#prepared.get(name)
    if (known !== undefined) return known
    const columns = this.#all()
    const request = buildRequest(this.#state, name, columns)
    const prepared = {
      request,
      checks: [...buildChecks(request, columns), probationCheck(columns, this.#nowMs)],
    }
    this.#prepared.set(name, prepared)
    return prepared
  }
}

/**
 * Whether a pod of the current version has failed on the node, or has terminated there before the pod that it was meant
 * to replace. Failures from before the node's last change are ignored.
 */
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
