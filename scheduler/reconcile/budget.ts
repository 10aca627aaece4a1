/**
 * How many pods a workload may miss. Each pod that the cluster stops without need passes here: in updates, drains and moves, and to make
 * room. What users stop themselves does not.
 */
import { isEnded, isOwner, isReady } from '../model/lifecycle.ts'
import type { NodeId } from '../model/node.ts'
import type { Pod, PodId } from '../model/pod.ts'
import { isResting, wantedSlots } from '../model/slots.ts'
import type { Workload, WorkloadSpec } from '../model/workload.ts'
import { mustHurry } from '../rules/pods/termination-notice.ts'
import { nextStartOf } from '../rules/slots/next-start.ts'
import { viewSlot } from '../rules/slots/slot-view.ts'
import { toleratesFailures } from '../rules/workloads/rollout.ts'
import type { State } from '../state/state.ts'
import { podsOfNode, podsOfSlot, podsOfWorkload } from '../state/tables.ts'
import { failingPodOf } from './new-pod.ts'
import { wantedNodes } from './wanted.ts'

/** A slot, or for a global workload its node. */
type Place = number | NodeId

type Waiting = {
  readonly workload: string
  readonly slot: number
  /** As in `StartAction`. */
  readonly node?: NodeId | null
}

type Budget = {
  /** The places that should have a ready pod. */
  readonly wanted: ReadonlySet<Place>
  /** Those that have none, whatever the reason. */
  readonly missing: Set<Place>
  readonly max: number
}

export class Budgets {
  readonly #state: State
  readonly #budgets = new Map<string, Budget>()
  readonly #stopped = new Set<PodId>()
  readonly #nowMs: number

  /** `nowMs`: absent where no machine is about to vanish, or it doesn't matter. */
  constructor(state: State, nowMs = Number.NEGATIVE_INFINITY) {
    this.#state = state
    this.#nowMs = nowMs
  }

