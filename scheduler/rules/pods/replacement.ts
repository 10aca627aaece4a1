/**
 * Which pods of a slot (one replica, such as `web.2`) must be replaced, and when the replacement may start while the
 * old pod still runs. The planner and `apply` share these rules.
 */
import { isOwner } from '../../model/lifecycle.ts'
import type { Node, NodeId } from '../../model/node.ts'
import type { Pod } from '../../model/pod.ts'
import type { Revision, Workload, WorkloadSpec } from '../../model/workload.ts'
import type { State } from '../../state/state.ts'
import { nodeMatcher } from '../nodes/match.ts'

/**
 * Whether the pod has an outdated template. `resumed` lists older generations whose template is current again after a
 * rollback.
 */
export const isOutdated = (
  { generation }: Pick<Pod, 'generation'>,
  workload: Pick<Workload, 'generation' | 'resumed'>,
): boolean => generation !== workload.generation && workload.resumed?.includes(generation) !== true

/**
 * Returns the pod template and restart policy of one generation. Null if the workload was removed, or recreated under
 * the same name. The pods of such a generation are stopping.
 */
export const revisionOf = (workload: Workload | undefined, generation: number): Revision | null => {
  if (workload?.generation !== generation)
    return workload?.past.find(past => past.generation === generation) ?? null
  return { generation, pod: workload.spec.pod, restart: workload.spec.restart }
}

/**
 * Returns the workload with the template and restart policy of another generation, and all other fields current. Null
 * if that generation's template is no longer stored.
 */
export const inGeneration = (workload: Workload, generation: number): Workload | null => {
  if (generation === workload.generation) return workload
  const revision =
    revisionOf(workload, generation) ??
    workload.versions?.find(version => version.generation === generation)?.spec
  if (revision === undefined) return null
  const { resumed: _, ...row } = workload
  return { ...row, generation, spec: { ...row.spec, pod: revision.pod, restart: revision.restart } }
}

/** Whether pods must move off the node. A dead node does not count: its pods are marked as lost instead. */
export const isDrained = (node: Node): boolean => node.state === 'alive' && !node.schedulable

/**
 * Whether the workload's constraints no longer allow the pod's node, because the constraints or the node's labels or
 * taints have changed since placement. Batch pods are never moved for this reason.
 */
export const isMisplaced = ({ spec }: Workload, node: Node): boolean =>
  spec.kind !== 'batch' && node.state === 'alive' && !nodeMatcher(spec)(node)

/** Returns the target node if the pod moves only for rebalancing, or else null. */
export const targetOfMove = (pod: Pod, workload: Workload, node: Node): NodeId | null =>
  pod.movesTo === undefined || isOutdated(pod, workload) || isDrained(node) || isMisplaced(workload, node)
    ? null
    : pod.movesTo

/**
 * Whether an update may start a replacement before it stops the old pod (surge). Batches and ordered workloads never
 * do.
 */
export const mayOverlap = ({ spec }: Workload): boolean => {
  const { order, surge = order === 'start-first' ? 1 : 0, blueGreen = false } = spec.update
  return spec.kind !== 'batch' && !spec.ordered && (surge > 0 || blueGreen || allowsNoUnavailable(spec))
}

/** With `maxUnavailable: 0`, a pod may stop only once its replacement is ready. */
const allowsNoUnavailable = ({ maxUnavailable, maxUnavailablePercent }: WorkloadSpec): boolean =>
  (maxUnavailablePercent ?? maxUnavailable) === 0

/**
 * Whether a replacement may start while `pod` still runs in its slot. That is allowed in a start-first update of an
 * outdated or misplaced pod, and when a service's pod moves because of a drain or rebalancing. Otherwise `pod` must
 * stop first. It always must if it has a volume or a fencing lease, because two pods must not write or run at once.
 */
export const canRunAlongside = (pod: Pod, workload: Workload, nodes: State['nodes']): boolean => {
  const node = nodes.get(pod.node)!
  if (!isOwner(pod) || pod.volumes !== undefined || pod.lease !== undefined) return false
  if (workload.spec.kind === 'service' && (isDrained(node) || pod.movesTo !== undefined))
    return !workload.spec.ordered
  // With `keepContainers`, both pods would share the same containers.
  if (workload.spec.pod.keepContainers || !mayOverlap(workload)) return false
  return isOutdated(pod, workload) || isMisplaced(workload, node)
}
