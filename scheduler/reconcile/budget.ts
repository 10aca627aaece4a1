/**
 * Disruption budgets, like Kubernetes' PodDisruptionBudget: how many pods of a workload may be unavailable. Every
 * voluntary stop is checked here: for updates, drains, moves and freeing capacity. Stops that users request directly
 * are not.
 */
import { isEnded, isOwner, isReady } from '../model/lifecycle.ts'
import type { NodeId } from '../model/node.ts'
import type { Pod, PodId } from '../model/pod.ts'
import { desiredSlots, isDormant } from '../model/slots.ts'
import type { Workload, WorkloadSpec } from '../model/workload.ts'
import { mustHurry } from '../rules/pods/termination-notice.ts'
import { nextStartOf } from '../rules/slots/next-start.ts'
import { viewSlot } from '../rules/slots/slot-view.ts'
import { toleratesFailures } from '../rules/workloads/rollout.ts'
import type { State } from '../state/state.ts'
import { podsOfNode, podsOfSlot, podsOfWorkload } from '../state/tables.ts'
import { desiredNodes } from './desired.ts'
import { failingPodOf } from './new-pod.ts'

/** The unit of availability: a slot number, or a node for a global workload. */
type Replica = number | NodeId

type Waiting = {
  readonly workload: string
  readonly slot: number
  /** The node that the pod is pinned to. See `StartAction`. */
  readonly node?: NodeId | null
}

type Budget = {
  /** The replicas that should have a ready pod. */
  readonly desired: ReadonlySet<Replica>
  /** The desired replicas that have no ready pod, for any reason. */
  readonly missing: Set<Replica>
  readonly max: number
}

export class Budgets {
  readonly #state: State
  readonly #budgets = new Map<string, Budget>()
  readonly #stopped = new Set<PodId>()
  readonly #nowMs: number

  /** `nowMs` is used only for nodes with a termination notice. Omit it if there are none, or if they do not matter. */
  constructor(state: State, nowMs = Number.NEGATIVE_INFINITY) {
    this.#state = state
    this.#nowMs = nowMs
  }

