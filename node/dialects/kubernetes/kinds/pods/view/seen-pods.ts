/** Which pods clients see, and what they are called: rows of the state, and slots that wait for a node. */
import { createHash } from 'node:crypto'
import {
  bareName,
  inNamespace,
  isEnded,
  namespaceOf,
  type PendingSlot,
  type Pod,
  podsOfWorkload,
  type State,
  slotKey,
  type Workload,
} from '../../../../../../scheduler/index.ts'
import { formerWorkloadOf } from '../../workloads/former-workloads.ts'
import { isRemovedPod } from '../../workloads/removals.ts'
import { findWorkload, kindOfWorkload, objectNameOf } from '../../workloads/workloads.ts'

export type SeenPod = {
  readonly namespace: string
  readonly name: string
  readonly slot: number
  /** As it was, if it has gone. Null: it has gone, and this node does not know it. */
  readonly workload: Workload | null
  /** Its workload has gone, and the pod is stopping. */
  readonly isLeaving?: true
  /** Null: it waits for a node. */
  readonly pod: Pod | null
  /** Why it waits. Null: nobody has looked for a node yet, or it has one. */
  readonly pending: PendingSlot | null
}

const SUFFIX_LENGTH = 5

/** `3f9a0`: tells pods of a slot apart. */
const suffixOf = ({ id }: Pod): string => id.slice(0, SUFFIX_LENGTH)

export const isBare = (workload: Workload): boolean => kindOfWorkload(workload) === 'Pod'

/** Of a slot whose name does not change with its pod: `db-0`, or the name of a pod without a controller. Null: there is none. */
const fixedName = (workload: Workload, slot: number): string | null => {
  if (isBare(workload)) return objectNameOf(workload)
  return kindOfWorkload(workload) === 'StatefulSet' ? `${objectNameOf(workload)}-${slot - 1}` : null
}

const podsOfSlotIn = (state: State, { workload, slot }: Pod): readonly Pod[] =>
  [...(state.podsBySlot.get(slotKey(workload, slot)) ?? [])].map(id => state.pods.get(id)!)

/** The one that has the name of its slot: the newest that lives, or the last one. */
const isNamesake = (state: State, pod: Pod): boolean => {
  const pods = podsOfSlotIn(state, pod)
  const namesake = pods.findLast(other => !isEnded(other.state)) ?? pods.at(-1)
  return namesake === undefined || namesake.id === pod.id
}

const nameOfPod = (state: State, workload: Workload | null, pod: Pod): string => {
  const fixed = workload && fixedName(workload, pod.slot)
  if (fixed !== null) return isNamesake(state, pod) ? fixed : `${fixed}-${suffixOf(pod)}`
  return `${workload === null ? bareName(pod.workload) : objectNameOf(workload)}-${pod.slot}-${suffixOf(pod)}`
}

/** Removed by force: its name is free at once. */
const isKilled = ({ desired, stopGraceMs }: Pod): boolean => desired === 'stopped' && stopGraceMs === 0

/**
 * Pods that were stopped or lost are gone, as in Kubernetes. One that has ended by itself stays until another takes its slot, and that of a
 * batch longer. One without a controller stays until it is removed.
 */
const isShown = (state: State, workload: Workload | null, pod: Pod): boolean => {
  if (!isEnded(pod.state)) return !isKilled(pod)
  if (workload === null || pod.state === 'lost') return false
  // Its row may have gone already, when a watch tells what was before.
  const last = podsOfSlotIn(state, pod).at(-1)
  const isLast = last === undefined || last.id === pod.id || last.createdIndex < pod.createdIndex
  if (pod.state === 'stopped') return isLast && workload.stopped && isBare(workload)
  return workload.spec.kind === 'batch' || isLast
}

/** The workload whose pod it is. Another one may have taken its name. */
const workloadOf = (workload: Workload | null | undefined, pod: Pod): Workload | null =>
  workload != null && pod.createdIndex > workload.createdIndex ? workload : null

/** `workload`: as it was when the pod was like this. Null: the pod is not shown. */
export const seenPodOf = (state: State, row: Workload | null | undefined, pod: Pod): SeenPod | null =>
  isRemovedPod(state, pod) ? null : seenBeforeRemoval(state, row, pod)

