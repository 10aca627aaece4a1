/** Chooses the node that holds a repository of the built-in target. Pure. */
import { createHash } from 'node:crypto'
import type { Node, NodeId, State } from '../../../scheduler/index.ts'

type Request = {
  /** The node that has the data. */
  readonly source: NodeId
  readonly path: string
  /** The nodes that have the repository. Their next backup is incremental, so only another zone outranks them. */
  readonly holders: readonly NodeId[]
  /** The nodes on which a backup has recently failed for lack of space. */
  readonly full: readonly NodeId[]
}

/**
 * Rendezvous hashing breaks ties. The result is `source` only in a cluster of one node, and null if there are other
 * nodes but none is usable.
 */
export const chooseHolder = (
  { nodes }: Pick<State, 'nodes'>,
  { source, path, holders, full }: Request,
): NodeId | null => {
  const others = [...nodes.values()].filter(({ id, state }) => id !== source && state !== 'left')
  if (others.length === 0) return source
  const zone = nodes.get(source)?.labels.zone
  const rank = (node: Node): string => {
    const drawbacks = [
      node.diskProblem !== undefined || full.includes(node.id),
      node.vanishes !== undefined,
      node.labels.zone === zone,
      !holders.includes(node.id),
      !node.schedulable,
    ]
    return drawbacks.map(Number).join('') + createHash('sha256').update(`${path} ${node.id}`).digest('hex')
  }
  const ranked = others
    .filter(({ state, stopped, stalled }) => state === 'alive' && !stopped && !stalled)
    .map(node => ({ id: node.id, rank: rank(node) }))
  return ranked.sort((a, b) => (a.rank < b.rank ? -1 : 1))[0]?.id ?? null
}
