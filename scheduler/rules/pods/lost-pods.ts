/**
 * Pods whose termination no node will report, because their node is dead, has left, or cannot learn of them. The leader
 * marks them as lost.
 */

import type { Node } from '../../model/node.ts'
import type { Pod } from '../../model/pod.ts'
import type { State } from '../../state/state.ts'
import { diskMessage, isStranded } from '../nodes/disk.ts'
import { awaitsActivation, waitsForNode } from '../workloads/volumes.ts'
import { waitsForSilence } from './lease.ts'
import { mayRunOn, mustRunOnce } from './stopped-node.ts'

/** Returns why the pod should be marked as lost, or null if it should not. */
export const lossReason = (state: State, pod: Pod): string | null => {
  const node = state.nodes.get(pod.node)!
  if (node.state === 'alive')
    return isStranded(pod, node) && !mustStay(state, pod) ? strandedReason(node) : null
  if ((waitsForNode(state, pod) && !isSuperseded(state, pod)) || waitsForSilence(state, pod)) return null
  if (pod.lease === undefined && mayRunOn(state, pod)) return null
  return `node ${node.name} ${node.state === 'left' ? 'has left' : 'is dead'}`
}

/** Whether a promotion or restore has replaced the pod's files, and waits only for the pod, which its lease stops. */
const isSuperseded = (state: State, { lease, volumes = [] }: Pod): boolean =>
  lease !== undefined && volumes.some(name => awaitsActivation(state, name))

/**
 * Whether a pod must wait for a node with a disk problem. The pod may have started meanwhile, and it either must not
 * run twice or needs a volume or containers that no other node has.
 */
const mustStay = (state: State, pod: Pod): boolean =>
  pod.volumes !== undefined || pod.resumes !== undefined || pod.lease !== undefined || mustRunOnce(state, pod)

const strandedReason = ({ name, diskProblem }: Node): string =>
  `node ${name} could not start it: ${diskMessage(diskProblem!)}`

/** Whether the node can have pods that should be marked as lost. */
export const mayHaveLost = ({ state, diskProblem }: Node): boolean =>
  state !== 'alive' || diskProblem !== undefined
