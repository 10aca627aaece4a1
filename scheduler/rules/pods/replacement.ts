/** Which pods of a slot are replaced, and when a successor may start beside one. Planning and `apply` share these rules. */
import { isOwner } from '../../model/lifecycle.ts'
import type { Node, NodeId } from '../../model/node.ts'
import type { Pod } from '../../model/pod.ts'
import type { Revision, Workload, WorkloadSpec } from '../../model/workload.ts'
import type { State } from '../../state/state.ts'
import { nodeMatcher } from '../nodes/match.ts'

/** Of another generation than the wanted one, and with another template. */
export const isOutdated = (
  { generation }: Pick<Pod, 'generation'>,
  workload: Pick<Workload, 'generation' | 'resumed'>,
): boolean => generation !== workload.generation && workload.resumed?.includes(generation) !== true

/**
 * The template of one generation, which all of its pods have. Null when the workload was removed, or replaced by another one of the
 * same name. Such pods are stopping.
 */
export const revisionOf = (workload: Workload | undefined, generation: number): Revision | null => {
  if (workload?.generation !== generation)
    return workload?.past.find(past => past.generation === generation) ?? null
  return { generation, pod: workload.spec.pod, restart: workload.spec.restart }
}

/**
 * The workload as if that generation was the wanted one: its template and restart policy are from then, all else is as now. Null: the template
 * is known no longer.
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

/** Pods move off a drained node. Pods on a dead node are lost instead. */
export const isDrained = (node: Node): boolean => node.state === 'alive' && !node.schedulable

/**
 * The workload's constraints no longer allow the node. They, or the node's labels and taints, have changed since the pod was placed. A
 * batch pod stays where it is.
 */
export const isMisplaced = ({ spec }: Workload, node: Node): boolean =>
  spec.kind !== 'batch' && node.state === 'alive' && !nodeMatcher(spec)(node)

/** The node that it moves to for a more even load, and for no other reason; null: there is none. */
export const targetOfMove = (pod: Pod, workload: Workload, node: Node): NodeId | null =>
  pod.movesTo === undefined || isOutdated(pod, workload) || isDrained(node) || isMisplaced(workload, node)
    ? null
    : pod.movesTo

/** Whether updates start successors first, at least some of them. Pods of a batch or an ordered workload never overlap. */
export const mayOverlap = ({ spec }: Workload): boolean => {
  const { order, surge = order === 'start-first' ? 1 : 0, blueGreen = false } = spec.update
  return spec.kind !== 'batch' && !spec.ordered && (surge > 0 || blueGreen || mayMissNone(spec))
}

/** Its pods only stop when a successor is ready beside them. */
const mayMissNone = ({ maxUnavailable, maxUnavailablePercent }: WorkloadSpec): boolean =>
  (maxUnavailablePercent ?? maxUnavailable) === 0

/**
 * Whether a successor may start while `pod` still owns the slot. That is so in a start-first update of an outdated or misplaced pod, and
 * when a service moves off a drained node or for a more even load. In all other cases `pod` must end first, and always when it has a volume or a lease: two pods must not
 * write, or run.
 */
export const canRunAlongside = (pod: Pod, workload: Workload, nodes: State['nodes']): boolean => {
  const node = nodes.get(pod.node)!
  if (!isOwner(pod) || pod.volumes !== undefined || pod.lease !== undefined) return false
  if (workload.spec.kind === 'service' && (isDrained(node) || pod.movesTo !== undefined))
    return !workload.spec.ordered
  // Both would have the same containers.
  if (workload.spec.pod.keepContainers || !mayOverlap(workload)) return false
  return isOutdated(pod, workload) || isMisplaced(workload, node)
}
