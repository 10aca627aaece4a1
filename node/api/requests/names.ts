/** Looks up the cluster, nodes and workloads by name, and node names by id. */
import { type Cluster, type Node, type NodeId, namespaceOf, type State } from '../../../scheduler/index.ts'
import { conflict, notFound } from '../../diagnostics/errors.ts'
import { nearest } from '../manifests/nearest.ts'

const ID_CHARACTERS_SHOWN = 12

/**
 * Finds a node by name or id. If several nodes have the name, prefers the one that is still a member. Throws
 * E_NOT_FOUND with a suggestion.
 */
export const requireNode = (state: State, name: string): Node => {
  const byId = state.nodes.get(name as NodeId)
  if (byId !== undefined) return byId
  const named = [...state.nodes.values()].filter(node => node.name === name)
  const found = named.find(node => node.state !== 'left') ?? named.at(-1)
  if (found !== undefined) return found
  const names = [...state.nodes.values()].filter(node => node.state !== 'left').map(node => node.name)
  const guess = nearest(name, names)
  throw notFound({
    message: `there is no node "${name}"`,
    why: names.length === 0 ? 'the cluster has no nodes yet' : `the cluster has ${listed(names)}`,
    try: guess === null ? 'tutti nodes' : `did you mean "${guess}"?`,
    facts: { node: name, ...(guess === null ? {} : { guess }) },
  })
}

/** Returns the node's name, or the end of its id if the node is not in the state yet. */
export const nameOfNode = (state: State, id: string): string =>
  state.nodes.get(id as NodeId)?.name ?? id.slice(-ID_CHARACTERS_SHOWN)

/** Throws E_CONFLICT if this node has not created or joined a cluster yet. */
export const requireCluster = ({ cluster }: State): Cluster => {
  if (cluster !== null) return cluster
  throw conflict({ message: 'this node belongs to no cluster yet', try: 'tutti status' })
}

const NAMES_LISTED_MAX = 10

/** Formats a list of names and truncates a long one, as in `ash, birch and 3 more`. */
export const listed = (names: readonly string[]): string => {
  const rest = names.length - NAMES_LISTED_MAX
  const shown = names.slice(0, NAMES_LISTED_MAX).join(', ')
  return rest > 0 ? `${shown} and ${rest} more` : shown
}

/**
 * Returns the workload name closest to a mistyped one. Only the same namespace is searched, so that other namespaces
 * stay hidden. `more` adds further candidates.
 */
export const nearestWorkload = (input: string, state: State, more: Iterable<string> = []): string | null => {
  const namespace = namespaceOf(input)
  const names = [...state.workloads.keys()].filter(name => namespaceOf(name) === namespace)
  return nearest(input, [...names, ...more])
}
