/**
 * Decides which pods Kubernetes clients see, and under which names. They are the pods in the replicated state, plus a
 * Pending pod for each unscheduled slot. A slot is a replica's position in its workload, counted from 1.
 */
import { createHash } from 'node:crypto'
import {
  bareName,
  inNamespace,
  isEnded,
  namespaceOf,
  type PendingSlot,
  type Pod,
  podsOfSlot,
  podsOfWorkload,
  type State,
  type Workload,
} from '../../../../../../scheduler/index.ts'
import { deletedWorkloadOf } from '../../workloads/deleted-workloads.ts'
import { isRemovedPod } from '../../workloads/removals.ts'
import { findWorkload, kindOfWorkload, objectNameOf } from '../../workloads/workloads.ts'

export type PodView = {
  readonly namespace: string
  readonly name: string
  readonly slot: number
  /**
   * The pod's workload, or its last state if it was deleted. Null if this node no longer remembers the deleted
   * workload.
   */
  readonly workload: Workload | null
  /** Set if the workload was deleted and the pod is still stopping. */
  readonly isLeaving?: true
  /** Null while the pod is unscheduled. */
  readonly pod: Pod | null
  /** Why the pod is unschedulable. Null if it is scheduled, or the scheduler has not tried yet. */
  readonly pending: PendingSlot | null
}

const SUFFIX_LENGTH = 5

/** A prefix of the pod ID, such as `3f9a0`, which distinguishes the pods of one slot. */
const suffixOf = ({ id }: Pod): string => id.slice(0, SUFFIX_LENGTH)

export const isBare = (workload: Workload): boolean => kindOfWorkload(workload) === 'Pod'

/** The stable name of a StatefulSet's pod (`db-0`) or of a bare pod. Null for other kinds. */
const stableName = (workload: Workload, slot: number): string | null => {
  if (isBare(workload)) return objectNameOf(workload)
  return kindOfWorkload(workload) === 'StatefulSet' ? `${objectNameOf(workload)}-${slot - 1}` : null
}

/** Whether the pod holds its slot's stable name. That is the newest live pod, or else the last pod. */
const holdsStableName = (state: State, pod: Pod): boolean => {
  const pods = podsOfSlot(state, pod.workload, pod.slot)
  const holder = pods.findLast(other => !isEnded(other.state)) ?? pods.at(-1)
  return holder === undefined || holder.id === pod.id
}

const nameOfPod = (state: State, workload: Workload | null, pod: Pod): string => {
  const stable = workload && stableName(workload, pod.slot)
  if (stable !== null) return holdsStableName(state, pod) ? stable : `${stable}-${suffixOf(pod)}`
  return `${workload === null ? bareName(pod.workload) : objectNameOf(workload)}-${pod.slot}-${suffixOf(pod)}`
}

/** Whether the pod was force-deleted, which frees its name immediately. */
const isKilled = ({ desired, stopGraceMs }: Pod): boolean => desired === 'stopped' && stopGraceMs === 0

/**
 * As in Kubernetes, pods that were stopped or lost are not listed. A pod that exited on its own is listed until another
 * pod takes its slot, and a Job's pod even after that. A bare pod is listed until it is deleted.
 */
const isVisible = (state: State, workload: Workload | null, pod: Pod): boolean => {
  if (!isEnded(pod.state)) return !isKilled(pod)
  if (workload === null || pod.state === 'lost') return false
  // The pod may no longer be in the state when a watch event renders its previous version.
  const last = podsOfSlot(state, pod.workload, pod.slot).at(-1)
  const isLast = last === undefined || last.id === pod.id || last.createdIndex < pod.createdIndex
  if (pod.state === 'stopped') return isLast && workload.stopped && isBare(workload)
  return workload.spec.kind === 'batch' || isLast
}

/** Returns `workload` if it owns the pod, or null if it is a newer workload with the same name. */
const workloadOf = (workload: Workload | null | undefined, pod: Pod): Workload | null =>
  workload != null && pod.createdIndex > workload.createdIndex ? workload : null

/**
 * Returns the pod's view, or null if a client has deleted the pod. `row` is the pod's workload as it was when this
 * version of the pod was written.
 */
export const podViewOf = (state: State, row: Workload | null | undefined, pod: Pod): PodView | null =>
  isRemovedPod(state, pod) ? null : viewBeforeRemoval(state, row, pod)

