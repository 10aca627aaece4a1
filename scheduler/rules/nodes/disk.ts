/** How a node's full or failed disk affects its pods. The planner and `apply` share these rules. */
import type { DiskProblem, Node } from '../../model/node.ts'
import type { Pod } from '../../model/pod.ts'

const MESSAGES: Readonly<Record<DiskProblem, string>> = {
  full: 'its disk is full',
  failed: 'its disk takes no writes',
  images: 'its disk for images is full',
}

export const diskMessage = (problem: DiskProblem): string => MESSAGES[problem]

/**
 * Whether a pod is assigned to a node that may never learn of the assignment, because its disk cannot store new log
 * entries.
 */
export const isStranded = (
  { state }: Pick<Pod, 'state'>,
  node: Pick<Node, 'state' | 'diskProblem'>,
): boolean =>
  state === 'assigned' &&
  node.state === 'alive' &&
  (node.diskProblem === 'full' || node.diskProblem === 'failed')
