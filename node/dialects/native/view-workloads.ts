/** Views of workloads and their pods. */
import {
  compareText,
  countWanted,
  isEnded,
  isGivenUp,
  isMisplaced,
  isOutdated,
  isReady,
  isRestarting,
  isWantedSlot,
  listeningPortsOf,
  type Pod,
  podsOfWorkload,
  type SlotEnd,
  type State,
  slotEndsOf,
  slotKey,
  versionBefore,
  type Workload,
  watchedUntilMs,
  whyUpdateWaits,
} from '../../../scheduler/index.ts'
import type { ViewInput } from '../../api/operations/view-input.ts'
import { nameOfNode } from '../../api/requests/names.ts'
import { batchView } from './batches/view.ts'
import { templateView } from './schedules/views.ts'
import type { PodView, WorkloadView } from './schema.ts'
import { updateView } from './updates/update-view.ts'

type Moment = Pick<ViewInput, 'state' | 'nowMs'>

export const workloadsView = (moment: Moment): readonly WorkloadView[] =>
  [...moment.state.workloads.values()]
    .map(workload => workloadView(moment, workload))
    .sort((a, b) => compareText(a.name, b.name))

export const workloadView = ({ state, nowMs }: Moment, workload: Workload): WorkloadView => {
  const { spec, generation, stopped, pending } = workload
  const pods = podsOfWorkload(state, spec.name)
  const live = pods.filter(pod => !isEnded(pod.state))
  const ends = slotEndsOf(state, workload)
  const done = spec.kind === 'batch' ? succeededSlots(pods, generation) : finishedSlots(workload, ends)
  const wanted = countWanted(state, workload)
  const seen = live.filter(pod => !isOutOfSight(state, pod))
  const serving = seen.filter(pod => isReady(pod) && pod.desired === 'running')
  const good = serving.filter(pod => isAsWanted(state, workload, pod))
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
      held: whyUpdateWaits(state, workload)?.text ?? null,
    }),
    batch: batchView(state, workload),
  }
}

/** Of a batch, the slots that have succeeded and those that may run beside each other. */
const countDueNow = ({ spec }: Workload, wanted: number, done: ReadonlySet<number>): number =>
  spec.kind === 'batch' && spec.parallelism !== undefined
    ? Math.min(wanted, done.size + spec.parallelism)
    : wanted

/** Its node is dead, so its row tells how it was then. It stays when only that node has its volume. */
const isOutOfSight = ({ nodes }: State, pod: Pod): boolean =>
  !isEnded(pod.state) && nodes.get(pod.node)?.state === 'dead'

/** Whether it has the wanted version, on a node that may run it. */
export const isAsWanted = ({ nodes }: State, workload: Workload, pod: Pod): boolean =>
  hasWantedVersion(workload, pod) && !isMisplaced(workload, nodes.get(pod.node)!)

const hasWantedVersion = (workload: Workload, pod: Pod): boolean =>
  pod.slot <= (workload.spec.update.partition ?? 0) || !isOutdated(pod, workload)

/** Of a service whose programs end by themselves: the slots whose work is done. */
const finishedSlots = (workload: Workload, ends: readonly SlotEnd[]): ReadonlySet<number> =>
  new Set(
    ends
      .filter(({ as, last }) => as === 'succeeded' && hasWantedVersion(workload, last))
      .map(({ last }) => last.slot),
  )

const succeededSlots = (pods: readonly Pod[], generation: number): ReadonlySet<number> =>
  new Set(pods.filter(pod => pod.state === 'succeeded' && pod.generation === generation).map(pod => pod.slot))

export type PodFilter = {
  readonly workload: string | null
  /** Also the ended pods that are still kept. */
  readonly isAll: boolean
}

/** By workload and slot: live pods, pending slots, and the last pod of a wanted slot that has neither. */
export const podsView = (picture: ViewInput, { workload, isAll }: PodFilter): readonly PodView[] => {
  const { state } = picture
  if (workload !== null) return rowsOfWorkload(picture, workload, isAll)
  const names = new Set([...state.workloads.keys(), ...state.podsByWorkload.keys()])
  return [...names].sort().flatMap(name => rowsOfWorkload(picture, name, isAll))
}

const rowsOfWorkload = (picture: ViewInput, name: string, isAll: boolean): readonly PodView[] => {
  const { state } = picture
  const workload = state.workloads.get(name)
  const pods = podsOfWorkload(state, name)
  const pending = (workload?.pending ?? []).map(slot => pendingView(picture, name, slot))
  const pendingSlots = new Set(pending.map(({ slot }) => slot))
  const bySlot = Map.groupBy(pods, pod => pod.slot)
  const shown = [...bySlot].flatMap(([slot, ofSlot]) => {
    if (isAll) return ofSlot
    const live = ofSlot.filter(pod => !isEnded(pod.state))
    const isTold = live.length > 0 || pendingSlots.has(slot) || !isWanted(state, workload, ofSlot)
    return isTold ? live : ofSlot.slice(-1)
  })
  return [...shown.map(pod => podView(picture, pod)), ...pending].sort((a, b) => a.slot - b.slot)
}

/** A slot of a global workload is wanted for as long as its node takes pods. */
const isWanted = (state: State, workload: Workload | undefined, ofSlot: readonly Pod[]): boolean => {
  const last = ofSlot.at(-1)
  if (workload === undefined || workload.stopped || last === undefined) return false
  if (workload.spec.kind !== 'global') return isWantedSlot(workload, last.slot)
  const node = state.nodes.get(last.node)
  return node?.state === 'alive' && node.schedulable
}

const podView = ({ state, nowMs }: ViewInput, pod: Pod): PodView => {
  const workload = state.workloads.get(pod.workload)
  const node = nameOfNode(state, pod.node)
  const isUnknown = isOutOfSight(state, pod)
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
    isAsWanted: workload !== undefined && isAsWanted(state, workload, pod),
    ownAddress: pod.address ?? null,
    ...(isUnknown ? { isNodeDead: true } : {}),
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
