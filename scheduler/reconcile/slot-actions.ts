/** Computes the next actions for one slot, and the slot's phase in a rolling update. */

import { isReady } from '../model/lifecycle.ts'
import type { Node } from '../model/node.ts'
import type { Pod } from '../model/pod.ts'
import type { Workload } from '../model/workload.ts'
import { VOLUME_KIND } from '../objects/kinds.ts'
import { formatBlocked, isBlocked } from '../rules/network/blocked-ports.ts'
import { losesFiles, nodeOfReused } from '../rules/pods/container-reuse.ts'
import {
  canRunAlongside,
  isDrained,
  isMisplaced,
  isOutdated,
  targetOfMove,
} from '../rules/pods/replacement.ts'
import { lastStopMs } from '../rules/pods/termination-notice.ts'
import { nextStartOf } from '../rules/slots/next-start.ts'
import type { SlotView } from '../rules/slots/slot-view.ts'
import { spanOf } from '../rules/workloads/batch-phrases.ts'
import { isOneOff } from '../rules/workloads/one-off.ts'
import { movedVolume } from '../rules/workloads/volumes.ts'
import type { State } from '../state/state.ts'
import type { ReconcileAction, StartAction } from './action.ts'
import { minReadyEndMs, moveOverlapEndMs } from './min-ready.ts'

/**
 * `outdated`: the slot has an old pod, and its replacement has not begun.
 * `moving`: the replacement is in progress, and the new pod is not available yet. The update's parallelism limits the
 * number of such slots.
 * `settled`: the slot is as desired, or is vacant for a reason other than the update.
 */
export type SlotPhase = 'settled' | 'moving' | 'outdated'

export type SlotNeed = {
  readonly view: SlotView
  readonly phase: SlotPhase
  readonly actions: readonly ReconcileAction[]
  /** When the slot's backoff or its new pod's `minReady` period ends. Null if no timer is pending. */
  readonly dueMs: number | null
}

export type Review = {
  readonly state: State
  readonly nowMs: number
  /**
   * The most vacant slots to reconcile per workload. Vacant slots all have the same feasible nodes, so the result for
   * these applies to the rest.
   */
  readonly vacantMax?: number
}

export const needOf = (review: Review, workload: Workload, view: SlotView): SlotNeed => {
  if (view.isHeld) return { view, phase: 'settled', actions: [], dueMs: null }
  const surplus = view.extra.map(pod => stopAction(pod, 'the slot already has another pod'))
  if (view.current) return needOfOccupied(review, workload, view, view.current, surplus)
  if (view.isEnding || view.extra.length > 0) return { view, phase: 'moving', actions: surplus, dueMs: null }
  if (view.outgoing) return needOfLeaving(review, workload, view, view.outgoing)
  return { ...startWhenDue(review, workload, view), phase: phaseOfVacant(review.state, workload, view) }
}

const needOfOccupied = (
  review: Review,
  workload: Workload,
  view: SlotView,
  current: Pod,
  surplus: readonly ReconcileAction[],
): SlotNeed => {
  if (isBlocked(current)) {
    const reason = formatBlocked(current, review.state.nodes.get(current.node)!.name)
    return { view, phase: 'moving', actions: [...surplus, stopAction(current, reason)], dueMs: null }
  }
  const serves = workload.spec.kind === 'batch' ? current.state === 'running' : isReady(current)
  const dueMs = minReadyEndMs(workload, current, review.nowMs)
  const phase = serves && dueMs === null && !view.outgoing && !view.isEnding ? 'settled' : 'moving'
  // Only an update waits for `minReady`. A pod that just changes nodes runs a version that is already proven.
  const mustWait = dueMs !== null && view.outgoing !== null && isOutdated(view.outgoing, workload)
  const movedMs = view.outgoing?.movesTo === undefined ? null : moveOverlapEndMs(current, review.nowMs)
  if (serves && movedMs !== null) return { view, phase, actions: surplus, dueMs: movedMs }
  if (!serves || !view.outgoing || mustWait) return { view, phase, actions: surplus, dueMs }
  const reason = replaceReason(review.state, workload, view.outgoing)
  return { view, phase, actions: [...surplus, stopAction(view.outgoing, reason)], dueMs: null }
}

