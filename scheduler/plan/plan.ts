/**
 * The planner, which runs on the leader. It turns the difference between desired and actual state into a plan: a
 * bounded list of changes that is proposed to the Raft log, where `apply` rejects it if it is stale. Workload-level
 * steps come first (steps.ts). Otherwise the plan is about pods: reconcile, place, stop pods for their replacements,
 * preempt, evict within disruption budgets, and record the pending slots. Rebalancing runs only if nothing else needs
 * doing. Plans are bounded because planning blocks the leader.
 */

import { newMoves } from '../balance/moves.ts'
import type { Pod, PodId } from '../model/pod.ts'
import { type Offered, waitsForOffers } from '../offers/place.ts'
import type { PlaceOptions } from '../place/place.ts'
import type { Placed } from '../place/placement.ts'
import { preempt } from '../place/preemption.ts'
import { planStopFirst } from '../place/stop-first.ts'
import type { ReconcileAction, StartAction, StopAction } from '../reconcile/action.ts'
import { Budgets } from '../reconcile/budget.ts'
import { reconcile } from '../reconcile/reconcile.ts'
import { putToSleep } from '../reconcile/sleep.ts'
import { PLAN_CHANGES_MAX, type Plan, type PlanChange } from '../state/plan-changes.ts'
import type { State } from '../state/state.ts'
import { slotKey } from '../state/tables.ts'
import { placeByShares, withinLimits } from './fair-starts.ts'
import { heldSlots, pendingChanges, type WaitingSlot } from './pending.ts'
import { type StepOptions, workloadSteps } from './steps.ts'
import { stopWithinBudgets } from './voluntary.ts'

export type PlanOptions = StepOptions & {
  /** Seeds tie-breaking between equal nodes, and the random strategy. */
  readonly seed: number
  /** Returns a new pod id on each call. */
  readonly podId: () => PodId
  /** The most pod changes in the plan. Defaults to `PLAN_CHANGES_MAX`. */
  readonly changesMax?: number
  /** Ends placement early, so that the caller can limit the time of a plan. If absent, only work budgets limit it. */
  readonly isOverdue?: PlaceOptions['isOverdue']
  /** The capacity held for offers. Absent if no framework has offers. */
  readonly offered?: Offered | undefined
}

/**
 * Returns the next plan, or null if there is nothing to do until the state changes or `nextDueMs` is reached. Plans are
 * bounded, so apply each one and call again with the same time until the result is null. With a `memory`, the search
 * for rebalancing moves is spread over several calls.
 */
export const plan = (state: State, options: PlanOptions): Plan | null => {
  const { nowMs } = options
  const steps = workloadSteps(state, options).slice(0, PLAN_CHANGES_MAX)
  if (steps.length > 0) return { basedOnIndex: state.index, changes: steps }
  const pods = planPods(state, options)
  if (pods !== null) return pods
  const moves = newMoves(state, nowMs, options.memory?.balance)
  return moves.length > 0 ? { basedOnIndex: state.index, changes: moves } : null
}

