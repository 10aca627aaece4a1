/**
 * Pods that never run twice (`unreachable.stopAfterMs`). Each has a lease from the cluster. Its node ends the pod when it could not renew
 * the lease in time, and the leader gives the slot away only after that. Both sides take the times from the pod's row. Pure.
 */
import type { Node } from '../../model/node.ts'
import type { Pod, PodLease } from '../../model/pod.ts'
import type { WorkloadSpec } from '../../model/workload.ts'
import type { State } from '../../state/state.ts'
import { slotKey } from '../../state/tables.ts'
import { waitsForNode } from '../workloads/volumes.ts'

/** Between the stop signal and SIGKILL, for pods that name no other time. */
export const STOP_GRACE_MS = 10_000

/** Null: the workload asks for none. */
export const leaseOf = ({ unreachable, pod }: Pick<WorkloadSpec, 'unreachable' | 'pod'>): PodLease | null =>
  unreachable?.stopAfterMs === undefined
    ? null
    : { stopAfterMs: unreachable.stopAfterMs, graceMs: pod.stopGraceMs ?? STOP_GRACE_MS }

/** Another lease begins with other pods: a node that is cut off knows only the lease that its pods began with. */
export const sameLease = (a: WorkloadSpec, b: WorkloadSpec): boolean =>
  a.unreachable?.stopAfterMs === b.unreachable?.stopAfterMs

/** For the kill itself, on a busy machine. */
const KILL_MS = 5_000
/** Two clocks may differ by this share while one of them is corrected. chrony's limit is 8.3 %. */
const DRIFT = 0.1

/** When the leader has counted this much silence since it declared the node dead, the pod has ended. */
export const silenceOfEndMs = ({ stopAfterMs, graceMs }: PodLease): number =>
  Math.ceil((stopAfterMs + graceMs) * (1 + DRIFT)) + KILL_MS

/** Its node has no contact, and may not have ended it yet. */
export const mayHoldLease = ({ lease }: Pick<Pod, 'lease'>, { state, silentMs = 0 }: Node): boolean =>
  lease !== undefined && state !== 'alive' && silentMs < silenceOfEndMs(lease)

/**
 * The silence of its node after which the slot of a pod may be given away. 0: at once. Infinity: only the return or the removal of the
 * node changes that.
 */
export const silenceNeededMs = (
  { workloads }: Pick<State, 'workloads'>,
  pod: Pick<Pod, 'workload' | 'lease'>,
  { state }: Pick<Node, 'state'>,
): number => {
  const endMs = pod.lease === undefined ? 0 : silenceOfEndMs(pod.lease)
  // An operator who removes a node wants its pods elsewhere.
  const wanted = state === 'dead' ? workloads.get(pod.workload)?.spec.unreachable?.replaceAfterMs : undefined
  return Math.max(endMs, wanted === null ? Number.POSITIVE_INFINITY : (wanted ?? 0))
}

/** The slot waits, because its node has not been silent for long enough. */
export const waitsForSilence = (state: Pick<State, 'nodes' | 'workloads'>, pod: Pod): boolean => {
  const node = state.nodes.get(pod.node)!
  return node.state !== 'alive' && (node.silentMs ?? 0) < silenceNeededMs(state, pod, node)
}

/** For the list of waiting slots, which is stored: so it names no time that passes. */
export const silenceWords = (state: Pick<State, 'nodes' | 'workloads'>, pod: Pod): string => {
  const node = state.nodes.get(pod.node)!
  const neededMs = silenceNeededMs(state, pod, node)
  const until = Number.isFinite(neededMs)
    ? `may start elsewhere ${secondsOf(neededMs)} after the loss`
    : 'waits until that node is back or removed (unreachable.replaceAfter: never)'
  return `node ${node.name} has no contact: ${slotKey(pod.workload, pod.slot)} ${until}`
}

/** `Node ash has no contact: db.1 may start elsewhere in 23 s.` About, because the leader counts by a clock of its own. */
export const silenceSentence = (
  state: Pick<State, 'nodes' | 'workloads'>,
  pod: Pod,
  nowMs: number,
): string => {
  const node = state.nodes.get(pod.node)!
  const neededMs = silenceNeededMs(state, pod, node)
  const elapsedMs = Math.max(node.silentMs ?? 0, Math.min(neededMs, nowMs - node.stateChangedAtMs))
  const until = Number.isFinite(neededMs)
    ? `may start elsewhere in ${secondsOf(Math.max(1, neededMs - elapsedMs))}`
    : `waits until ${node.name} is back, or until: tutti node rm ${node.name}`
  return `Node ${node.name} has no contact: ${slotKey(pod.workload, pod.slot)} ${until}.`
}

const secondsOf = (ms: number): string => `${Math.ceil(ms / 1_000)} s`

/**
 * For the leader: how long a silence the next pods of a node without contact wait for. Null: none waits for more than is written down.
 */
export const nextSilenceMs = (
  state: Pick<State, 'nodes' | 'workloads'>,
  node: Node,
  pods: readonly Pod[],
): number | null => {
  if (node.state === 'alive') return null
  const { silentMs = 0 } = node
  const needed = pods
    .filter(pod => !waitsForNode(state, pod))
    .map(pod => silenceNeededMs(state, pod, node))
    .filter(ms => ms > silentMs && Number.isFinite(ms))
  return needed.length === 0 ? null : Math.min(...needed)
}