/** The same of a pod that a client has removed after its end. */
export const seenBeforeRemoval = (
  state: State,
  row: Workload | null | undefined,
  pod: Pod,
): SeenPod | null => {
  const present = workloadOf(row, pod)
  if (!isShown(state, present, pod)) return null
  const workload = present ?? formerWorkloadOf(state, pod)
  return {
    namespace: namespaceOf(pod.workload),
    name: nameOfPod(state, workload, pod),
    slot: pod.slot,
    workload,
    ...(present === null ? { isLeaving: true as const } : {}),
    pod,
    pending: null,
  }
}

/** The slots that have no pod. */
export const waitingPodsOf = (workload: Workload): readonly SeenPod[] =>
  workload.pending.map(pending => {
    const { slot, sinceMs } = pending
    const { name } = workload.spec
    const seed = `${name}/${workload.createdIndex}/${slot}/${sinceMs}`
    const suffix = createHash('sha256').update(seed).digest('hex').slice(0, SUFFIX_LENGTH)
    return {
      namespace: namespaceOf(name),
      name: fixedName(workload, slot) ?? `${objectNameOf(workload)}-${slot}-${suffix}`,
      slot,
      workload,
      pod: null,
      pending,
    }
  })

/** A pod without a controller is there as soon as it was created, and until its last trace is gone. */
const bareWithoutRow = (state: State, workload: Workload): readonly SeenPod[] => {
  if (!isBare(workload) || workload.pending.length > 0) return []
  const hasPod = podsOfWorkload(state, workload.spec.name).some(
    pod => seenPodOf(state, workload, pod) !== null,
  )
  if (hasPod) return []
  return [
    {
      namespace: namespaceOf(workload.spec.name),
      name: objectNameOf(workload),
      slot: 1,
      workload,
      pod: null,
      pending: null,
    },
  ]
}

/** Of one workload, those included that are stopping. */
export const seenPodsOf = (state: State, workload: Workload): readonly SeenPod[] => [
  ...podsOfWorkload(state, workload.spec.name).flatMap(pod => seenPodOf(state, workload, pod) ?? []),
  ...waitingPodsOf(workload),
  ...bareWithoutRow(state, workload),
]

/** `namespace` null: of all. */
export function* allSeenPods(state: State, namespace: string | null): Generator<SeenPod> {
  for (const workload of state.workloads.values())
    if (namespace === null || namespaceOf(workload.spec.name) === namespace)
      yield* seenPodsOf(state, workload)
  // Their workload was removed.
  for (const [name] of state.podsByWorkload)
    if (!state.workloads.has(name) && (namespace === null || namespaceOf(name) === namespace))
      for (const pod of podsOfWorkload(state, name)) {
        const seen = seenPodOf(state, null, pod)
        if (seen !== null) yield seen
      }
}

export const findSeenPod = (state: State, namespace: string, name: string): SeenPod | null => {
  const named = (workload: Workload | null): SeenPod | null =>
    (workload && seenPodsOf(state, workload).find(seen => seen.name === name)) ?? null
  const bare = named(findWorkload(state, 'Pod', namespace, name))
  if (bare !== null) return bare
  const [, set, rest = ''] = /^(.+?)-(\d+(?:-[0-9a-f]{5})?)$/.exec(name) ?? []
  const ofSet = set === undefined ? null : named(findWorkload(state, 'StatefulSet', namespace, set))
  if (ofSet !== null) return ofSet
  for (const pod of state.pods.values()) {
    if (namespaceOf(pod.workload) !== namespace) continue
    const hasSuffix = name.endsWith(`-${suffixOf(pod)}`)
    // The last pods of a workload that has gone may have fixed names.
    if (!hasSuffix && (isEnded(pod.state) || state.workloads.has(pod.workload))) continue
    const seen = seenPodOf(state, state.workloads.get(pod.workload), pod)
    if (seen?.name === name) return seen
  }
  if (rest === '') return null
  for (const workload of state.workloads.values()) {
    if (workload.pending.length === 0 || !workload.spec.name.startsWith(inNamespace(namespace, ''))) continue
    const waiting = waitingPodsOf(workload).find(seen => seen.name === name)
    if (waiting !== undefined && waiting.namespace === namespace) return waiting
  }
  return null
}
