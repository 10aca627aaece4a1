/**
 * A node announces in the log that its program stops, and its pods run on. They stay assigned to it for a while. So a restart or an
 * upgrade moves no pod and does not count as a loss. Pure.
 */
import type { Node } from '../../model/node.ts'
import type { Pod } from '../../model/pod.ts'
import type { State } from '../../state/state.ts'
import { revisionOf } from './replacement.ts'

/** A restart takes seconds, and an upgrade up to a minute. If the machine was switched off instead, its pods wait for this time. */
export const KEEP_PODS_MS = 60_000
/** The limit for commands. It must be the same in all programs, even if their own grace differs. */
export const KEEP_PODS_MS_MAX = 3_600_000

/** Milliseconds that its pods stay assigned to it. Null: it has not announced a stop, or was declared dead since. */
export const podsKeptMsOf = (
  { state, stopped }: Pick<Node, 'state' | 'stopped'>,
  nowMs: number,
): number | null =>
  stopped === undefined || state !== 'alive'
    ? null
    : Math.max(0, Math.min(stopped.keepPodsMs, stopped.atMs + stopped.keepPodsMs - nowMs))

/** `stopped: its pods are kept for 42 s more`. */
export const stoppedWords = (leftMs: number): string =>
  `stopped: its pods are kept for ${Math.ceil(leftMs / 1_000)} s more`

/**
 * A batch pod that must not run twice, on a node that was stopped and has not returned. Its container probably runs on. So it is not
 * lost until the node returns and reports its end, or is removed.
 */
export const mayRunOn = (tables: Pick<State, 'nodes' | 'workloads'>, pod: Pod): boolean => {
  const { state, stopped } = tables.nodes.get(pod.node)!
  return state === 'dead' && (stopped?.keepPodsMs ?? 0) > 0 && mustRunOnce(tables, pod)
}

/** A batch with `restart: never`. */
export const mustRunOnce = ({ workloads }: Pick<State, 'workloads'>, pod: Pod): boolean => {
  const workload = workloads.get(pod.workload)
  return workload?.spec.kind === 'batch' && revisionOf(workload, pod.generation)?.restart.policy === 'never'
}
