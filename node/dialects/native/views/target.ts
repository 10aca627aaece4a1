/**
 * Resolves a target (a workload, a slot such as `web.2`, `web@node` or a pod id) to a selector of pods, which can be
 * re-evaluated as the state changes.
 */

import {
  findTarget,
  isDesiredSlot,
  isEnded,
  namespaceOf,
  type Pod,
  type PodId,
  podsOfSlot,
  podsOfWorkload,
  type State,
  slotKey,
} from '../../../../scheduler/index.ts'
import type { LogTarget } from '../../../api/operations/logs.ts'
import { nearestWorkload, requireNode } from '../../../api/requests/names.ts'
import { type Failure, notFound } from '../../../diagnostics/errors.ts'
import type { Caller } from '../../../peers/caller.ts'

/** Throws E_NOT_FOUND with a "did you mean" suggestion. */
export const podTarget = (state: State, text: string): LogTarget => {
  const target = findTarget(state, text)
  if (target === null) throw unknownTarget(state, text)
  if (target.type === 'pod') {
    const pod = state.pods.get(target.id as PodId)!
    return { pods: () => [pod], isOnePod: true }
  }
  const { workload, slot, node } = target
  if (slot !== null && !isSlot(state, workload, slot)) throw unknownTarget(state, text)
  const nodeId = node === null ? null : requireNode(state, node).id
  const matches = (pod: Pod): boolean =>
    (slot === null || pod.slot === slot) && (nodeId === null || pod.node === nodeId)
  return { pods: now => currentPods(now, workload).filter(matches), isOnePod: false }
}

/**
 * Like `podTarget`, for logs. For a batch it includes the earlier attempts of each slot, because each did part of the
 * work.
 */
export const logTarget = (state: State, text: string): LogTarget => {
  const target = podTarget(state, text)
  if (target.isOnePod) return target
  const isIncluded = (now: State, pod: Pod): boolean => pod.workload !== text || !isScaledAway(now, pod)
  const current = (now: State): readonly Pod[] => target.pods(now).filter(pod => isIncluded(now, pod))
  return { ...target, pods: now => [...new Set(current(now).flatMap(pod => attemptsOf(now, pod)))] }
}

/**
 * Whether a scale-down removed the pod's slot. Its logs are then returned only if the slot is named, or the count is 0.
 */
const isScaledAway = ({ workloads }: State, pod: Pod): boolean => {
  const workload = workloads.get(pod.workload)
  if (pod.state !== 'stopped' || workload === undefined || workload.spec.kind !== 'service') return false
  return workload.spec.count > 0 && !isDesiredSlot(workload, pod.slot)
}

/**
 * Like `podTarget`, for `--previous`. A pod without an exited run is replaced by its predecessor, which a deploy, a
 * move or a failure terminated.
 */
export const previousTarget = (state: State, text: string): LogTarget => {
  const target = podTarget(state, text)
  return {
    ...target,
    pods: now => [...new Set(target.pods(now).map(pod => findPredecessor(now, pod) ?? pod))],
  }
}

const findPredecessor = (state: State, pod: Pod): Pod | undefined => {
  if (isEnded(pod.state) || pod.restarts > 0 || pod.containers.some(({ exitCode }) => Boolean(exitCode)))
    return undefined
  const sinceIndex = state.workloads.get(pod.workload)?.createdIndex ?? 0
  return podsOfSlot(state, pod.workload, pod.slot)
    .filter(other => isEnded(other.state) && other.createdIndex >= sinceIndex)
    .findLast(other =>
      other.containers.some(({ runtimeId, startedAtMs }) => runtimeId !== null || startedAtMs !== undefined),
    )
}

/**
 * For a batch, returns all pods of the same slot and generation, except lost ones, whose logs are unreachable.
 * Otherwise returns just the pod.
 */
const attemptsOf = (state: State, pod: Pod): readonly Pod[] =>
  state.workloads.get(pod.workload)?.spec.kind === 'batch'
    ? podsOfSlot(state, pod.workload, pod.slot).filter(
        other => other === pod || (other.generation === pod.generation && other.state !== 'lost'),
      )
    : [pod]

/**
 * Throws E_NOT_FOUND if a namespace-scoped caller names a target that is unknown or outside the namespace. Nodes belong
 * to no namespace.
 */
export const checkTarget = (state: State, text: string, { namespace }: Caller): void => {
  if (namespace === null) return
  for (const pod of podTarget(state, text).pods(state))
    if (namespaceOf(pod.workload) !== namespace) throw unknownTarget(state, text)
}

/** Returns each slot's live pods, or its last pod if none is live. */
const currentPods = (state: State, workload: string): readonly Pod[] => {
  const bySlot = Map.groupBy(podsOfWorkload(state, workload), pod => pod.slot)
  return [...bySlot.values()].flatMap(pods => {
    const live = pods.filter(pod => !isEnded(pod.state))
    return live.length > 0 ? live : pods.slice(-1)
  })
}

const isSlot = (state: State, name: string, slot: number): boolean => {
  if (podsOfSlot(state, name, slot).length > 0) return true
  const workload = state.workloads.get(name)
  return workload !== undefined && workload.spec.kind !== 'global' && isDesiredSlot(workload, slot)
}

/**
 * Builds the error with the closest workload, slot or node as a suggestion. `more` lists further kinds of target that
 * the caller accepts.
 */
export const unknownTarget = (state: State, text: string, more = ''): Failure => {
  const nodes = [...state.nodes.values()].filter(node => node.state !== 'left').map(node => node.name)
  const slots = [...new Set(state.pods.values().map(pod => slotKey(pod.workload, pod.slot)))]
  const namespace = namespaceOf(text)
  const others = [...slots.filter(slot => namespaceOf(slot) === namespace), ...nodes]
  const guess = nearestWorkload(text, state, others)
  return notFound({
    message: `there is no "${text}"`,
    why: `it is neither a workload, nor a slot such as web.2, nor a pod on a node such as web@ash, nor a pod id${more}`,
    try: guess === null ? 'tutti ps' : `did you mean "${guess}"?`,
    facts: { target: text, ...(guess === null ? {} : { guess }) },
  })
}
