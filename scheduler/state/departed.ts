/** Tombstones of nodes that have left. Such nodes cannot rejoin, even after their rows are deleted. */
import type { Node, NodeId } from '../model/node.ts'
import type { State } from './state.ts'

/** Returns null if the node is unknown or has not left. */
export const departedOf = (state: State, id: NodeId): Pick<Node, 'id' | 'name'> | null => {
  const node = state.nodes.get(id)
  if (node) return node.state === 'left' ? node : null
  const name = state.departed.get(id)
  return name === undefined ? null : { id, name }
}
