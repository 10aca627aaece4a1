/**
 * Container reuse (`keepContainers`): the next pod of a slot (one replica, such as `web.2`) restarts the containers of
 * the previous pod, with their files, as `docker start` does. The planner and `apply` share these rules.
 */
import type { NodeId } from '../../model/node.ts'
import type { Pod } from '../../model/pod.ts'
import type { Workload } from '../../model/workload.ts'
import type { State } from '../../state/state.ts'
import { podsOfSlot } from '../../state/tables.ts'
import { lossReason } from './lost-pods.ts'
import { isMisplaced } from './replacement.ts'

/** Returns the slot's last pod if its containers were created from the current template, or else null. */
const lastOf = (state: State, workload: Workload, slot: number): Pod | null => {
  const { spec, generation, keepsFrom = generation } = workload
  if (!spec.pod.keepContainers) return null
  const last = podsOfSlot(state, spec.name, slot).at(-1)
  return last && last.generation >= keepsFrom && last.generation <= generation ? last : null
}

/**
 * Returns the pod whose containers the slot's next pod can reuse on the same node. Null if the next pod gets new
 * containers.
 */
export const reusablePodOf = (state: State, workload: Workload, slot: number): Pod | null => {
  const last = lastOf(state, workload, slot)
  // The containers of a lost pod cannot be reused, because its node removes them when it returns.
  return last === null || last.state === 'lost' || lossReason(state, last) !== null ? null : last
}

/** Returns the node that has the reusable containers. Null if the next pod gets new containers, on any node. */
export const nodeOfReused = (state: State, workload: Workload, slot: number): NodeId | null => {
  const previous = reusablePodOf(state, workload, slot)
  const node = previous && state.nodes.get(previous.node)!
  if (node?.state !== 'alive' || isMisplaced(workload, node)) return null
  // Only an operator's drain discards the containers' files. An automatic drain of an unhealthy node (`ailing`) is
  // temporary.
  return node.schedulable || node.ailing !== undefined ? node.id : null
}

/** Whether the next pod cannot reuse the previous pod's containers although they may have written files. */
export const losesFiles = (state: State, workload: Workload, slot: number): boolean => {
  const last = lastOf(state, workload, slot)
  if (last === null || nodeOfReused(state, workload, slot) !== null) return false
  return last.resumes !== undefined || last.containers.some(({ runtimeId }) => runtimeId !== null)
}
