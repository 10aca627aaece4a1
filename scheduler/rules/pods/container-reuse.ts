/** Pods that go on with the containers of the one before (`keepContainers`). Planning and `apply` share the rule. */
import type { NodeId } from '../../model/node.ts'
import type { Pod } from '../../model/pod.ts'
import type { Workload } from '../../model/workload.ts'
import type { State } from '../../state/state.ts'
import { podsOfSlot } from '../../state/tables.ts'
import { whyGivenUp } from './lost-pods.ts'
import { isMisplaced } from './replacement.ts'

/** The last pod of the slot, if it has containers of this template. */
const lastOf = (state: State, workload: Workload, slot: number): Pod | null => {
  const { spec, generation, keepsFrom = generation } = workload
  if (!spec.pod.keepContainers) return null
  const last = podsOfSlot(state, spec.name, slot).at(-1)
  return last && last.generation >= keepsFrom && last.generation <= generation ? last : null
}

/** The pod whose containers the next one of the slot can have, on the same node. Null: the next one gets new containers. */
export const reusablePodOf = (state: State, workload: Workload, slot: number): Pod | null => {
  const last = lastOf(state, workload, slot)
  // The node of a lost pod removes its containers when it returns.
  return last === null || last.state === 'lost' || whyGivenUp(state, last) !== null ? null : last
}

/** Where the containers are that the next pod goes on with. Null: it gets new ones, anywhere. */
export const nodeOfReused = (state: State, workload: Workload, slot: number): NodeId | null => {
  const keeper = reusablePodOf(state, workload, slot)
  const node = keeper && state.nodes.get(keeper.node)!
  if (node?.state !== 'alive' || isMisplaced(workload, node)) return null
  // Only an operator gives up what the containers have written. A drain by the leader ends by itself.
  return node.schedulable || node.ailing !== undefined ? node.id : null
}

/** The next pod cannot have the containers of the last one, which may have written files. */
export const losesFiles = (state: State, workload: Workload, slot: number): boolean => {
  const last = lastOf(state, workload, slot)
  if (last === null || nodeOfReused(state, workload, slot) !== null) return false
  return last.resumes !== undefined || last.containers.some(({ runtimeId }) => runtimeId !== null)
}