const needOfLeaving = (review: Review, workload: Workload, view: SlotView, leaving: Pod): SlotNeed => {
  const moved = movedVolume(review.state, leaving)
  if (moved !== null) {
    const actions = [stopAction(leaving, `its volume ${moved} moves to another node`)]
    return { view, phase: 'moving', actions, dueMs: null }
  }
  if (isDrained(review.state.nodes.get(leaving.node)!)) return needOfDrained(review, workload, view, leaving)
  // A one-off pod would get no replacement, so a restart or a new template does not stop it.
  if (isOneOff(workload.spec.pod)) return { view, phase: 'settled', actions: [], dueMs: null }
  const target = targetOfMove(leaving, workload, review.state.nodes.get(leaving.node)!)
  if (target !== null) {
    const start = startActionOf(review.state, workload, { ...view, pin: target }, '')
    return { view, phase: 'settled', actions: [{ ...start, isMove: true }], dueMs: null }
  }
  const wasTried = view.past.some(
    pod => !isOutdated(pod, workload) && pod.createdIndex > leaving.createdIndex,
  )
  if (wasTried && canRunAlongside(leaving, workload, review.state.nodes))
    return { ...startWhenDue(review, workload, view), phase: 'moving' }
  return { view, phase: 'outdated', actions: [], dueMs: null }
}

/** In a manual drain, a pod whose replacement cannot be placed is stopped anyway after this time. */
export const DRAIN_TIMEOUT_MS = 10_000

const needOfDrained = (review: Review, workload: Workload, view: SlotView, leaving: Pod): SlotNeed => {
  const { state, nowMs } = review
  const node = state.nodes.get(leaving.node)!
  const stop = (why: string): SlotNeed => ({
    view,
    phase: 'settled',
    actions: [stopAction(leaving, `node ${node.name} is drained${why}`)],
    dueMs: null,
  })
  const copied = leaving.volumes?.find(name => VOLUME_KIND.get(state, name)?.status?.move !== undefined)
  const deadlineMs = copied === undefined ? null : lastStopMs(node, view.version.spec.pod)
  if (copied !== undefined && (deadlineMs === null || nowMs < deadlineMs)) {
    const waitsFor = `it keeps running while its volume ${copied} is copied to another node`
    const start = { ...startActionOf(state, workload, view, ''), waitsFor }
    return { view, phase: 'settled', actions: [start], dueMs: deadlineMs }
  }
  if (workload.spec.kind === 'batch' && hasBegun(leaving)) {
    const wait = letFinish(review, workload, view, leaving)
    if (wait !== null) return wait
  }
  if (workload.spec.kind !== 'service') return stop('')
  // Moving the pod would lose the files in its retained containers. Only an operator may decide that, not an automatic
  // drain.
  if (workload.spec.pod.keepContainers && node.ailing !== undefined)
    return { view, phase: 'settled', actions: [], dueMs: null }
  const start = { ...startWhenDue(review, workload, view), phase: 'settled' } as const
  const pending = workload.pending.find(({ slot }) => slot === view.slot)
  const isRestarting = (other: Node): boolean =>
    other.state === 'alive' && other.schedulable && (other.stopped !== undefined || other.stalled === true)
  // An automatic drain never stops a pod without a replacement. Also wait while a node is restarting or stalled, because it may
  // have capacity soon.
  if (pending === undefined || node.ailing !== undefined || [...state.nodes.values()].some(isRestarting))
    return start
  const lastMs = lastStopMs(node, view.version.spec.pod)
  if (lastMs !== null && nowMs < lastMs) return { ...start, dueMs: lastMs }
  const leftMs = lastMs === null ? pending.sinceMs + DRAIN_TIMEOUT_MS - nowMs : 0
  // A longer remaining time can only come from clock skew.
  if (leftMs > 0 && leftMs <= DRAIN_TIMEOUT_MS) return { ...start, dueMs: nowMs + leftMs }
  const whyStopped = `node ${node.name} is drained, and no other node has ${leaving.volumes ? 'its volume' : 'capacity'}`
  const actions = start.actions.map(action => (action.type === 'start' ? { ...action, whyStopped } : action))
  return actions.length === 0 ? stop(', and no other node has capacity') : { ...start, actions }
}

/**
 * In a manual drain, a batch pod has this long to finish. If it were stopped earlier, it would have to repeat all its
 * work.
 */
export const FINISH_MS_MAX = 600_000

const hasBegun = ({ state, containers }: Pod): boolean =>
  state === 'running' || containers.some(({ runtimeId }) => runtimeId !== null)

/**
 * Lets a batch pod finish on a drained node. Returns null when its time is up. An automatic drain has no time limit.
 */
