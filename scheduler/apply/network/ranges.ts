/** Sets the cluster's CIDR ranges, and gives each node the number that selects its pod subnet. */
import type { Node } from '../../model/node.ts'
import { nodeNumberMax, validateCidrs } from '../../rules/network/ranges.ts'
import type { Command, Refusal } from '../../state/commands.ts'
import { setCluster, type Tables } from '../../state/tables.ts'
import { refuse } from '../step.ts'
import { assignAll } from './assign.ts'

type SetNetwork = Extract<Command, { type: 'cluster/SetNetwork' }>

/** Only the first command has an effect. Several members may send it once the last member has been upgraded. */
export const setNetwork = (tables: Tables, { network }: SetNetwork): Refusal | null => {
  const { cluster } = tables
  if (!cluster) return refuse('E_NOT_FOUND', 'there is no cluster yet')
  if (cluster.network) return null
  const problem = validateCidrs(network)
  if (problem !== null) return refuse('E_INVALID', problem)
  setCluster(tables, { ...cluster, network })
  for (const node of [...tables.nodes.values()])
    if (node.state !== 'left') tables.nodes.set(node.id, withNumber(tables, node))
  assignAll(tables)
  return null
}

/**
 * Gives the node the smallest free subnet number, unless it already has one. If the range is exhausted, the node gets
 * no number, and its pods have only host ports.
 */
export const withNumber = (tables: Tables, node: Node): Node => {
  const network = tables.cluster?.network
  if (!network || node.number !== undefined) return node
  const taken = new Set([...tables.nodes.values()].map(({ number }) => number))
  for (let number = 1; number <= nodeNumberMax(network); number++)
    if (!taken.has(number)) return { ...node, number }
  return node
}
