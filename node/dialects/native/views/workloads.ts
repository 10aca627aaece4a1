/** Views of workloads and their pods. */
import {
  compareText,
  countDesired,
  dependencyReason,
  isDesiredSlot,
  isEnded,
  isGivenUp,
  isMisplaced,
  isOutdated,
  isReady,
  isRestarting,
  listeningPortsOf,
  type Pod,
  podsOfWorkload,
  type SlotEnd,
  type State,
  slotEndsOf,
  slotKey,
  updateBlocker,
  versionBefore,
  type Workload,
  watchedUntilMs,
} from '../../../../scheduler/index.ts'
import type { ViewInput } from '../../../api/operations/view-input.ts'
import { nameOfNode } from '../../../api/requests/names.ts'
import type { PodView, WorkloadView } from '../schema/api.ts'
import { podCondition } from '../schema/conditions.ts'
import { batchView } from './batches.ts'
import { overdueAtMs } from './overdue.ts'
import { templateView } from './schedules.ts'
import { updateView } from './updates.ts'

type Snapshot = Pick<ViewInput, 'state' | 'nowMs'>

export const workloadsView = (snapshot: Snapshot): readonly WorkloadView[] =>
  [...snapshot.state.workloads.values()]
    .map(workload => workloadView(snapshot, workload))
    .sort((a, b) => compareText(a.name, b.name))

export const workloadView = ({ state, nowMs }: Snapshot, workload: Workload): WorkloadView => {
  const { spec, generation, stopped, pending } = workload
  const pods = podsOfWorkload(state, spec.name)
  const live = pods.filter(pod => !isEnded(pod.state))
  const ends = slotEndsOf(state, workload)
  const done = spec.kind === 'batch' ? succeededSlots(pods, generation) : finishedSlots(workload, ends)
  const wanted = countDesired(state, workload)
  const seen = live.filter(pod => !isOnDeadNode(state, pod))
  const serving = seen.filter(pod => isReady(pod) && pod.desired === 'running')
  const good = serving.filter(pod => matchesSpec(state, workload, pod))
  const goodSlots = new Set([...good.map(pod => pod.slot), ...done])
  const untilMs = watchedUntilMs(state, workload, nowMs)
  const isSettled = live.length === good.length && pending.length === 0
  return {
    name: spec.name,
    kind: spec.kind,
    wanted,
    running: seen.filter(pod => pod.state === 'running' && !isRestarting(pod)).length,
    healthy: new Set([...serving.map(pod => pod.slot), ...done]).size,
    failed: ends.filter(({ as }) => as === 'failed').length,
    stopped,
    generation,
    isConverged: stopped
      ? live.length === 0
      : isSettled && goodSlots.size === countDueNow(workload, wanted, done),
    pending: pending.map(({ slot, reason }) => ({ slot, reason })),
    spec,
    modifiedIndex: workload.modifiedIndex,
    failing: live.filter(pod => (pod.failures ?? 0) > 1).length,
    previous: versionBefore(workload)?.generation ?? null,
    isAsleep: workload.isAsleep === true,
    template: templateView(workload),
    watchMs: untilMs === null ? null : Math.max(0, untilMs - nowMs),
    isPaused: workload.isPaused === true,
    update: updateView(workload, {
      wanted,
      updated: live.filter(pod => !isOutdated(pod, workload)),
      isWatched: untilMs !== null,
      held: updateBlocker(state, workload)?.text ?? null,
    }),
    batch: batchView(state, workload),
    ...countConditions({ state, nowMs }, live),
    ...(pending.length > 0 && dependencyReason(state, workload) !== null ? { isBlocked: true } : {}),
  }
}

const countConditions = (snapshot: Snapshot, live: readonly Pod[]): Pick<WorkloadView, 'podConditions'> => {
  const notable = live.filter(
    pod => !isReady(pod) || isRestarting(pod) || (pod.failures ?? 0) > 0 || isOnDeadNode(snapshot.state, pod),
  )
  if (notable.length === 0) return {}
  const groups = Map.groupBy(notable, pod => podCondition(podView(snapshot, pod)))
  return { podConditions: Object.fromEntries([...groups].map(([word, pods]) => [word, pods.length])) }
}

/**
 * The number of slots that should be running or done by now. For a batch, that is the succeeded slots plus its
 * parallelism.
 */
const countDueNow = ({ spec }: Workload, wanted: number, done: ReadonlySet<number>): number =>
  spec.kind === 'batch' && spec.parallelism !== undefined
    ? Math.min(wanted, done.size + spec.parallelism)
    : wanted

/**
 * Whether a live pod's node is dead, so that its recorded status is stale. Such a pod is not replaced if only that node
 * has its volume.
 */
const isOnDeadNode = ({ nodes }: State, pod: Pod): boolean =>
  !isEnded(pod.state) && nodes.get(pod.node)?.state === 'dead'