const letFinish = (
  { state, nowMs }: Review,
  workload: Workload,
  view: SlotView,
  leaving: Pod,
): SlotNeed | null => {
  const node = state.nodes.get(leaving.node)!
  const sinceMs = workload.pending.find(({ slot }) => slot === view.slot)?.sinceMs ?? nowMs
  const endMs = Math.min(
    sinceMs + FINISH_MS_MAX,
    lastStopMs(node, view.version.spec.pod) ?? Number.POSITIVE_INFINITY,
  )
  const leftMs = endMs - nowMs
  // A longer remaining time can only come from clock skew.
  if (node.ailing === undefined && (leftMs <= 0 || leftMs > FINISH_MS_MAX)) return null
  const again = isOneOff(workload.spec.pod) ? '' : ', and restarts on another node'
  const limit = node.ailing === undefined ? `; after ${spanOf(FINISH_MS_MAX)} it is stopped${again}` : ''
  const waitsFor = `it finishes its work on ${node.name}, which is drained${limit}`
  const start = { ...startActionOf(state, workload, view, ''), waitsFor }
  return { view, phase: 'settled', actions: [start], dueMs: node.ailing === undefined ? endMs : null }
}

/**
 * Returns the phase of a vacant slot. An update waits for slots that it has emptied or whose new pod has failed, but
 * not for lost pods or drained nodes.
 */
const phaseOfVacant = ({ nodes }: State, workload: Workload, view: SlotView): SlotPhase => {
  const last = view.past.at(-1)
  if (!last || last.state === 'lost' || last.state === 'succeeded') return 'settled'
  if (last.state === 'stopped') return nodes.get(last.node)!.schedulable ? 'moving' : 'settled'
  return isOutdated(last, workload) ? 'settled' : 'moving'
}

/**
 * Starts a pod unless the slot is in backoff or finished. If the replacement has already succeeded, only stops the old
 * pod.
 */
export const startWhenDue = (
  { state, nowMs }: Review,
  workload: Workload,
  view: SlotView,
): Omit<SlotNeed, 'phase'> => {
  const vacancy = nextStartOf(state, workload, view, nowMs)
  if (vacancy.type === 'later') return { view, actions: [], dueMs: vacancy.atMs }
  if (vacancy.type === 'done') {
    const isFinished = vacancy.as === 'succeeded' && view.outgoing !== null
    const actions = isFinished ? [stopAction(view.outgoing, 'its replacement has completed')] : []
    return { view, actions, dueMs: null }
  }
  return { view, actions: [startActionOf(state, workload, view, vacancy.cause)], dueMs: null }
}

/**
 * `vacancyCause` is the cause derived from the slot's history. If a pod is being replaced, the reason for that is used
 * instead.
 */
export const startActionOf = (
  state: State,
  workload: Workload,
  view: SlotView,
  vacancyCause: string,
): StartAction => {
  const { outgoing, slot } = view
  const reusedNode = view.pin === null ? nodeOfReused(state, workload, slot) : null
  const cause = outgoing ? causeOfMove(state, workload, outgoing) : vacancyCause
  return {
    type: 'start',
    workload: workload.spec.name,
    slot,
    generation: workload.generation,
    node: view.pin ?? reusedNode,
    cause: losesFiles(state, workload, slot) ? `${cause}; the files in its containers are lost` : cause,
    ...(reusedNode === null ? {} : { resumes: true }),
    ...(outgoing ? { replaces: { pod: outgoing.id, reason: replaceReason(state, workload, outgoing) } } : {}),
    ...(outgoing && !canRunAlongside(outgoing, workload, state.nodes) ? { isStopFirst: true } : {}),
    ...(!outgoing && hasVacated(state, workload, view) ? { hasMadeRoom: true } : {}),
  }
}

const hasVacated = ({ nodes }: State, workload: Workload, { past }: SlotView): boolean => {
  const last = past.at(-1)
  if (last?.state !== 'stopped') return false
  return isOutdated(last, workload) || isMisplaced(workload, nodes.get(last.node)!)
}

const causeOfMove = ({ nodes }: State, workload: Workload, leaving: Pod): string => {
  const node = nodes.get(leaving.node)!
  if (isDrained(node)) return `drain ${node.name}`
  if (targetOfMove(leaving, workload, node) !== null) return 'more even load'
  return isOutdated(leaving, workload) ? 'update' : `${node.name} is ruled out`
}

export const stopAction = (pod: Pod, reason: string): ReconcileAction => ({
  type: 'stop',
  pod: pod.id,
  reason,
})

const replaceReason = ({ nodes }: State, workload: Workload, leaving: Pod): string => {
  if (isOutdated(leaving, workload)) return `replaced by generation ${workload.generation}`
  const node = nodes.get(leaving.node)!
  const target = targetOfMove(leaving, workload, node)
  if (target !== null) return `moved to node ${nodes.get(target)?.name ?? target} for a more even load`
  return isDrained(node)
    ? `moved off drained node ${node.name}`
    : `moved off node ${node.name}, which its constraints rule out`
}
