/** What a full or failed disk of a node means for its pods. Planning and `apply` share it. */
import type { DiskProblem, Node } from '../../model/node.ts'
import type { Pod } from '../../model/pod.ts'

const WORDS: Readonly<Record<DiskProblem, string>> = {
  full: 'its disk is full',
  failed: 'its disk takes no writes',
  images: 'its disk for images is full',
}

export const diskWords = (problem: DiskProblem): string => WORDS[problem]

/** The pod waits on a node that may never learn of it, because its disk cannot store new log entries. */
export const isStranded = (
  { state }: Pick<Pod, 'state'>,
  node: Pick<Node, 'state' | 'diskProblem'>,
): boolean =>
  state === 'assigned' &&
  node.state === 'alive' &&
  (node.diskProblem === 'full' || node.diskProblem === 'failed')
