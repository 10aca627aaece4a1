/**
 * Reconciliation compares the desired pods with the actual pods, and returns the actions that close the gap: start,
 * stop, or mark as lost. It works per slot, which is one replica position of a workload, such as `web.2`.
 * slot-actions.ts decides what each slot needs, and rollout.ts, in-order.ts and dependencies.ts limit which slots may
 * act now. It is a pure function of the state and the time, so a new leader simply continues. Placement (place/) then
 * chooses the nodes.
 */
import { isDormant } from '../model/slots.ts'
import type { Workload } from '../model/workload.ts'
import { compareText } from '../primitives/canonical.ts'
import { lossReason, mayHaveLost } from '../rules/pods/lost-pods.ts'
import { awaitsReplacement } from '../rules/pods/stalled-node.ts'
import { isCurrent } from '../rules/slots/slot-view.ts'
import { hasVolumes } from '../rules/workloads/volumes.ts'
import { PLAN_CHANGES_MAX } from '../state/plan-changes.ts'
import type { State } from '../state/state.ts'
import { podsOfNode } from '../state/tables.ts'
import type { ReconcileAction, StartAction } from './action.ts'
import { reviewCounted, type WorkloadNeeds } from './counted.ts'
import { dependencyReason, isStillNeeded, stopsOfUnbound } from './dependencies.ts'
import { reviewGlobal } from './global.ts'
import { updateBlocker } from './prerequisites.ts'
import { rolloutDueMs } from './rollout-tally.ts'
import { sleepDueMs } from './sleep.ts'
import type { Review, SlotNeed } from './slot-actions.ts'
import type { SlotNeeds } from './slot-needs.ts'

/** What reconciliation reuses from earlier plans. `PlanMemory` implements it. */
type ReconcileMemory = {
  restOf(workload: Workload, nowMs: number): { readonly untilMs: number | null } | null
  rest(workload: Workload, sinceMs: number, untilMs: number | null): void
  backlogOf(review: Review, workload: Workload): readonly ReconcileAction[] | null
  keepBacklog(review: Review, workload: Workload, starts: readonly ReconcileAction[]): void
  needsOf(review: Review, workload: Workload): SlotNeeds
}

/**
 * Returns lost pods first, because the starts depend on them. Then come the workloads by name, each with the stops of
 * its excess pods first.
 */
export const reconcile = (
  state: State,
  nowMs: number,
  memory?: ReconcileMemory,
): readonly ReconcileAction[] => {
  const actions = losses(state)
  const review = reviewOf(state, nowMs)
  for (const workload of activeWorkloads(state, nowMs, memory)) {
    const backlog = memory?.backlogOf(review, workload)
    if (backlog) {
      actions.push(...backlog)
      continue
    }
    const stops = workload.spec.stopsWith === undefined ? null : stopsOfUnbound(state, workload)
    if (stops?.length) {
      actions.push(...stops)
      continue
    }
    const { excess, needs } = reviewWorkload(review, workload, memory)
    if (excess.length === 0 && needs.every(need => need.actions.length === 0)) {
      memory?.rest(workload, nowMs, dueMsOf(review, workload, needs))
      continue
    }
    if (!isStillNeeded(state, workload)) actions.push(...excess)
    const own = actionsOf(state, workload, needs)
    if (excess.length === 0 && needs.every(isUnused)) memory?.keepBacklog(review, workload, own)
    actions.push(...own)
  }
  return actions
}

/** Whether the slot has never had a pod. Its actions then depend on nothing but the workload's row. */
const isUnused = ({ view: { current, outgoing, extra, past, isEnding, isHeld } }: SlotNeed): boolean =>
  current === null && outgoing === null && extra.length === 0 && past.length === 0 && !isEnding && !isHeld

const actionsOf = (
  state: State,
  workload: Workload,
  needs: readonly SlotNeed[],
): readonly ReconcileAction[] => {
  const waitsFor = dependencyReason(state, workload)
  const held = updateBlocker(state, workload)?.text
  const all: ReconcileAction[] = []
  for (const { view, actions } of withoutSurplus(workload, needs)) {
    const why = waitsFor ?? (held !== undefined && isCurrent(view, workload) ? held : undefined)
    for (const action of actions)
      all.push(why !== undefined && action.type === 'start' ? { ...action, waitsFor: why } : action)
  }
  return all
}

