/** Stops pods first whose successors cannot start beside them, but only if a successor then has a place, and within budgets. */

import { isEnded, isOwner } from '../model/lifecycle.ts'
import { isResting, isWantedSlot } from '../model/slots.ts'
import type { ReconcileAction, StartAction } from '../reconcile/action.ts'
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
type Stop = Extract<ReconcileAction, { type: 'stop' }>

/** `direct`: the placement of all others, without stopping any pod. Returns which pods stop, and which successors find no place even then. */
export const makeRoom = (
  state: State,
  stopFirst: readonly StartAction[],
  direct: Placements,
  { seed, nowMs, limit, budgets }: Options,
): { readonly stops: readonly Stop[]; readonly unplaced: readonly Unplaced[] } => {
  const crowded = direct.unplaced.flatMap(({ action }) => (action.replaces ? [action] : []))
  let hopeful: readonly StartAction[] = [...stopFirst, ...crowded].slice(0, limit)
  if (hopeful.length === 0) return { stops: [], unplaced: direct.unplaced }
  const claims = [...direct.placed.map(({ action }) => action), ...endingClaims(state)]
  const reasons = new Map<StartAction, string>(direct.unplaced.map(({ action, reason }) => [action, reason]))
  // All at once at first, which finds most that fit nowhere. Then only as many as may stop now.
  let going = hopeful
  for (let isSure = false; !isSure; ) {
    const asked = new Set(going)
    const { unplaced } = place(without(state, [...claims, ...going]), [...claims, ...going], { seed, nowMs })
    // A successor may need the capacity of another pod that then stays. So this repeats until all fit together.
    const refused = new Map(
      unplaced.flatMap(({ action, reason }) => (asked.has(action) ? [[action, reason]] : [])),
    )
    for (const [action, reason] of refused) if (!reasons.has(action)) reasons.set(action, reason)
    hopeful = hopeful.filter(action => !refused.has(action))
    const next = withinBudgets(budgets.copy(), hopeful)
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

/** Stops as many as the budgets allow, in this order. */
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

/** Slots whose pod is stopping already. Their successors go first. */
const endingClaims = (state: State): readonly StartAction[] =>
  [...state.pods.values()].flatMap((pod): readonly StartAction[] => {
    // An unreachable node may report the end late.
    if (isEnded(pod.state) || pod.desired !== 'stopped' || state.nodes.get(pod.node)!.state !== 'alive')
      return []
    const workload = state.workloads.get(pod.workload)
    if (workload === undefined || isResting(workload) || workload.spec.kind === 'global') return []
    const { id, workload: name, slot } = pod
    const pods = podsOfSlot(state, name, slot)
    if (!isWantedSlot(workload, slot) || pods.some(isOwner)) return []
    const replaces = { pod: id, reason: '' }
    const version = versionOfSlot(state, workload, slot, pods)
    const { generation } = version
    const node = nodeOfReused(state, version, slot)
    const start = { type: 'start', workload: name, slot, generation, cause: '', replaces } as const
    return [{ ...start, node, ...(node === null ? {} : { resumes: true }), hasMadeRoom: true }]
  })

/** The state as if the replaced pods had ended. */
const without = (state: State, actions: readonly StartAction[]): State => {
  const pods = new Map(state.pods)
  for (const { replaces } of actions) {
    const pod = replaces && pods.get(replaces.pod)
    if (pod) pods.set(pod.id, { ...pod, state: 'stopped' })
  }
  return { ...state, pods }
}
