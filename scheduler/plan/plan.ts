/** Makes a plan for the log from the actions of reconcile, their placement, and the slots that must wait. */

import { newMoves } from '../balance/moves.ts'
import type { PodId } from '../model/pod.ts'
import { type Offered, waitsForOffers } from '../offers/place.ts'
import { makeRoom } from '../place/make-room.ts'
import type { Placed } from '../place/placement.ts'
import { preempt } from '../place/preemption.ts'
import type { ReconcileAction, StartAction } from '../reconcile/action.ts'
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
  /** Decides between equal nodes, and for the random strategy. */
  readonly seed: number
  /** A fresh id at each call. */
  readonly podId: () => PodId
  /** Of pods. Absent: as many as a plan may have. */
  readonly changesMax?: number
  /** Absent: no framework has offers. */
  readonly offered?: Offered | undefined
}

/**
 * The next changes; null: there are none until the state changes or the time `nextDueMs` comes. Each plan has its limits, so ask again for the
 * same time until the answer is null. With a memory, moves for a more even load come in turns.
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

/** The part about single pods. */
export const planPods = (
  present: State,
  { nowMs, seed, podId, memory, changesMax = PLAN_CHANGES_MAX, offered }: PlanOptions,
): Plan | null => {
  const { state, sleeps } = putToSleep(present, nowMs)
  const actions = reconcile(state, nowMs, memory)
  const allLosses = actions.filter(action => action.type === 'lose')
  // Half, so that the successors of lost pods fit into the same plan.
  const lossesMax = Math.ceil(changesMax / 2)
  const losses = allLosses.slice(0, lossesMax)
  const budgets = new Budgets(state, nowMs)
  const { certain = [], voluntary = [] } = Object.groupBy(
    actions.filter(action => action.type === 'stop'),
    ({ pod }) => (budgets.isNeeded(pod) ? 'voluntary' : 'certain'),
  )
  const stops = certain.slice(0, changesMax - losses.length)
  const heldBy = allLosses.slice(lossesMax).map(({ pod }) => pod)
  const wanted = withinLimits(state, startable(state, actions, heldBy), offered)
  const starts = wanted.filter(({ waitsFor }) => waitsFor === undefined)
  const limit = changesMax - losses.length - stops.length
  const stopFirst = starts.filter(({ isStopFirst }) => isStopFirst)
  const found = placeByShares(
    state,
    starts.filter(({ isStopFirst }) => !isStopFirst),
    { seed, nowMs, limit, memory },
    offered,
  )
  const direct = { ...found, unplaced: found.unplaced.filter(({ action }) => !action.isMove) }
  const placed = direct.placed.map(one => startOf(one, podId(), nowMs))
  const first = [...sleeps, ...losses, ...stops]
  if (direct.isPartial || losses.length < allLosses.length || stops.length < certain.length)
    return { basedOnIndex: state.index, changes: [...first, ...placed] }
  const held = heldSlots(state)
  budgets.excuse([...direct.unplaced.map(({ action }) => action), ...held])
  const roomMax = limit - placed.length
  const room = makeRoom(state, stopFirst, direct, { seed, nowMs, limit: roomMax, budgets })
  const { held: besideOffers = [], open = [] } = Object.groupBy(room.unplaced, ({ action }) =>
    waitsForOffers(state, action, offered) ? 'held' : 'open',
  )
  const urgent = preempt(state, open, {
    nowMs,
    limit: roomMax - room.stops.length,
    budgets,
    placed: direct.placed,
    stopped: new Set([...stops, ...room.stops].map(({ pod }) => pod)),
    leaving: voluntary.map(({ pod }) => pod),
  })
  const leaving = stopWithinBudgets(state, voluntary, [...urgent.unplaced, ...besideOffers], {
    limit: roomMax - room.stops.length - urgent.stops.length,
    budgets,
  })
  const changes = [...first, ...room.stops, ...urgent.stops, ...leaving.stops, ...placed]
  const waiting = [...leaving.waiting, ...wanted.flatMap(dependent), ...held]
  changes.push(...pendingChanges({ state, nowMs }, changes, waiting).slice(0, PLAN_CHANGES_MAX))
  return changes.length === 0 ? null : { basedOnIndex: state.index, changes }
}

const dependent = ({ workload, slot, waitsFor }: StartAction): readonly WaitingSlot[] =>
  waitsFor === undefined ? [] : [{ workload, slot, reason: waitsFor }]

/** Start actions, except for slots whose lost pod is left to the next plan. */
const startable = (
  state: State,
  actions: readonly ReconcileAction[],
  heldBy: readonly PodId[],
): readonly StartAction[] => {
  const held = new Set(
    heldBy.map(id => {
      const { workload, slot } = state.pods.get(id)!
      return slotKey(workload, slot)
    }),
  )
  return actions
    .filter(action => action.type === 'start')
    .filter(action => !held.has(slotKey(action.workload, action.slot)))
}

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
    containers: [],
    decision,
    createdAtMs: nowMs,
    stateChangedAtMs: nowMs,
  },
})
