/**
 * The cache that makes planning incremental. The leader keeps it between plans, so that the cost of a plan depends only
 * on what has changed. It holds the node table and the set of idle workloads. Plans are the same without it.
 */

import { type Balance, ScanCursor } from '../balance/balance.ts'
import { UnsettledPods } from '../balance/unsettled-pods.ts'
import type { NodeId } from '../model/node.ts'
import type { ClusterObject } from '../model/object.ts'
import type { Workload } from '../model/workload.ts'
import { NodeTable } from '../place/rows/node-table.ts'
import { PodCounts } from '../place/rows/pod-counts.ts'
import type { ReconcileAction } from '../reconcile/action.ts'
import type { Review } from '../reconcile/slot-actions.ts'
import { SlotNeeds } from '../reconcile/slot-needs.ts'
import { hasVolumes } from '../rules/workloads/volumes.ts'
import type { ChangeLog, RowChange } from '../state/changes.ts'
import type { State } from '../state/state.ts'
import { podsOfNode } from '../state/tables.ts'
import { OpenSlots } from './open-slots.ts'

/**
 * A workload for which reconciliation found nothing to do. It stays idle until one of its state rows or nodes changes,
 * or until `untilMs`.
 */
type Rest = {
  readonly workload: Workload
  readonly sinceMs: number
  /** Null if no timer is pending. */
  readonly untilMs: number | null
}

/**
 * The start actions of a workload that needs only pods for unused slots. When many workloads are pending, each plan
 * places the pods of a few, and the actions of the others stay the same.
 */
type Backlog = {
  readonly workload: Workload
  readonly sinceMs: number
  readonly vacantMax: number | undefined
  readonly starts: readonly ReconcileAction[]
}

export class PlanMemory {
  #state: State
  /** The index of the last log entry that this cache reflects. */
  #index: number
  #nodes: NodeTable
  #unsettled: UnsettledPods
  readonly #scan = new ScanCursor()
  readonly #resting = new Map<string, Rest>()
  readonly #backlogs = new Map<string, Backlog>()
  readonly #needs = new Map<string, SlotNeeds>()
  readonly #counts = new Map<string, PodCounts>()
  readonly #openSlots = new Map<string, OpenSlots>()

  constructor(state: State) {
    this.#state = state
    this.#index = state.index
    this.#nodes = new NodeTable(state)
    this.#unsettled = new UnsettledPods(state)
  }

  /** The node table as of the last call to `follow`. */
  get nodes(): NodeTable {
    return this.#nodes
  }