/** Like `podViewOf`, but includes a terminated pod that a client has deleted. */
export const viewBeforeRemoval = (
  state: State,
  row: Workload | null | undefined,
  pod: Pod,
): PodView | null => {
  const current = workloadOf(row, pod)
  if (!isVisible(state, current, pod)) return null
  const workload = current ?? deletedWorkloadOf(state, pod)
  return {
    namespace: namespaceOf(pod.workload),
    name: nameOfPod(state, workload, pod),
    slot: pod.slot,
    workload,
    ...(current === null ? { isLeaving: true as const } : {}),
    pod,
    pending: null,
  }
}

/** Synthesizes a Pending pod for each unscheduled slot. */
export const pendingPodsOf = (workload: Workload): readonly PodView[] =>
  workload.pending.map(pending => {
    const { slot, sinceMs } = pending
    const { name } = workload.spec
    const seed = `${name}/${workload.createdIndex}/${slot}/${sinceMs}`
    const suffix = createHash('sha256').update(seed).digest('hex').slice(0, SUFFIX_LENGTH)
    return {
      namespace: namespaceOf(name),
      name: stableName(workload, slot) ?? `${objectNameOf(workload)}-${slot}-${suffix}`,
      slot,
      workload,
      pod: null,
      pending,
    }
  })

/**
 * Synthesizes a placeholder for a bare pod whose workload has no visible pod, so that the Pod exists from its creation
 * until its workload is deleted.
 */
const barePlaceholder = (state: State, workload: Workload): readonly PodView[] => {
  if (!isBare(workload) || workload.pending.length > 0) return []
  const hasPod = podsOfWorkload(state, workload.spec.name).some(
    pod => podViewOf(state, workload, pod) !== null,
  )
  if (hasPod) return []
  const namespace = namespaceOf(workload.spec.name)
  return [{ namespace, name: objectNameOf(workload), slot: 1, workload, pod: null, pending: null }]
}

/** The visible pods of one workload, including terminating pods. */
export const podViewsOf = (state: State, workload: Workload): readonly PodView[] => [
  ...podsOfWorkload(state, workload.spec.name).flatMap(pod => podViewOf(state, workload, pod) ?? []),
  ...pendingPodsOf(workload),
  ...barePlaceholder(state, workload),
]

/** A null `namespace` means all namespaces. */
export function* allPodViews(state: State, namespace: string | null): Generator<PodView> {
  for (const workload of state.workloads.values())
    if (namespace === null || namespaceOf(workload.spec.name) === namespace)
      yield* podViewsOf(state, workload)
  // Add the remaining pods of deleted workloads.
  for (const [name] of state.podsByWorkload)
    if (!state.workloads.has(name) && (namespace === null || namespaceOf(name) === namespace))
      yield* podsOfWorkload(state, name).flatMap(pod => podViewOf(state, null, pod) ?? [])
}

export const findPodView = (state: State, namespace: string, name: string): PodView | null => {
  const named = (workload: Workload | null): PodView | null =>
    (workload && podViewsOf(state, workload).find(view => view.name === name)) ?? null
  const bare = named(findWorkload(state, 'Pod', namespace, name))
  if (bare !== null) return bare
  const [, set, rest = ''] = /^(.+?)-(\d+(?:-[0-9a-f]{5})?)$/.exec(name) ?? []
  const ofSet = set === undefined ? null : named(findWorkload(state, 'StatefulSet', namespace, set))
  if (ofSet !== null) return ofSet
  for (const pod of state.pods.values()) {
    if (namespaceOf(pod.workload) !== namespace) continue
    const hasSuffix = name.endsWith(`-${suffixOf(pod)}`)
    // The remaining pods of a deleted workload may have stable names, without a suffix.
    if (!hasSuffix && (isEnded(pod.state) || state.workloads.has(pod.workload))) continue
    const view = podViewOf(state, state.workloads.get(pod.workload), pod)
    if (view?.name === name) return view
  }
  if (rest === '') return null
  for (const workload of state.workloads.values()) {
    if (workload.pending.length === 0 || !workload.spec.name.startsWith(inNamespace(namespace, ''))) continue
    const waiting = pendingPodsOf(workload).find(view => view.name === name)
    if (waiting !== undefined && waiting.namespace === namespace) return waiting
  }
  return null
}
