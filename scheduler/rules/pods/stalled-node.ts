/**
 * Stalled nodes. A node is stalled while its daemon does not respond, but its machine still accepts TCP connections.
 * Its pods most likely run on, so the leader waits for the stall timeout before it declares the node dead. Even then a
 * service's pod is marked as lost only once its replacement is ready, so that a node that returns earlier keeps it. Pure.
 */
import type { Cluster } from '../../model/access.ts'
import { isOwner, isReady } from '../../model/lifecycle.ts'
import type { Node } from '../../model/node.ts'
import type { Pod } from '../../model/pod.ts'
import { isDesiredSlot, isDormant } from '../../model/slots.ts'
import type { State } from '../../state/state.ts'
import { podsOfSlot } from '../../state/tables.ts'
import { isOneOff } from '../workloads/one-off.ts'
import { isOutdated } from './replacement.ts'

/** As long as the grace period of a restart, during which the daemon is absent too. */
export const STALL_TIMEOUT_MS_DEFAULT = 60_000
/**
 * A hung daemon must be declared dead in the end. Also, the probes of a longer stall could fill the daemon's listen
 * backlog, which would end the wait anyway.
 */
export const STALL_TIMEOUT_MS_MAX = 600_000

/** How long a stalled node stays alive. With 0, it is declared dead as quickly as an unplugged one. */
export const stallTimeoutMsOf = (cluster: Pick<Cluster, 'stallTimeoutMs'> | null): number =>
  cluster?.stallTimeoutMs ?? STALL_TIMEOUT_MS_DEFAULT

export const isStallTimeout = (value: unknown): value is number =>
  typeof value === 'number' && Number.isInteger(value) && value >= 0 && value <= STALL_TIMEOUT_MS_MAX

/**
 * Whether a replacement may start before the pod is marked as lost, because its node was declared dead after a stall.
 * Never for a pod with a lease or a volume, which must not run twice. The planner and `apply` share this rule.
 */
export const mayOutliveNode = (pod: Pod, { state, stalled }: Node): boolean =>
  state === 'dead' && stalled === true && pod.lease === undefined && pod.volumes === undefined

/**
 * Whether marking the pod as lost is deferred until its slot has a ready pod elsewhere. That is for ready pods of plain
 * services only: a slot of any other workload must not have two pods.
 */
export const awaitsReplacement = (state: State, pod: Pod): boolean => {
  if (!mayOutliveNode(pod, state.nodes.get(pod.node)!) || !isOwner(pod) || !isReady(pod)) return false
  const workload = state.workloads.get(pod.workload)
  if (workload === undefined || isDormant(workload) || isOutdated(pod, workload)) return false
  const { kind, ordered, pod: template } = workload.spec
  if (kind !== 'service' || ordered || template.keepContainers || isOneOff(template)) return false
  // A Mesos framework replaces its tasks itself, once it has learned that they are lost.
  if (workload.owner?.startsWith('framework/') || !isDesiredSlot(workload, pod.slot)) return false
  return !podsOfSlot(state, pod.workload, pod.slot).some(
    other => isOwner(other) && isReady(other) && state.nodes.get(other.node)!.state === 'alive',
  )
}
