/**
 * Stop-first replacement: stops pods whose replacements cannot start alongside them. A pod is stopped only if its
 * replacement would then fit, and only within its disruption budget.
 */

import { isEnded, isOwner } from '../model/lifecycle.ts'
import { isDesiredSlot, isDormant } from '../model/slots.ts'
import type { StartAction, StopAction } from '../reconcile/action.ts'
import type { Budgets } from '../reconcile/budget.ts'
import { nodeOfReused } from '../rules/pods/container-reuse.ts'
import { versionOfSlot } from '../rules/slots/slot-version.ts'
import type { State } from '../state/state.ts'
import { podsOfSlot } from '../state/tables.ts'
import { place } from './place.ts'
import type { Placements, Unplaced } from './placement.ts'

type Options = {
  readonly seed: number
  readonly nowMs: number
  readonly limit: number
  readonly budgets: Budgets
}

/**
 * `direct` is the result of placing all other pods without stopping any. Returns the pods to stop, and the replacements
 * that remain unplaced.
 */
export const planStopFirst = (
  state: State,
  stopFirst: readonly StartAction[],
  direct: Placements,
  { seed, nowMs, limit, budgets }: Options,
): { readonly stops: readonly StopAction[]; readonly unplaced: readonly Unplaced[] } => {
  const crowded = direct.unplaced.flatMap(({ action }) => (action.replaces ? [action] : []))
  let candidates: readonly StartAction[] = [...stopFirst, ...crowded].slice(0, limit)
  if (candidates.length === 0) return { stops: [], unplaced: direct.unplaced }
  const claims = [...direct.placed.map(({ action }) => action), ...endingClaims(state)]
  const reasons = new Map<StartAction, string>(direct.unplaced.map(({ action, reason }) => [action, reason]))
  // The first pass simulates all stops at once, which finds most replacements that fit nowhere. Later passes simulate
  // only the stops that the budgets allow.
  let going = candidates
  for (let isSure = false; !isSure; ) {
    const simulated = new Set(going)
    const { unplaced } = place(without(state, [...claims, ...going]), [...claims, ...going], { seed, nowMs })
    // A replacement may rely on the capacity of another pod that ends up not being stopped. So repeat until all
    // remaining replacements fit together.
    const refused = new Map(
      unplaced.flatMap(({ action, reason }) => (simulated.has(action) ? [[action, reason]] : [])),
    )
    for (const [action, reason] of refused) if (!reasons.has(action)) reasons.set(action, reason)
    candidates = candidates.filter(action => !refused.has(action))
    const next = withinBudgets(budgets.copy(), candidates)
    isSure = next.going.length === 0 || (refused.size === 0 && next.going.length === going.length)
    going = next.going
    if (isSure) for (const [action, reason] of next.kept) reasons.set(action, reason)
  }
  withinBudgets(budgets, going)
  for (const action of going) reasons.delete(action)
  return {
    stops: going.map(({ replaces }) => ({ type: 'stop', ...replaces! })),
    unplaced: [...reasons].map(([action, reason]) => ({ action, reason })),
  }
}

/**
 * Charges the stops to the budgets, in order. Returns the allowed ones as `going`, and the blocked ones with their
 * reasons as `kept`.
 */
const withinBudgets = (
  budgets: Budgets,
  actions: readonly StartAction[],
): { readonly going: readonly StartAction[]; readonly kept: ReadonlyMap<StartAction, string> } => {
  const kept = new Map<StartAction, string>()
  for (const action of actions) {
    const why = budgets.stop(action.replaces!.pod)
    if (why !== null) kept.set(action, why)
  }
  return { going: actions.filter(action => !kept.has(action)), kept }
}

/**
 * Returns start actions for the slots whose pod is already stopping. Their replacements have first claim on the freed
 * capacity.
 */
const endingClaims = (state: State): readonly StartAction[] =>
  [...state.pods.values()].flatMap((pod): readonly StartAction[] => {
    // Pods on unreachable nodes are skipped, because their termination may be reported late.
    if (isEnded(pod.state) || pod.desired !== 'stopped' || state.nodes.get(pod.node)!.state !== 'alive')
      return []
    const workload = state.workloads.get(pod.workload)
    if (workload === undefined || isDormant(workload) || workload.spec.kind === 'global') return []
    const { id, workload: name, slot } = pod
    const pods = podsOfSlot(state, name, slot)
    if (!isDesiredSlot(workload, slot) || pods.some(isOwner)) return []
    const replaces = { pod: id, reason: '' }
    const version = versionOfSlot(state, workload, slot, pods)
    const { generation } = version
    const node = nodeOfReused(state, version, slot)
    const start = { type: 'start', workload: name, slot, generation, cause: '', replaces } as const
    return [{ ...start, node, ...(node === null ? {} : { resumes: true }), hasMadeRoom: true }]
  })

/** Returns the state as if the replaced pods had already stopped. */
const without = (state: State, actions: readonly StartAction[]): State => {
  const pods = new Map(state.pods)
  for (const { replaces } of actions) {
    const pod = replaces && pods.get(replaces.pod)
    if (pod) pods.set(pod.id, { ...pod, state: 'stopped' })
  }
  return { ...state, pods }
}
