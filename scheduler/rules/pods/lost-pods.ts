/** Pods whose end no node will report, because their node is gone or cannot learn of them. The leader marks them as lost. */

import type { Node } from '../../model/node.ts'
import type { Pod } from '../../model/pod.ts'
import type { State } from '../../state/state.ts'
import { diskWords, isStranded } from '../nodes/disk.ts'
import { waitsForNode } from '../workloads/volumes.ts'
import { waitsForSilence } from './lease.ts'
import { mayRunOn, mustRunOnce } from './stopped-node.ts'

/** Null: the pod is not lost. */
export const whyGivenUp = (state: State, pod: Pod): string | null => {
  const node = state.nodes.get(pod.node)!
  if (node.state === 'alive') return isStranded(pod, node) && !mustStay(state, pod) ? whyStranded(node) : null
  if (waitsForNode(state, pod) || waitsForSilence(state, pod)) return null
  if (pod.lease === undefined && mayRunOn(state, pod)) return null
  return `node ${node.name} ${node.state === 'left' ? 'has left' : 'is dead'}`
}

/** It may have started meanwhile. No other node has its volume or containers, so waiting costs nothing. */
const mustStay = (state: State, pod: Pod): boolean =>
  pod.volumes !== undefined || pod.resumes !== undefined || pod.lease !== undefined || mustRunOnce(state, pod)

const whyStranded = ({ name, diskProblem }: Node): string =>
  `node ${name} could not start it: ${diskWords(diskProblem!)}`

/** Nodes that may hold such pods. */
export const mayHaveLost = ({ state, diskProblem }: Node): boolean =>
  state !== 'alive' || diskProblem !== undefined
