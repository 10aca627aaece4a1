/**
 * Graceful daemon shutdown. A node announces in the log that its daemon is stopping while its pods keep running. The
 * pods stay assigned to the node for a grace period, so a restart or upgrade reschedules no pod and does not count as a
 * node failure. Pure.
 */
import type { Node } from '../../model/node.ts'
import type { Pod } from '../../model/pod.ts'
import type { State } from '../../state/state.ts'
import { revisionOf } from './replacement.ts'

/**
 * The default grace period. A restart takes seconds, and an upgrade up to a minute. If the machine was switched off
 * instead, rescheduling is delayed by this time.
 */
export const KEEP_PODS_MS = 60_000
/**
 * The longest grace period that a log command may request. All versions must use the same limit, even if their defaults
 * differ.
 */
export const KEEP_PODS_MS_MAX = 3_600_000

/** Returns the remaining grace period. Null if the node has not announced a stop, or has since been declared dead. */
export const podsKeptMsOf = (
  { state, stopped }: Pick<Node, 'state' | 'stopped'>,
  nowMs: number,
): number | null =>
  stopped === undefined || state !== 'alive'
    ? null
    : Math.max(0, Math.min(stopped.keepPodsMs, stopped.atMs + stopped.keepPodsMs - nowMs))

/** Formats a status such as `stopped: its pods are kept for 42 s more`. */
export const formatStopped = (leftMs: number): string =>
  `stopped: its pods are kept for ${Math.ceil(leftMs / 1_000)} s more`

/**
 * Whether a batch pod that must not run twice is on a node whose daemon stopped and has not returned. Its container is
 * probably still running, so the pod is not marked as lost until the node returns and reports its exit, or is removed.
 */
export const mayRunOn = (tables: Pick<State, 'nodes' | 'workloads'>, pod: Pod): boolean => {
  const { state, stopped } = tables.nodes.get(pod.node)!
  return state === 'dead' && (stopped?.keepPodsMs ?? 0) > 0 && mustRunOnce(tables, pod)
}

/** Whether the pod belongs to a batch with `restart: never`. */
export const mustRunOnce = ({ workloads }: Pick<State, 'workloads'>, pod: Pod): boolean => {
  const workload = workloads.get(pod.workload)
  return workload?.spec.kind === 'batch' && revisionOf(workload, pod.generation)?.restart.policy === 'never'
}
