/** How long a node has had no contact. Its pods with a lease have ended once that is long enough. */
import type { Command, Refusal } from '../../state/commands.ts'
import type { Tables } from '../../state/tables.ts'
import { refuse } from '../step.ts'

type Fence = Extract<Command, { type: 'node/Fence' }>

/** Refused when the node had contact since the leader began to count. */
export const fenceNode = (tables: Tables, { id, sinceMs, silentMs }: Fence): Refusal | null => {
  const node = tables.nodes.get(id)
  if (!node) return refuse('E_NOT_FOUND', 'there is no such node', { node: id })
  if (!Number.isInteger(silentMs) || silentMs < 0)
    return refuse('E_INVALID', 'a silence is a whole number of milliseconds', { node: id })
  if (node.state === 'alive' || node.stateChangedAtMs !== sinceMs)
    return refuse('E_CONFLICT', `node ${node.name} had contact meanwhile`, { node: id })
  // `modifiedIndex` stays as it is: this is no event.
  if (silentMs > (node.silentMs ?? 0)) tables.nodes.set(id, { ...node, silentMs })
  return null
}