/** Returns the start actions that one workload needs now. */
export const startsOf = (state: State, workload: Workload, nowMs: number): readonly StartAction[] => {
  const { needs } = reviewWorkload({ state, nowMs, vacantMax: PLAN_CHANGES_MAX }, workload)
  return actionsOf(state, workload, needs).filter(action => action.type === 'start')
}

/**
 * Drops the first-time starts beyond what one plan can hold. This also limits them during an update, when all slots are
 * reconciled.
 */
const withoutSurplus = ({ spec }: Workload, needs: readonly SlotNeed[]): readonly SlotNeed[] => {
  if (needs.length <= PLAN_CHANGES_MAX || spec.kind === 'global' || spec.ordered || hasVolumes(spec))
    return needs
  let left = PLAN_CHANGES_MAX
  return needs.filter(({ view, actions }) => {
    const isNew = actions.length > 0 && !view.current && !view.outgoing && view.past.length === 0
    return !isNew || left-- > 0
  })
}

/** The most vacant slots to reconcile per plan, and the fewest per workload, which its list of pending slots needs. */
const VACANT_SLOTS_MAX = 30_000
const VACANT_SLOTS_MIN = 30

/**
 * Builds the context of one reconciliation. The budget of vacant slots is divided among the workloads that lack pods.
 */
export const reviewOf = (state: State, nowMs: number): Review => {
  let count = 0
  for (const { spec } of state.workloads.values())
    if ((state.podsByWorkload.get(spec.name)?.size ?? 0) < spec.count) count++
  const share = Math.floor(VACANT_SLOTS_MAX / Math.max(1, count))
  return { state, nowMs, vacantMax: Math.max(VACANT_SLOTS_MIN, Math.min(PLAN_CHANGES_MAX, share)) }
}

/**
 * Returns when the workload must be reconciled again even if the state does not change, or null if no timer is pending.
 */
export const reconcileDueMs = (
  review: Review,
  workload: Workload,
  memory?: ReconcileMemory,
): number | null => {
  const rest = memory?.restOf(workload, review.nowMs)
  if (rest) return rest.untilMs
  if (isQuiet(review.state, workload)) return null
  return dueMsOf(review, workload, reviewWorkload(review, workload, memory).needs)
}

export const earlier = (a: number | null, b: number | null): number | null =>
  a === null || b === null ? (a ?? b) : Math.min(a, b)

/** Returns the workload's earliest timer. Scheduled runs and batch deadlines are not included. */
const dueMsOf = (review: Review, workload: Workload, needs: readonly SlotNeed[]): number | null =>
  [
    ...needs.map(({ dueMs }) => dueMs),
    rolloutDueMs(review, workload, needs),
    sleepDueMs(review.state, workload, review.nowMs),
  ].reduce(earlier, null)

/** Returns the workloads that need or have pods, sorted by name. Skips those that `memory` knows to be idle. */
const activeWorkloads = (state: State, nowMs: number, memory?: ReconcileMemory): readonly Workload[] => {
  const live: Workload[] = []
  for (const workload of state.workloads.values())
    if (!memory?.restOf(workload, nowMs) && !isQuiet(state, workload)) live.push(workload)
  return live.sort((a, b) => compareText(a.spec.name, b.spec.name))
}

const isQuiet = ({ podsByWorkload }: State, workload: Workload): boolean => {
  const { spec } = workload
  return (
    (isDormant(workload) || (spec.kind !== 'global' && spec.count === 0)) && !podsByWorkload.has(spec.name)
  )
}

export const reviewWorkload = (
  review: Review,
  workload: Workload,
  memory?: ReconcileMemory,
): WorkloadNeeds =>
  workload.spec.kind === 'global'
    ? reviewGlobal(review, workload)
    : reviewCounted(review, workload, memory?.needsOf(review, workload))

const losses = (state: State): ReconcileAction[] => {
  const gone = [...state.nodes.values()].filter(mayHaveLost)
  return gone
    .sort((a, b) => compareText(a.id, b.id))
    .flatMap(node => podsOfNode(state, node.id))
    .flatMap(pod => {
      const reason = lossReason(state, pod)
      return reason === null || awaitsReplacement(state, pod)
        ? []
        : [{ type: 'lose', pod: pod.id, reason } as const]
    })
}
