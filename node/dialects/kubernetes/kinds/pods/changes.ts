/** Derives pod watch events from the state changes of one log entry. */
import {
  bareName,
  type ClusterObject,
  type EntryChanges,
  isEnded,
  namespaceOf,
  type Pod,
  type PodId,
  podsOfSlot,
  podsOfWorkload,
  type State,
  type Workload,
} from '../../../../../scheduler/index.ts'
import { changesBetween, type ObjectChange } from '../../core/kind.ts'
import type { KubernetesObject } from '../../core/object.ts'
import { type RemovalChange, removalChangeOf } from '../workloads/removals.ts'
import { DEBUGGERS } from './view/debuggers.ts'
import { podObject } from './view/object.ts'
import { findPodView, isBare, pendingPodsOf, podViewOf, viewBeforeRemoval } from './view/pod-views.ts'

export function* podChanges(state: State, { changes }: EntryChanges): Generator<ObjectChange> {
  const previous = new Map<string, Workload | null>()
  const written = new Set<PodId>()
  for (const change of changes) {
    if (change.table === 'pod') written.add((change.after ?? change.before)!.id)
    if (change.table !== 'workload') continue
    const { name } = (change.after ?? change.before)!.spec
    if (!previous.has(name)) previous.set(name, change.before)
  }
  for (const change of changes)
    if (change.table === 'workload') yield* workloadEvents(state, change.before, change.after, written)
    else if (change.table === 'pod') yield* podEvents(state, change.before, change.after, previous)
    else if (change.table === 'object') {
      yield* debuggerEvents(state, (change.after ?? change.before)!)
      yield* removalEvents(state, removalChangeOf(state, change))
    }
}

/**
 * Events for a change to a workload's deletion record: terminated pods were deleted, or pods were orphaned or adopted.
 */
function* removalEvents(state: State, change: RemovalChange | null): Generator<ObjectChange> {
  if (change === null) return
  const { workload, before, after } = change
  const hasOtherOwner = before.object !== after.object || before.sets !== after.sets
  for (const pod of podsOfWorkload(state, workload.spec.name)) {
    const isGone = after.pods?.includes(pod.id) === true
    if (isGone ? before.pods?.includes(pod.id) : !hasOtherOwner) continue
    const view = viewBeforeRemoval(state, workload, pod)
    const object = view && podObject(state, view)
    if (object !== null) yield { before: object, after: isGone ? null : object }
  }
}

function* debuggerEvents(state: State, { spec }: ClusterObject): Generator<ObjectChange> {
  if (spec.type !== 'stored' || spec.kind !== DEBUGGERS) return
  const namespace = namespaceOf(spec.name)
  const view = findPodView(state, namespace, bareName(spec.name))
  const pod = view && podObject(state, view)
  if (pod !== null) yield { before: pod, after: pod }
}

const render = (state: State, pod: Pod | null, row: Workload | null | undefined): KubernetesObject | null => {
  const view = pod && podViewOf(state, row, pod)
  return view && podObject(state, view)
}

/**
 * Events for a workload change: unscheduled pods appear or disappear, a bare pod changes with its workload, and
 * terminated pods are deleted with theirs.
 */
function* workloadEvents(
  state: State,
  before: Workload | null,
  after: Workload | null,
  written: ReadonlySet<PodId>,
): Generator<ObjectChange> {
  const pending = (row: Workload | null): readonly KubernetesObject[] =>
    row === null ? [] : pendingPodsOf(row).map(view => podObject(state, view))
  yield* changesBetween(pending(before), pending(after))
  const row = (after ?? before)!
  for (const pod of podsOfWorkload(state, row.spec.name)) {
    if (written.has(pod.id) || (after !== null && !isBare(row))) continue
    yield { before: render(state, pod, before), after: render(state, pod, after) }
  }
}

function* podEvents(
  state: State,
  before: Pod | null,
  after: Pod | null,
  previous: ReadonlyMap<string, Workload | null>,
): Generator<ObjectChange> {
  const { workload, slot } = (after ?? before)!
  const now = state.workloads.get(workload)
  yield {
    before: render(state, before, previous.has(workload) ? previous.get(workload) : now),
    after: render(state, after, now),
  }
  if (before !== null || after === null) return
  // A new pod hides its terminated predecessor in the same replica slot, so emit a deletion for the predecessor.
  const pods = podsOfSlot(state, workload, slot)
  const last = pods[pods.findIndex(({ id }) => id === after.id) - 1]
  if (last === undefined || !isEnded(last.state) || last.state === 'lost') return
  if (render(state, last, now) === null)
    yield { before: render(state, { ...last, state: 'stopping' }, now), after: null }
}
