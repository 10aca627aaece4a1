/**
 * Determines which pods of a node need a lease, and whether a renewal allows a pod to run. Pure; `lease.actor.ts`
 * renews the leases.
 */
import {
  isEnded,
  type NodeId,
  type Pod,
  type PodId,
  type PodLease,
  type State,
} from '../../scheduler/index.ts'
import type { PodKey } from '../runtime/runtime.ts'
import { keyIdOf, podKeyOf } from './assignments/assignments.ts'

export type LeasedPod = { readonly key: PodKey; readonly lease: PodLease }

/**
 * A renewal that the guard (the watchdog that stops expired pods) has acknowledged for `pods`. These pods may start and
 * run until their lease expires, counted from `contactAtMs` on the guard's clock.
 */
export type Renewal = { readonly contactAtMs: number; readonly pods: ReadonlySet<PodId> }

export const isLeaseValid = (pod: Pod, renewal: Renewal | null, nowMs: number): boolean =>
  renewal?.pods.has(keyIdOf(pod)) === true && nowMs < renewal.contactAtMs + (pod.lease?.stopAfterMs ?? 0)

/**
 * A pod holds its lease from before its first container starts until its last container exits, even if its replicated
 * state is already terminal.
 */
export const findLeasedPods = (
  state: State,
  node: NodeId,
  actors: ReadonlyMap<PodId, { readonly pod: Pod; readonly hasEnded: boolean }>,
): readonly LeasedPod[] => {
  const cluster = state.cluster?.id
  const pods = new Map([...actors.values()].map(({ pod }) => [pod.id, pod]))
  for (const id of state.podsByNode.get(node) ?? []) {
    const row = state.pods.get(id)
    if (row !== undefined && !isEnded(row.state)) pods.set(id, row)
  }
  return [...pods.values()].flatMap(pod =>
    pod.lease === undefined || actors.get(pod.id)?.hasEnded || cluster === undefined
      ? []
      : [{ key: podKeyOf(cluster, pod), lease: pod.lease }],
  )
}
