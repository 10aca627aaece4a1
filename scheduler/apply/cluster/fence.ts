/**
 * Fencing: records how long a node has been unreachable. Once that exceeds a pod's lease, the pod is known to have
 * stopped.
 */
import type { Command, Refusal } from '../../state/commands.ts'
import type { Tables } from '../../state/tables.ts'
import { refuse } from '../step.ts'

type Fence = Extract<Command, { type: 'node/Fence' }>

/** The command is rejected if the node has been in contact since the leader started measuring. */
export const fenceNode = (tables: Tables, { id, sinceMs, silentMs }: Fence): Refusal | null => {
  const node = tables.nodes.get(id)
  if (!node) return refuse('E_NOT_FOUND', 'there is no such node', { node: id })
  if (!Number.isInteger(silentMs) || silentMs < 0)
    return refuse('E_INVALID', 'silentMs must be a non-negative integer', { node: id })
  if (node.state === 'alive' || node.stateChangedAtMs !== sinceMs)
    return refuse('E_CONFLICT', `node ${node.name} had contact meanwhile`, { node: id })
  // `modifiedIndex` is unchanged, because this write should produce no event.
  if (silentMs > (node.silentMs ?? 0)) tables.nodes.set(id, { ...node, silentMs })
  return null
}