/** Plans the starts and stops of individual pods. */
export const planPods = (
  current: State,
  { nowMs, seed, podId, memory, changesMax = PLAN_CHANGES_MAX, isOverdue, offered }: PlanOptions,
): Plan | null => {
  const { state, sleeps } = putToSleep(current, nowMs)
  const actions = groupByType(reconcile(state, nowMs, memory))
  const allLosses = actions.losses
  // Only half of the plan, so that the replacements of the lost pods fit into the same plan.
  const lossesMax = Math.ceil(changesMax / 2)
  const losses = allLosses.slice(0, lossesMax)
  const budgets = new Budgets(state, nowMs)
  const { certain = [], voluntary = [] } = Object.groupBy(actions.stops, ({ pod }) =>
    budgets.isNeeded(pod) ? 'voluntary' : 'certain',
  )
  const stops = certain.slice(0, changesMax - losses.length)
  const heldBy = allLosses.slice(lossesMax).map(({ pod }) => pod)
  const desired = withinLimits(state, startable(state, actions.starts, heldBy), offered)
  const { ready, stopFirst, blocked } = groupStarts(desired)
  const limit = changesMax - losses.length - stops.length
  const found = placeByShares(state, ready, { seed, nowMs, limit, memory, isOverdue }, offered)
  const direct = { ...found, unplaced: found.unplaced.filter(({ action }) => !action.isMove) }
  const placed = direct.placed.map(one => startOf(one, podId(), nowMs))
  const first = [...sleeps, ...losses, ...stops]
  if (direct.isPartial || losses.length < allLosses.length || stops.length < certain.length)
    return { basedOnIndex: state.index, changes: [...first, ...placed] }
  const held = heldSlots(state)
  budgets.excuse([...direct.unplaced.map(({ action }) => action), ...held])
  const stopsMax = limit - placed.length
  const freed = planStopFirst(state, stopFirst, direct, { seed, nowMs, limit: stopsMax, budgets })
  const { held: besideOffers = [], open = [] } = Object.groupBy(freed.unplaced, ({ action }) =>
    waitsForOffers(state, action, offered) ? 'held' : 'open',
  )
  const preempted = preempt(state, open, {
    nowMs,
    limit: stopsMax - freed.stops.length,
    budgets,
    placed: direct.placed,
    stopped: new Set([...stops, ...freed.stops].map(({ pod }) => pod)),
    leaving: voluntary.map(({ pod }) => pod),
  })
  const leaving = stopWithinBudgets(state, voluntary, [...preempted.unplaced, ...besideOffers], {
    limit: stopsMax - freed.stops.length - preempted.stops.length,
    budgets,
  })
  const changes = [...first, ...freed.stops, ...preempted.stops, ...leaving.stops, ...placed]
  const waiting = [...leaving.waiting, ...blocked, ...held]
  changes.push(...pendingChanges({ state, nowMs }, changes, waiting).slice(0, PLAN_CHANGES_MAX))
  return changes.length === 0 ? null : { basedOnIndex: state.index, changes }
}

/** There may be tens of thousands of actions, usually all starts. This and `groupStarts` then copy nothing. */
const groupByType = (actions: readonly ReconcileAction[]) => {
  if (actions.every(action => action.type === 'start')) return { starts: actions, stops: [], losses: [] }
  const starts: StartAction[] = []
  const stops: StopAction[] = []
  const losses: Extract<ReconcileAction, { type: 'lose' }>[] = []
  for (const action of actions)
    if (action.type === 'start') starts.push(action)
    else if (action.type === 'stop') stops.push(action)
    else losses.push(action)
  return { starts, stops, losses }
}

const groupStarts = (starts: readonly StartAction[]) => {
  if (starts.every(({ waitsFor, isStopFirst }) => waitsFor === undefined && !isStopFirst))
    return { ready: starts, stopFirst: [], blocked: [] }
  const ready: StartAction[] = []
  const stopFirst: StartAction[] = []
  const blocked: WaitingSlot[] = []
  for (const start of starts) {
    const { workload, slot, waitsFor } = start
    if (waitsFor !== undefined) blocked.push({ workload, slot, reason: waitsFor })
    else if (start.isStopFirst) stopFirst.push(start)
    else ready.push(start)
  }
  return { ready, stopFirst, blocked }
}

/** Returns the start actions, except for slots whose lost pod is deferred to the next plan. */
const startable = (
  state: State,
  starts: readonly StartAction[],
  heldBy: readonly PodId[],
): readonly StartAction[] => {
  if (heldBy.length === 0) return starts
  const held = new Set(heldBy.map(id => state.pods.get(id)!).map(pod => slotKey(pod.workload, pod.slot)))
  return starts.filter(action => !held.has(slotKey(action.workload, action.slot)))
}

const NO_CONTAINERS: Pod['containers'] = []

const startOf = ({ action, node, ports, decision }: Placed, id: PodId, nowMs: number): PlanChange => ({
  type: 'start',
  pod: {
    id,
    workload: action.workload,
    slot: action.slot,
    generation: action.generation,
    node,
    desired: 'running',
    state: 'assigned',
    health: 'unknown',
    restarts: 0,
    reason: null,
    ports,
    containers: NO_CONTAINERS,
    decision,
    createdAtMs: nowMs,
    stateChangedAtMs: nowMs,
  },
})
