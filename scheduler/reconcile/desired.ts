/** Computes how many pods a workload should have now, and which of its slots are finished. */

import { isEnded, isOwner } from '../model/lifecycle.ts'
import type { Node } from '../model/node.ts'
import type { Pod } from '../model/pod.ts'
import { isDesiredSlot, isDormant } from '../model/slots.ts'
import type { Workload } from '../model/workload.ts'
import { compareText } from '../primitives/canonical.ts'
import { nodeMatcher } from '../rules/nodes/match.ts'
import { repellingTaint } from '../rules/nodes/taints.ts'
import { nextStartOf } from '../rules/slots/next-start.ts'
import { groupBySlot, viewSlot } from '../rules/slots/slot-view.ts'
import type { State } from '../state/state.ts'
import { podsOfNode, podsOfWorkload } from '../state/tables.ts'

/**
 * Returns the nodes that should run a pod of a global workload, sorted by id. A `no-schedule` taint does not evict a
 * pod that is already running.
 */
export const desiredNodes = (state: State, workload: Pick<Workload, 'spec'>): readonly Node[] => {
  const { name, place } = workload.spec
  const matches = nodeMatcher(workload.spec)
  const hasPod = (node: Node): boolean =>
    podsOfNode(state, node.id).some(pod => pod.workload === name && isOwner(pod))
  return [...state.nodes.values()]
    .filter(node => node.state === 'alive' && node.schedulable && matches(node))
    .filter(node => repellingTaint(node, place, ['no-schedule']) === undefined || hasPod(node))
    .sort((a, b) => compareText(a.id, b.id))
}

/** Returns the desired number of pods. For a global workload, this is the number of matching nodes. */
export const countDesired = (
  state: State,
  workload: Pick<Workload, 'spec' | 'stopped' | 'isAsleep'>,
): number => {
  if (isDormant(workload)) return 0
  return workload.spec.kind === 'global' ? desiredNodes(state, workload).length : workload.spec.count
}

/** The final result of a slot, and its last pod. */
export type SlotEnd = { readonly as: 'succeeded' | 'failed'; readonly last: Pod }

/** Returns the results of the desired slots that stay vacant because the restart policy allows no more pods. */
export const slotEndsOf = (state: State, workload: Workload): readonly SlotEnd[] => {
  const { kind, name } = workload.spec
  if (isDormant(workload)) return []
  const nodes = kind === 'global' ? new Set(desiredNodes(state, workload).map(({ id }) => id)) : null
  const ends: SlotEnd[] = []
  for (const [slot, pods] of groupBySlot(podsOfWorkload(state, name))) {
    const last = pods.at(-1)!
    const isWanted = nodes === null ? isDesiredSlot(workload, slot) : nodes.has(last.node)
    if (!isWanted || pods.some(pod => !isEnded(pod.state))) continue
    const view = viewSlot(state, workload, { slot, pin: null, pods })
    const next = nextStartOf(state, view.version, view, 0)
    if (next.type === 'done') ends.push({ as: next.as, last })
  }
  return ends
}
