/**
 * Lease-based fencing for pods that must never run twice (`unreachable.stopAfterMs`). A node stops such a pod when it
 * fails to renew the pod's lease in time, and the leader starts a replacement in the pod's slot (one replica, such as
 * `db.1`) only after that. Both sides read the durations from the pod's row. "Silence" is how long the leader has
 * counted a dead node as unreachable (`Node.silentMs`). Pure.
 */
import type { Node } from '../../model/node.ts'
import type { Pod, PodLease } from '../../model/pod.ts'
import type { WorkloadSpec } from '../../model/workload.ts'
import type { State } from '../../state/state.ts'
import { slotKey } from '../../state/tables.ts'
import { waitsForNode } from '../workloads/volumes.ts'

/** The default grace period between the stop signal and SIGKILL. */
export const STOP_GRACE_MS = 10_000

/**
 * The lease of a pod with a replicated volume, unless its workload sets one. It outlasts a leader election, and is
 * short enough for a failover within 30 s.
 */
export const VOLUME_LEASE: PodLease = { stopAfterMs: 10_000, graceMs: 2_000 }

/** Returns the lease for the workload's pods, or null if the workload needs no fencing. */
export const leaseOf = ({ unreachable, pod }: Pick<WorkloadSpec, 'unreachable' | 'pod'>): PodLease | null =>
  unreachable?.stopAfterMs === undefined
    ? null
    : { stopAfterMs: unreachable.stopAfterMs, graceMs: pod.stopGraceMs ?? STOP_GRACE_MS }

/** The default lease of a pod with an exclusive shared volume. It outlasts an election by far. */
export const exclusiveLease = ({ stopGraceMs = STOP_GRACE_MS }: WorkloadSpec['pod']): PodLease => ({
  stopAfterMs: 30_000,
  graceMs: stopGraceMs,
})

/** A changed lease requires new pods, because a partitioned node knows only the lease that its pods started with. */
export const sameLease = (a: WorkloadSpec, b: WorkloadSpec): boolean =>
  a.unreachable?.stopAfterMs === b.unreachable?.stopAfterMs

/** The time allowed for SIGKILL to take effect on a busy machine. */
const KILL_MS = 5_000
/** The rates of two clocks may differ by this fraction while one is being slewed. chrony's limit is 8.3 %. */
const DRIFT = 0.1

/** The silence, counted from when the node was declared dead, after which the pod has certainly stopped. */
export const silenceOfEndMs = ({ stopAfterMs, graceMs }: PodLease): number =>
  Math.ceil((stopAfterMs + graceMs) * (1 + DRIFT)) + KILL_MS

/** Whether the pod's node is unreachable and may not have stopped the pod yet. */
export const mayHoldLease = ({ lease }: Pick<Pod, 'lease'>, { state, silentMs = 0 }: Node): boolean =>
  lease !== undefined && state !== 'alive' && silentMs < silenceOfEndMs(lease)

/**
 * The silence of a pod's node after which the pod may be replaced. 0 means at once. Infinity means not until the node
 * returns or is removed.
 */
export const silenceNeededMs = (
  { workloads }: Pick<State, 'workloads'>,
  pod: Pick<Pod, 'workload' | 'lease'>,
  { state }: Pick<Node, 'state'>,
): number => {
  const endMs = pod.lease === undefined ? 0 : silenceOfEndMs(pod.lease)
  // `replaceAfterMs` applies only to dead nodes: an operator who removes a node wants its pods rescheduled.
  const replaceMs =
    state === 'dead' ? workloads.get(pod.workload)?.spec.unreachable?.replaceAfterMs : undefined
  return Math.max(endMs, replaceMs === null ? Number.POSITIVE_INFINITY : (replaceMs ?? 0))
}

/** Whether the pod cannot be replaced yet, because its node has not been unreachable for long enough. */
export const waitsForSilence = (state: Pick<State, 'nodes' | 'workloads'>, pod: Pod): boolean => {
  const node = state.nodes.get(pod.node)!
  return node.state !== 'alive' && (node.silentMs ?? 0) < silenceNeededMs(state, pod, node)
}

/** Formats the pending reason of a slot that waits for fencing. The reason is stored, so it contains no countdown. */
export const fencingReason = (state: Pick<State, 'nodes' | 'workloads'>, pod: Pod): string => {
  const node = state.nodes.get(pod.node)!
  const neededMs = silenceNeededMs(state, pod, node)
  const until = Number.isFinite(neededMs)
    ? `may start elsewhere ${formatSeconds(neededMs)} after the loss`
    : 'waits until that node is back or removed (unreachable.replaceAfter: never)'
  return `node ${node.name} has no contact: ${slotKey(pod.workload, pod.slot)} ${until}`
}

/**
 * Formats a countdown such as `Node ash has no contact: db.1 may start elsewhere in 23 s.` It is approximate, because
 * the leader counts by its own clock.
 */
export const explainFencing = (
  state: Pick<State, 'nodes' | 'workloads'>,
  pod: Pod,
  nowMs: number,
): string => {
  const node = state.nodes.get(pod.node)!
  const neededMs = silenceNeededMs(state, pod, node)
  const elapsedMs = Math.max(node.silentMs ?? 0, Math.min(neededMs, nowMs - node.stateChangedAtMs))
  const until = Number.isFinite(neededMs)
    ? `may start elsewhere in ${formatSeconds(Math.max(1, neededMs - elapsedMs))}`
    : `waits until ${node.name} is back, or until: tutti node rm ${node.name}`
  return `Node ${node.name} has no contact: ${slotKey(pod.workload, pod.slot)} ${until}.`
}

const formatSeconds = (ms: number): string => `${Math.ceil(ms / 1_000)} s`

/**
 * Returns the next silence threshold at which a pod of an unreachable node can be replaced, so that the leader knows
 * when to record it. Null if no pod waits for a finite time beyond the recorded `silentMs`.
 */
export const nextSilenceMs = (
  state: Pick<State, 'nodes' | 'workloads'>,
  node: Node,
  pods: readonly Pod[],
): number | null => {
  if (node.state === 'alive') return null
  const { silentMs = 0 } = node
  const needed = pods
    .flatMap(pod => {
      if (!waitsForNode(state, pod)) return silenceNeededMs(state, pod, node)
      // A pod with volumes waits for a promotion or a restore. A user may request one as soon as its lease has expired.
      return pod.lease === undefined ? [] : [silenceOfEndMs(pod.lease), silenceNeededMs(state, pod, node)]
    })
    .filter(ms => ms > silentMs && Number.isFinite(ms))
  return needed.length === 0 ? null : Math.min(...needed)
}
