/**
 * Whether a workload lost a ready pod after a plan was made that stops another one. Its budget may not allow the stop any more. So the
 * next plan decides again.
 */
import { isOwner, isReady } from '../../model/lifecycle.ts'
import type { Pod, PodState } from '../../model/pod.ts'
import { isResting, isWantedSlot } from '../../model/slots.ts'
import { podsOfSlot, podsOfWorkload, type Tables } from '../../state/tables.ts'
import { isOldEntry } from '../protocol.ts'

/** States before the first ready one. A pod in them was missing already. */
const NOT_YET_READY: ReadonlySet<PodState> = new Set(['assigned', 'preparing', 'starting'])

/**
 * The pod that is missing since; undefined: there is none, or the stop takes nothing from the workload. `known`: by workload, for further
 * pods of the same plan.
 */
export const lostSince = (
  tables: Tables,
  pod: Pod,
  basedOnIndex: number,
  known: Map<string, Pod | undefined>,
): Pod | undefined => {
  const { workload: name, slot } = pod
  const workload = tables.workloads.get(name)
  const serves = (one: Pod): boolean =>
    isOwner(one) && isReady(one) && tables.nodes.get(one.node)!.state === 'alive'
  if (isOldEntry(tables) || workload === undefined || isResting(workload) || !serves(pod)) return undefined
  if (workload.spec.kind !== 'global' && !isWantedSlot(workload, slot)) return undefined
  if (podsOfSlot(tables, name, slot).some(other => other !== pod && serves(other))) return undefined
  if (!known.has(name)) {
    const isLost = (other: Pod): boolean =>
      !serves(other) &&
      !NOT_YET_READY.has(other.state) &&
      Math.max(other.modifiedIndex, tables.nodes.get(other.node)!.modifiedIndex) > basedOnIndex
    known.set(name, podsOfWorkload(tables, name).find(isLost))
  }
  return known.get(name)
}
