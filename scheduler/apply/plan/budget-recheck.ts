/**
 * Rechecks the disruption budget. If a workload lost a ready pod after a plan was computed, stopping another pod may
 * exceed the budget. The plan is then rejected, and the next plan decides again.
 */
import { isOwner, isReady } from '../../model/lifecycle.ts'
import type { Pod, PodState } from '../../model/pod.ts'
import { isDesiredSlot, isDormant } from '../../model/slots.ts'
import { podsOfSlot, podsOfWorkload, type Tables } from '../../state/tables.ts'
import { isOldEntry } from '../protocol.ts'

/** The states before a pod can be ready. A pod in one of them was already unavailable when the plan was computed. */
const NOT_YET_READY: ReadonlySet<PodState> = new Set(['assigned', 'preparing', 'starting'])

/**
 * Returns a pod of the same workload that became unavailable after `basedOnIndex`. Returns undefined if there is none,
 * or if stopping `pod` does not reduce availability. `cache` holds the result by workload, for the other pods of the
 * same plan.
 */
export const findLost = (
  tables: Tables,
  pod: Pod,
  basedOnIndex: number,
  cache: Map<string, Pod | undefined>,
): Pod | undefined => {
  const { workload: name, slot } = pod
  const workload = tables.workloads.get(name)
  const serves = (one: Pod): boolean =>
    isOwner(one) && isReady(one) && tables.nodes.get(one.node)!.state === 'alive'
  if (isOldEntry(tables) || workload === undefined || isDormant(workload) || !serves(pod)) return undefined
  if (workload.spec.kind !== 'global' && !isDesiredSlot(workload, slot)) return undefined
  if (podsOfSlot(tables, name, slot).some(other => other !== pod && serves(other))) return undefined
  if (!cache.has(name)) {
    const isLost = (other: Pod): boolean =>
      !serves(other) &&
      !NOT_YET_READY.has(other.state) &&
      Math.max(other.modifiedIndex, tables.nodes.get(other.node)!.modifiedIndex) > basedOnIndex
    cache.set(name, podsOfWorkload(tables, name).find(isLost))
  }
  return cache.get(name)
}