  get balance(): Balance {
    return { nodes: this.#nodes, unsettled: this.#unsettled, scan: this.#scan }
  }

  /** Updates the cache from the change log of `state`. Must be called before each plan. */
  follow(state: State, log: ChangeLog): void {
    if (state !== this.#state || log.firstIndex > this.#index + 1) {
      this.#state = state
      this.#resting.clear()
      this.#backlogs.clear()
      this.#needs.clear()
      this.#counts.clear()
      this.#openSlots.clear()
      this.#nodes = new NodeTable(state)
      this.#unsettled = new UnsettledPods(state)
      this.#scan.restart()
    } else {
      const changes: RowChange[] = []
      for (const entry of log.from(this.#index + 1, Number.POSITIVE_INFINITY))
        for (const change of entry.changes) changes.push(change)
      for (const change of changes) this.#wake(change)
      if (changes.length > 0) this.#scan.restart()
      if (!this.#nodes.follow(changes, state)) {
        this.#nodes = new NodeTable(state)
        this.#counts.clear()
      }
      this.#changeNodes(changedNodes(changes))
    }
    this.#index = state.index
  }

  /**
   * Returns the idle record if the workload needed nothing at its last reconciliation and nothing has changed since.
   * Returns null otherwise.
   */
  restOf(workload: Workload, nowMs: number): Rest | null {
    const rest = this.#resting.get(workload.spec.name)
    if (rest === undefined || rest.workload !== workload) return null
    // The `sinceMs` check covers a leader whose clock was set back.
    return nowMs >= rest.sinceMs && (rest.untilMs === null || nowMs < rest.untilMs) ? rest : null
  }

  /** Marks a workload as idle. `untilMs` is when it must be reconciled again even if nothing changes. */
  rest(workload: Workload, sinceMs: number, untilMs: number | null): void {
    const { name } = workload.spec
    // The counts take memory for every node, so keep them only for workloads with at least as many pods as there are
    // nodes.
    const podCount = this.#state.podsByWorkload.get(name)?.size ?? 0
    if (podCount < this.#state.nodes.size) this.#counts.delete(name)
    if (!watchesOthers(workload)) this.#resting.set(name, { workload, sinceMs, untilMs })
  }

  /** Returns the workload's actions of an earlier plan if they are still valid, or else null. */
  backlogOf({ nowMs, vacantMax }: Review, workload: Workload): readonly ReconcileAction[] | null {
    const known = this.#backlogs.get(workload.spec.name)
    const isValid = known?.workload === workload && known.vacantMax === vacantMax && nowMs >= known.sinceMs
    return isValid ? known.starts : null
  }

  /** Caches `starts`, which must be all actions of the workload, and all for unused slots. */
  keepBacklog({ nowMs, vacantMax }: Review, workload: Workload, starts: readonly ReconcileAction[]): void {
    const { spec } = workload
    if (spec.kind === 'global' || hasVolumes(spec) || watchesOthers(workload)) return
    this.#backlogs.set(spec.name, { workload, sinceMs: nowMs, vacantMax, starts })
  }

  /** Returns the cached slot needs of a workload. Must not be called for global workloads. */
  needsOf(review: Review, workload: Workload): SlotNeeds {
    const { name } = workload.spec
    const known = this.#needs.get(name)
    if (known?.workload === workload) return known
    this.#forget(name)
    const needs = new SlotNeeds(review, workload)
    this.#needs.set(name, needs)
    return needs
  }

  /** Returns the workload's pod counts per node, or undefined if the workload is not cached. */
  countsOf(state: State, name: string): PodCounts | undefined {
    const workload = state.workloads.get(name)!
    if (this.#needs.get(name)?.workload !== workload) return undefined
    const counts = this.#counts.get(name) ?? new PodCounts(state, workload, this.#nodes)
    this.#counts.set(name, counts)
    return counts
  }

  /** Returns the unfinished slots of a running batch. */
  openSlotsOf(workload: Workload): OpenSlots {
    const { name } = workload.spec
    const known = this.#openSlots.get(name)
    if (known?.workload === workload) return known
    const slots = new OpenSlots(workload)
    this.#openSlots.set(name, slots)
    return slots
  }

  #forget(name: string): void {
    this.#needs.delete(name)
    this.#counts.delete(name)
  }

  #wake({ table, before, after }: RowChange): void {
    if (table === 'pod') {
      const { workload, slot } = (after ?? before)!
      this.#unsettled.change(before, after)
      this.#resting.delete(workload)
      this.#backlogs.delete(workload)
      if (before === null) this.#needs.get(workload)?.add(this.#state, after!)
      else this.#needs.get(workload)?.change(slot)
      this.#openSlots.get(workload)?.change(slot)
      this.#counts.get(workload)?.change(before, after)
    }
    if (table === 'workload' && before !== null) {
      const { name } = before.spec
      this.#openSlots.delete(name)
      this.#backlogs.delete(name)
      if (after === null || !this.#needs.get(name)?.follow(before, after)) this.#forget(name)
    }
    if (table === 'object' && (after ?? before)!.spec.type === 'volume' && affectsPlans(before, after))
      this.#wakeAll(({ spec }) => hasVolumes(spec))
  }

  /** Handles all changed nodes in one pass, because a thousand nodes may fail together. */
  #changeNodes(ids: ReadonlySet<NodeId>): void {
    if (ids.size === 0) return
    const all = [...ids].flatMap(id => podsOfNode(this.#state, id))
    const pods = Map.groupBy(all, ({ workload }) => workload)
    for (const name of pods.keys()) {
      this.#resting.delete(name)
      this.#backlogs.delete(name)
    }
    this.#wakeAll(({ spec }) => spec.kind === 'global')
    for (const [name, needs] of this.#needs) needs.changeNodes((pods.get(name) ?? []).map(({ slot }) => slot))
    for (const [name, counts] of this.#counts) counts.changeNodes(ids, pods.get(name) ?? [])
  }

  #wakeAll(matches: (workload: Workload) => boolean): void {
    for (const [name, { workload }] of this.#resting) if (matches(workload)) this.#resting.delete(name)
    for (const [name, { workload }] of this.#needs) if (matches(workload)) this.#forget(name)
  }
}

/** Whether the workload's reconciliation also depends on other workloads. Such a workload is never marked idle. */
const watchesOthers = ({ spec, stopped }: Workload): boolean =>
  stopped ||
  spec.dependsOn !== undefined ||
  spec.dependsOnSuccess !== undefined ||
  spec.stopsWith !== undefined

/** Standbys report a copy every few seconds, which must not invalidate all workloads with volumes. */
const affectsPlans = (before: ClusterObject | null, after: ClusterObject | null): boolean =>
  before?.spec !== after?.spec ||
  before?.status?.pending !== after?.status?.pending ||
  before?.status?.move !== after?.status?.move

const changedNodes = (changes: readonly RowChange[]): ReadonlySet<NodeId> =>
  new Set(changes.filter(change => change.table === 'node').map(({ before, after }) => (after ?? before)!.id))