  /** To try out stops. */
  copy(): Budgets {
    const copy = new Budgets(this.#state, this.#nowMs)
    for (const [name, budget] of this.#budgets)
      copy.#budgets.set(name, { ...budget, missing: new Set(budget.missing) })
    for (const id of this.#stopped) copy.#stopped.add(id)
    return copy
  }

  /** Whether its end would leave a wanted place without a ready pod. */
  isNeeded(id: PodId): boolean {
    const pod = this.#state.pods.get(id)!
    const workload = this.#state.workloads.get(pod.workload)
    if (workload === undefined || !this.#serves(pod)) return false
    const place = placeOf(workload, pod)
    if (!this.#budgetOf(workload).wanted.has(place)) return false
    const inSlot = podsOfSlot(this.#state, pod.workload, pod.slot)
    const inPlace = workload.spec.kind === 'global' ? podsOfNode(this.#state, pod.node) : inSlot
    const isCovered = inPlace.some(
      other => other !== pod && other.workload === pod.workload && this.#serves(other),
    )
    return !isCovered && lastEnd(this.#state, workload, inSlot) !== 'succeeded'
  }

  /**
   * `slots` find no place now. They count only where a workload has a budget of its own. Otherwise it would never be updated in a full
   * cluster, and its nodes never drained.
   */
  excuse(slots: readonly Waiting[]): void {
    for (const { workload: name, slot, node } of slots) {
      const workload = this.#state.workloads.get(name)!
      if (!hasBudget(workload.spec)) this.#budgetOf(workload).missing.delete(node ?? slot)
    }
  }

  /** Null: the pods may stop, and count as stopped from now on. Otherwise why they must run on. */
  stop(...ids: readonly PodId[]): string | null {
    const needed = ids.filter(id => this.isNeeded(id)).map(id => this.#state.pods.get(id)!)
    const isUrgent = needed.every(({ node }) => mustHurry(this.#state.nodes.get(node)!, this.#nowMs))
    const byWorkload = [...Map.groupBy(needed, ({ workload }) => this.#state.workloads.get(workload)!)]
    for (const [workload, pods] of byWorkload) {
      const { missing, max } = this.#budgetOf(workload)
      const left = max - missing.size
      // Pods of one volume only move together. Without a budget of its own, that is no reason to stay.
      if (!isUrgent && left < (hasBudget(workload.spec) ? pods.length : 1)) return textOf(workload.spec, max)
    }
    for (const [workload, pods] of byWorkload)
      for (const pod of pods) this.#budgetOf(workload).missing.add(placeOf(workload, pod))
    for (const id of ids) this.#stopped.add(id)
    return null
  }

  /** How many of the pods would have to run on if they were to stop one after the other. Nothing changes. */
  breachesOf(pods: readonly Pod[]): number {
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
    const wanted = new Set(wantedPlaces(this.#state, workload))
    const pods = Map.groupBy(podsOfWorkload(this.#state, spec.name), pod => placeOf(workload, pod))
    const missing = new Set<Place>()
    for (const place of wanted) {
      const own = pods.get(place) ?? []
      const isAwaited =
        own.length === 0 ? spec.kind !== 'batch' : lastEnd(this.#state, workload, own) === null
      if (isAwaited && !own.some(pod => this.#serves(pod)) && !isTolerated(this.#state, workload, own))
        missing.add(place)
    }
    const budget = { wanted, missing, max: maxMissing(spec, wanted.size) }
    this.#budgets.set(spec.name, budget)
    return budget
  }
}

const placeOf = ({ spec }: Workload, { slot, node }: Pod): Place => (spec.kind === 'global' ? node : slot)

const wantedPlaces = (state: State, workload: Workload): readonly Place[] => {
  if (isResting(workload)) return []
  return workload.spec.kind === 'global'
    ? wantedNodes(state, workload).map(({ id }) => id)
    : wantedSlots(workload)
}

/** How the place has ended for good, by its restart policy; null: it has not. `pods`: all of one slot. */
const lastEnd = (state: State, workload: Workload, pods: readonly Pod[]): 'succeeded' | 'failed' | null => {
  if (!pods.some(pod => isEnded(pod.state))) return null
  const view = viewSlot(state, workload, { slot: pods.at(-1)!.slot, pin: null, pods })
  const next = nextStartOf(state, view.version, view, 0)
  return next.type === 'done' ? next.as : null
}

/** Its new pod fails, and the update may go on all the same. `pods`: all of one slot. */
const isTolerated = (state: State, workload: Workload, pods: readonly Pod[]): boolean => {
  const last = pods.at(-1)
  if (last === undefined || !toleratesFailures(workload.spec)) return false
  return (
    failingPodOf(state, workload, viewSlot(state, workload, { slot: last.slot, pin: null, pods })) !== null
  )
}

const hasBudget = ({ ordered, maxUnavailable, maxUnavailablePercent }: WorkloadSpec): boolean =>
  ordered === true || maxUnavailable !== undefined || maxUnavailablePercent !== undefined

/** `count`: of the wanted pods. */
const maxMissing = (spec: WorkloadSpec, count: number): number =>
  Math.min(spec.ordered ? 1 : Number.POSITIVE_INFINITY, maxBySpec(spec, count))

const maxBySpec = (spec: WorkloadSpec, count: number): number => {
  const { kind, maxUnavailable, maxUnavailablePercent: percent, update } = spec
  if (percent !== undefined) return Math.ceil((count * percent) / 100)
  if (maxUnavailable !== undefined) return maxUnavailable
  // A drain ends them all at once, because none of them can move.
  if (kind === 'batch') return Number.POSITIVE_INFINITY
  const { order, parallelism, parallelismPercent, surge } = update
  const atOnce =
    parallelismPercent === undefined ? parallelism : Math.ceil((count * parallelismPercent) / 100)
  const beside = order === 'stop-first' ? 0 : (surge ?? atOnce)
  return Math.max(1, atOnce - beside)
}

const textOf = (spec: WorkloadSpec, max: number): string => {
  const pods = max === 0 ? 'no pod' : max === 1 ? 'only 1 pod' : `only ${max} pods`
  const isSet = (spec.maxUnavailablePercent ?? spec.maxUnavailable) !== undefined
  const setting = isSet ? 'maxUnavailable' : spec.ordered ? 'ordered' : 'as in its updates'
  return `it waits, because ${pods} of ${spec.name} may be missing at a time (${setting})`
}