  /** Returns an independent copy, for simulating stops. */
  copy(): Budgets {
    const copy = new Budgets(this.#state, this.#nowMs)
    for (const [name, budget] of this.#budgets)
      copy.#budgets.set(name, { ...budget, missing: new Set(budget.missing) })
    for (const id of this.#stopped) copy.#stopped.add(id)
    return copy
  }

  /** Whether stopping the pod would leave a desired replica without a ready pod. */
  isNeeded(id: PodId): boolean {
    const pod = this.#state.pods.get(id)!
    const workload = this.#state.workloads.get(pod.workload)
    if (workload === undefined || !this.#serves(pod)) return false
    const replica = replicaOf(workload, pod)
    if (!this.#budgetOf(workload).desired.has(replica)) return false
    const inSlot = podsOfSlot(this.#state, pod.workload, pod.slot)
    const peers = workload.spec.kind === 'global' ? podsOfNode(this.#state, pod.node) : inSlot
    const isCovered = peers.some(
      other => other !== pod && other.workload === pod.workload && this.#serves(other),
    )
    return !isCovered && finalResult(this.#state, workload, inSlot) !== 'succeeded'
  }

  /**
   * Stops counting `slots`, which cannot be placed now, as unavailable, unless their workload has an explicit budget.
   * Otherwise a workload in a full cluster could never be updated, and its nodes could never be drained.
   */
  excuse(slots: readonly Waiting[]): void {
    for (const { workload: name, slot, node } of slots) {
      const workload = this.#state.workloads.get(name)!
      if (!hasBudget(workload.spec)) this.#budgetOf(workload).missing.delete(node ?? slot)
    }
  }

  /**
   * Charges the pods to their budgets and returns null if all of them may stop. Otherwise charges nothing, and returns
   * the reason.
   */
  stop(...ids: readonly PodId[]): string | null {
    const needed = ids.filter(id => this.isNeeded(id)).map(id => this.#state.pods.get(id)!)
    const isUrgent = needed.every(({ node }) => mustHurry(this.#state.nodes.get(node)!, this.#nowMs))
    const byWorkload = [...Map.groupBy(needed, ({ workload }) => this.#state.workloads.get(workload)!)]
    for (const [workload, pods] of byWorkload) {
      const { missing, max } = this.#budgetOf(workload)
      const left = max - missing.size
      // Pods that share a volume can only move together. Without an explicit budget, the whole group may stop as long
      // as one pod may.
      if (!isUrgent && left < (hasBudget(workload.spec) ? pods.length : 1))
        return formatReason(workload.spec, max)
    }
    for (const [workload, pods] of byWorkload)
      for (const pod of pods) this.#budgetOf(workload).missing.add(replicaOf(workload, pod))
    for (const id of ids) this.#stopped.add(id)
    return null
  }

  /**
   * Counts how many of the pods would violate a budget if they were stopped one after the other. Does not charge the
   * budgets.
   */
  countViolations(pods: readonly Pod[]): number {
    const stopping = new Map<string, number>()
    const tried: PodId[] = []
    let count = 0
    for (const { id, workload: name } of pods) {
      if (this.isNeeded(id)) {
        const { missing, max } = this.#budgetOf(this.#state.workloads.get(name)!)
        const others = stopping.get(name) ?? 0
        if (max - missing.size - others < 1) {
          count++
          continue
        }
        stopping.set(name, others + 1)
      }
      if (this.#stopped.has(id)) continue
      this.#stopped.add(id)
      tried.push(id)
    }
    for (const id of tried) this.#stopped.delete(id)
    return count
  }

  #serves(pod: Pod): boolean {
    const isBatch = this.#state.workloads.get(pod.workload)?.spec.kind === 'batch'
    const isUp = isBatch ? pod.state === 'running' : isReady(pod)
    const isThere = isOwner(pod) && this.#state.nodes.get(pod.node)!.state === 'alive'
    return isUp && isThere && !this.#stopped.has(pod.id)
  }

  #budgetOf(workload: Workload): Budget {
    const { spec } = workload
    const known = this.#budgets.get(spec.name)
    if (known) return known
    const desired = new Set(desiredReplicas(this.#state, workload))
    const all = podsOfWorkload(this.#state, spec.name)
    const missing = new Set(desired)
    for (const pod of all) if (this.#serves(pod)) missing.delete(replicaOf(workload, pod))
    // Usually few replicas are left, so only their pods are grouped.
    const unserved = missing.size === 0 ? [] : all.filter(pod => missing.has(replicaOf(workload, pod)))
    const pods = Map.groupBy(unserved, pod => replicaOf(workload, pod))
    for (const replica of missing) {
      const own = pods.get(replica) ?? []
      const isAwaited =
        own.length === 0 ? spec.kind !== 'batch' : finalResult(this.#state, workload, own) === null
      if (!isAwaited || isTolerated(this.#state, workload, own)) missing.delete(replica)
    }
    const budget = { desired, missing, max: maxMissing(spec, desired.size) }
    this.#budgets.set(spec.name, budget)
    return budget
  }
}

const replicaOf = ({ spec }: Workload, { slot, node }: Pod): Replica => (spec.kind === 'global' ? node : slot)

const desiredReplicas = (state: State, workload: Workload): readonly Replica[] => {
  if (isDormant(workload)) return []
  return workload.spec.kind === 'global'
    ? desiredNodes(state, workload).map(({ id }) => id)
    : desiredSlots(workload)
}

/**
 * Returns the final result of a slot whose restart policy allows no more pods, or null if the slot is not finished.
 * `pods` all belong to that slot.
 */
const finalResult = (
  state: State,
  workload: Workload,
  pods: readonly Pod[],
): 'succeeded' | 'failed' | null => {
  if (!pods.some(pod => isEnded(pod.state))) return null
  const view = viewSlot(state, workload, { slot: pods.at(-1)!.slot, pin: null, pods })
  const next = nextStartOf(state, view.version, view, 0)
  return next.type === 'done' ? next.as : null
}

/** Whether the slot's new pod is failing and the update policy tolerates that. `pods` all belong to that slot. */
const isTolerated = (state: State, workload: Workload, pods: readonly Pod[]): boolean => {
  const last = pods.at(-1)
  if (last === undefined || !toleratesFailures(workload.spec)) return false
  return (
    failingPodOf(state, workload, viewSlot(state, workload, { slot: last.slot, pin: null, pods })) !== null
  )
}

const hasBudget = ({ ordered, maxUnavailable, maxUnavailablePercent }: WorkloadSpec): boolean =>
  ordered === true || maxUnavailable !== undefined || maxUnavailablePercent !== undefined

/** Returns how many pods may be unavailable, out of `count` desired pods. */
const maxMissing = (spec: WorkloadSpec, count: number): number =>
  Math.min(spec.ordered ? 1 : Number.POSITIVE_INFINITY, maxBySpec(spec, count))

const maxBySpec = (spec: WorkloadSpec, count: number): number => {
  const { kind, maxUnavailable, maxUnavailablePercent: percent, update } = spec
  if (percent !== undefined) return Math.ceil((count * percent) / 100)
  if (maxUnavailable !== undefined) return maxUnavailable
  // A drain stops all pods of a batch at once, because none of them can be moved.
  if (kind === 'batch') return Number.POSITIVE_INFINITY
  const { order, parallelism, parallelismPercent, surge } = update
  const atOnce =
    parallelismPercent === undefined ? parallelism : Math.ceil((count * parallelismPercent) / 100)
  const beside = order === 'stop-first' ? 0 : (surge ?? atOnce)
  return Math.max(1, atOnce - beside)
}

const formatReason = (spec: WorkloadSpec, max: number): string => {
  const pods = max === 0 ? 'no pod' : max === 1 ? 'only 1 pod' : `only ${max} pods`
  const isSet = (spec.maxUnavailablePercent ?? spec.maxUnavailable) !== undefined
  const setting = isSet ? 'maxUnavailable' : spec.ordered ? 'ordered' : 'from its update policy'
  return `it waits, because ${pods} of ${spec.name} may be unavailable at a time (${setting})`
}