/** Whether the pod has the desired version and is on an eligible node. */
export const matchesSpec = ({ nodes }: State, workload: Workload, pod: Pod): boolean =>
  isUpToDate(workload, pod) && !isMisplaced(workload, nodes.get(pod.node)!)

const isUpToDate = (workload: Workload, pod: Pod): boolean =>
  pod.slot <= (workload.spec.update.partition ?? 0) || !isOutdated(pod, workload)

/** For a service whose processes exit on their own: the slots that have completed successfully. */
const finishedSlots = (workload: Workload, ends: readonly SlotEnd[]): ReadonlySet<number> =>
  new Set(
    ends
      .filter(({ as, last }) => as === 'succeeded' && isUpToDate(workload, last))
      .map(({ last }) => last.slot),
  )

const succeededSlots = (pods: readonly Pod[], generation: number): ReadonlySet<number> =>
  new Set(pods.filter(pod => pod.state === 'succeeded' && pod.generation === generation).map(pod => pod.slot))

export type PodFilter = {
  readonly workload: string | null
  /** Include the terminated pods that are still retained. */
  readonly isAll: boolean
}

/** Lists, by workload and slot: live pods, pending slots, and the last pod of each desired slot that has neither. */
export const podsView = (input: ViewInput, { workload, isAll }: PodFilter): readonly PodView[] => {
  const { state } = input
  if (workload !== null) return rowsOfWorkload(input, workload, isAll)
  const names = new Set([...state.workloads.keys(), ...state.podsByWorkload.keys()])
  return [...names].sort().flatMap(name => rowsOfWorkload(input, name, isAll))
}

const rowsOfWorkload = (input: ViewInput, name: string, isAll: boolean): readonly PodView[] => {
  const { state } = input
  const workload = state.workloads.get(name)
  const pods = podsOfWorkload(state, name)
  const pending = (workload?.pending ?? []).map(slot => pendingView(input, name, slot))
  const pendingSlots = new Set(pending.map(({ slot }) => slot))
  const bySlot = Map.groupBy(pods, pod => pod.slot)
  const shown = [...bySlot].flatMap(([slot, ofSlot]) => {
    if (isAll) return ofSlot
    const live = ofSlot.filter(pod => !isEnded(pod.state))
    const isCovered = live.length > 0 || pendingSlots.has(slot) || !isDesired(state, workload, ofSlot)
    return isCovered ? live : ofSlot.slice(-1)
  })
  return [...shown.map(pod => podView(input, pod)), ...pending].sort((a, b) => a.slot - b.slot)
}

/**
 * Whether the slot is still desired. A slot of a global workload is desired as long as its node is alive and
 * schedulable.
 */
const isDesired = (state: State, workload: Workload | undefined, ofSlot: readonly Pod[]): boolean => {
  const last = ofSlot.at(-1)
  if (workload === undefined || workload.stopped || last === undefined) return false
  if (workload.spec.kind !== 'global') return isDesiredSlot(workload, last.slot)
  const node = state.nodes.get(last.node)
  return node?.state === 'alive' && node.schedulable
}

const podView = ({ state, nowMs }: Snapshot, pod: Pod): PodView => {
  const workload = state.workloads.get(pod.workload)
  const node = nameOfNode(state, pod.node)
  const isUnknown = isOnDeadNode(state, pod)
  return {
    id: pod.id,
    name: slotKey(pod.workload, pod.slot),
    workload: pod.workload,
    slot: pod.slot,
    node,
    address: state.nodes.get(pod.node)?.address ?? null,
    state: pod.state,
    health: isUnknown ? 'unknown' : pod.health,
    restarts: pod.restarts,
    reason: isUnknown ? `node ${node} is dead` : pod.reason,
    generation: pod.generation,
    ports: listeningPortsOf(pod),
    containers: pod.containers,
    ageMs: Math.max(0, nowMs - pod.createdAtMs),
    failures: pod.failures ?? 0,
    isGivenUp: workload !== undefined && isGivenUp(workload, pod, nowMs),
    isAsWanted: workload !== undefined && matchesSpec(state, workload, pod),
    ownAddress: pod.address ?? null,
    ...(isUnknown ? { isNodeDead: true } : {}),
    ...(pod.desired === 'stopped' && !isEnded(pod.state) ? { isStopping: true } : {}),
    ...(!isUnknown && nowMs >= overdueAtMs(workload, pod) ? { isOverdue: true } : {}),
  }
}

const pendingView = (
  { state, nowMs }: ViewInput,
  workload: string,
  { slot, reason, sinceMs }: Workload['pending'][number],
): PodView => ({
  id: null,
  name: slotKey(workload, slot),
  workload,
  slot,
  node: null,
  address: null,
  state: 'pending',
  health: 'unknown',
  restarts: 0,
  reason,
  generation: state.workloads.get(workload)?.generation ?? 0,
  ports: [],
  containers: [],
  ageMs: Math.max(0, nowMs - sinceMs),
})
