/**
 * Cancels rebalancing moves that cannot succeed or that another change has superseded. The old pod then keeps running,
 * and its replacement is stopped if it has started. New moves are planned separately, after all other work (moves.ts).
 */
import { isEnded, isOwner, isReady } from '../model/lifecycle.ts'
import type { Pod } from '../model/pod.ts'
import { isDrained, isMisplaced, isOutdated } from '../rules/pods/replacement.ts'
import type { PlanChange } from '../state/plan-changes.ts'
import type { State } from '../state/state.ts'
import { podsOfSlot } from '../state/tables.ts'
import { type Balance, createBalance, probationEnds } from './balance.ts'
import { busyUntilMs } from './busy.ts'
import { mayRebalance } from './movable.ts'
import { newMoves } from './moves.ts'
import { Targets } from './targets.ts'
import type { UnsettledPods } from './unsettled-pods.ts'

/** A move is cancelled if the replacement pod is not ready within this time. */
const MOVE_MS_MAX = 300_000
/** The delay between two partial scans for moves in a large cluster. */
const SCAN_DELAY_MS = 100

export const balanceSteps = (
  state: State,
  nowMs: number,
  { nodes, unsettled }: Balance = createBalance(state),
): readonly PlanChange[] => {
  const moving = movingPods(unsettled)
  if (moving.length === 0) return []
  const targets = new Targets(state, nowMs, nodes)
  return moving
    .filter(pod => shouldCancel(state, pod, targets, nowMs))
    .map(({ id }): PlanChange => ({ type: 'move', pod: id, to: null }))
}

/**
 * Returns the next time at which a move times out or new moves may begin, or null if there is none. `known` must match
 * `state`. Without it, all workloads are scanned.
 */
export const balanceDueMs = (state: State, nowMs: number, known?: Balance): number | null => {
  const { unsettled, scan } = known ?? createBalance(state)
  const ends = movingPods(unsettled).flatMap(pod => {
    const successor = successorsOf(state, pod).find(isOwner)
    return successor === undefined || isReady(successor) ? [] : [successor.createdAtMs + MOVE_MS_MAX]
  })
  const busyMs = busyUntilMs(state, nowMs, unsettled)
  const begins =
    known === undefined
      ? [busyMs, ...probationEnds(state.nodes, nowMs)].filter(
          atMs => atMs !== null && newMoves(state, atMs).length > 0,
        )
      : [busyMs ?? (scan.isOver ? scan.untilMs : nowMs + SCAN_DELAY_MS)]
  const times = [...ends, ...begins].filter(atMs => atMs !== null && atMs > nowMs) as number[]
  return times.length === 0 ? null : Math.min(...times)
}

const movingPods = ({ moving }: UnsettledPods): readonly Pod[] => [...moving.values()].filter(isOwner)

const successorsOf = (state: State, pod: Pod): readonly Pod[] =>
  podsOfSlot(state, pod.workload, pod.slot).filter(({ createdIndex }) => createdIndex > pod.createdIndex)

const shouldCancel = (state: State, pod: Pod, targets: Targets, nowMs: number): boolean => {
  const workload = state.workloads.get(pod.workload)
  const node = state.nodes.get(pod.node)!
  const target = state.nodes.get(pod.movesTo!)
  if (workload === undefined || node.state !== 'alive') return false
  if (!mayRebalance(workload) || isOutdated(pod, workload) || isDrained(node) || isMisplaced(workload, node))
    return true
  if (target?.state !== 'alive' || !target.schedulable || isMisplaced(workload, target)) return true
  const successor = successorsOf(state, pod).find(({ state: now }) => !isEnded(now))
  if (successor === undefined) return !targets.fits(workload, target.id)
  return !isReady(successor) && successor.createdAtMs + MOVE_MS_MAX <= nowMs
}
