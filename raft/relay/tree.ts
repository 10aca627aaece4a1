// The tree along which relays forward the log to learners, and the choice of a learner's position in that tree.
import type { NodeId } from '../saved.ts'

/** A possible upstream. */
export type TreeNode = {
  readonly id: NodeId
  /** The node that this one pulls from. Null if the leader replicates to it directly. */
  readonly upstream: NodeId | null
  /** True if the node is responsive and up to date, as far as the leader knows. */
  readonly isFit: boolean
}

export type TreePosition = {
  /** The upstreams in failover order. */
  readonly upstreams: readonly NodeId[]
  /** Hops from the leader. 2 for a node below a direct peer. */
  readonly depth: number
}

/** The maximum number of fallback upstreams. */
const SPARES_MAX = 2

/**
 * Chooses the shallowest healthy node with fewer than `fanOut` downstreams, preferring the least loaded. The fallbacks
 * are direct peers of the leader. They pull from no other node, so they cannot create a cycle. Returns null if the tree
 * is full.
 */
export const placeInTree = (
  nodes: readonly TreeNode[],
  learner: NodeId,
  fanOut: number,
): TreePosition | null => {
  const tree = new Map(nodes.map(node => [node.id, node]))
  const loads = new Map<NodeId, number>()
  for (const { upstream } of nodes) if (upstream !== null) loads.set(upstream, (loads.get(upstream) ?? 0) + 1)
  const loadOf = (id: NodeId): number => loads.get(id) ?? 0
  const fit = nodes
    .filter(({ id, isFit }) => isFit && id !== learner)
    .map(({ id }) => ({ id, depth: depthOf(tree, id, learner), load: loadOf(id) }))
    .filter(({ depth }) => Number.isFinite(depth))
    .sort((a, b) => a.depth - b.depth || a.load - b.load || (a.id < b.id ? -1 : 1))
  const first = fit.find(({ load }) => load < fanOut)
  if (first === undefined) return null
  const spares = fit.filter(({ id, depth }) => depth === 1 && id !== first.id)
  // Spreads the downstreams of a dead relay over several spares.
  const start = spares.length === 0 ? 0 : nodes.length % spares.length
  const rotated = [...spares.slice(start), ...spares.slice(0, start)].slice(0, SPARES_MAX)
  return { upstreams: [first.id, ...rotated.map(({ id }) => id)], depth: first.depth + 1 }
}

/** Hops from the leader. Infinite if the node is in a cycle, is below `learner`, or has no known path. */
const depthOf = (tree: ReadonlyMap<NodeId, TreeNode>, id: NodeId, learner: NodeId): number => {
  let depth = 1
  for (let node = tree.get(id); node !== undefined && node.id !== learner; depth += 1) {
    if (node.upstream === null) return depth
    if (depth > tree.size) break
    node = tree.get(node.upstream)
  }
  return Number.POSITIVE_INFINITY
}
