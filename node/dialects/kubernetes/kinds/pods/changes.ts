/** What an entry of the log has done to the pods that clients see. */
import {
  bareName,
  type ClusterObject,
  type EntryChanges,
  isEnded,
  namespaceOf,
  type Pod,
  type PodId,
  podsOfWorkload,
  type State,
  slotKey,
  type Workload,
} from '../../../../../scheduler/index.ts'
import { changesBetween, type ObjectChange } from '../../core/kind.ts'
import type { KubernetesObject } from '../../core/object.ts'
import { type RemovalChange, removalChangeOf } from '../workloads/removals.ts'
import { DEBUGGERS } from './view/debuggers.ts'
import { podObject } from './view/object.ts'
import { findSeenPod, isBare, seenBeforeRemoval, seenPodOf, waitingPodsOf } from './view/seen-pods.ts'

export function* podChanges(state: State, { changes }: EntryChanges): Generator<ObjectChange> {
  const former = new Map<string, Workload | null>()
  const written = new Set<PodId>()
  for (const change of changes) {
    if (change.table === 'pod') written.add((change.after ?? change.before)!.id)
    if (change.table !== 'workload') continue
    const { name } = (change.after ?? change.before)!.spec
    if (!former.has(name)) former.set(name, change.before)
  }
  for (const change of changes)
    if (change.table === 'workload') yield* ofWorkload(state, change.before, change.after, written)
    else if (change.table === 'pod') yield* ofPod(state, change.before, change.after, former)
    else if (change.table === 'object') {
      yield* ofDebuggers(state, (change.after ?? change.before)!)
      yield* ofRemovals(state, removalChangeOf(state, change))
    }
}

/** Ended pods are gone, and others have lost or found their controller. */
function* ofRemovals(state: State, change: RemovalChange | null): Generator<ObjectChange> {
  if (change === null) return
  const { workload, before, after } = change
  const hasOtherOwner = before.object !== after.object || before.sets !== after.sets
  for (const pod of podsOfWorkload(state, workload.spec.name)) {
    const isGone = after.pods?.includes(pod.id) === true
    if (isGone ? before.pods?.includes(pod.id) : !hasOtherOwner) continue
    const seen = seenBeforeRemoval(state, workload, pod)
    const object = seen && podObject(state, seen)
    if (object !== null) yield { before: object, after: isGone ? null : object }
  }
}

function* ofDebuggers(state: State, { spec }: ClusterObject): Generator<ObjectChange> {
  if (spec.type !== 'stored' || spec.kind !== DEBUGGERS) return
  const namespace = namespaceOf(spec.name)
  const seen = findSeenPod(state, namespace, bareName(spec.name))
  const pod = seen && podObject(state, seen)
  if (pod !== null) yield { before: pod, after: pod }
}

const objectOf = (
  state: State,
  pod: Pod | null,
  row: Workload | null | undefined,
): KubernetesObject | null => {
  const seen = pod && seenPodOf(state, row, pod)
  return seen && podObject(state, seen)
}

/** Slots wait for a node, or do so no longer, and pods that have ended go with their workload. */
function* ofWorkload(
  state: State,
  before: Workload | null,
  after: Workload | null,
  written: ReadonlySet<PodId>,
): Generator<ObjectChange> {
  const waiting = (row: Workload | null): readonly KubernetesObject[] =>
    row === null ? [] : waitingPodsOf(row).map(seen => podObject(state, seen))
  yield* changesBetween(waiting(before), waiting(after))
  const row = (after ?? before)!
  for (const pod of podsOfWorkload(state, row.spec.name)) {
    if (written.has(pod.id) || (after !== null && !isBare(row))) continue
    yield { before: objectOf(state, pod, before), after: objectOf(state, pod, after) }
  }
}

function* ofPod(
  state: State,
  before: Pod | null,
  after: Pod | null,
  former: ReadonlyMap<string, Workload | null>,
): Generator<ObjectChange> {
  const { workload, slot } = (after ?? before)!
  const now = state.workloads.get(workload)
  yield {
    before: objectOf(state, before, former.has(workload) ? former.get(workload) : now),
    after: objectOf(state, after, now),
  }
  if (before !== null || after === null) return
  // The pod before it in the slot is shown no longer if it has ended.
  const ids = [...(state.podsBySlot.get(slotKey(workload, slot)) ?? [])]
  const last = state.pods.get(ids[ids.indexOf(after.id) - 1]!)
  if (last === undefined || !isEnded(last.state) || last.state === 'lost') return
  if (objectOf(state, last, now) === null)
    yield { before: objectOf(state, { ...last, state: 'stopping' }, now), after: null }
}
