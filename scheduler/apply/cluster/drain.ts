/**
 * Drains and reactivates nodes. The leader may drain an unhealthy node automatically, and reactivates it
 * when it has recovered. Only an operator can end an operator's drain.
 */

import type { Node } from '../../model/node.ts'
import { isDrainOverridden } from '../../rules/nodes/drain-override.ts'
import { NOTICE_MS_MAX } from '../../rules/pods/termination-notice.ts'
import type { Command, Refusal } from '../../state/commands.ts'
import type { Tables } from '../../state/tables.ts'
import { isOldEntry } from '../protocol.ts'
import { type ApplyContext, refuse } from '../step.ts'
import { findNode } from './nodes.ts'

type Drain = Extract<Command, { type: 'node/Drain' }>
type Activate = Extract<Command, { type: 'node/Activate' }>

export const drainNode = (
  tables: Tables,
  { id, ailing, withinMs }: Drain,
  step: ApplyContext,
): Refusal | null => {
  const found = findNode(tables, id)
  if ('refusal' in found) return found.refusal
  const { node } = found
  if (withinMs !== undefined) return recordNotice(tables, node, withinMs, step)
  if (ailing !== undefined && isDrainOverridden(node, step.atMs))
    return refuse('E_CONFLICT', `an operator has just given ${node.name} work again`, { node: id })
  if (!node.schedulable) return ailing === undefined ? takeOver(tables, node, step) : null
  const time = isOldEntry(tables) ? {} : { ailedAtMs: step.atMs }
  const reason = ailing === undefined ? {} : { ailing, ...time }
  tables.nodes.set(id, { ...node, ...reason, schedulable: false, modifiedIndex: step.index })
  return null
}

/** Records a termination notice, as for a spot instance. A later notice replaces an earlier one. */
const recordNotice = (
  tables: Tables,
  { ailing: _, ...node }: Node,
  withinMs: number,
  step: ApplyContext,
): Refusal | null => {
  if (!(Number.isInteger(withinMs) && withinMs >= 0 && withinMs <= NOTICE_MS_MAX))
    return refuse('E_INVALID', `a machine vanishes within 0 to ${NOTICE_MS_MAX} ms, not ${withinMs}`, {
      withinMs,
    })
  const vanishes = { sinceMs: step.atMs, atMs: step.atMs + withinMs }
  tables.nodes.set(node.id, { ...node, vanishes, schedulable: false, modifiedIndex: step.index })
  return null
}

/**
 * Turns an automatic drain into an operator's drain. An automatic drain stops a pod only if it has a replacement,
 * whereas an operator's drain must empty the node.
 */
const takeOver = (tables: Tables, { ailing, ...node }: Node, step: ApplyContext): Refusal | null => {
  if (ailing === undefined || isOldEntry(tables)) return null
  tables.nodes.set(node.id, { ...node, modifiedIndex: step.index })
  return null
}

export const activateNode = (
  tables: Tables,
  { id, atMs, recovered }: Activate,
  step: ApplyContext,
): Refusal | null => {
  const found = findNode(tables, id)
  if ('refusal' in found) return found.refusal
  if (found.node.schedulable) return null
  const { ailing, vanishes: _, ...node } = found.node
  if (recovered && ailing === undefined)
    return refuse('E_CONFLICT', `an operator has drained ${node.name}`, { node: id })
  const trust = ailing === undefined || recovered ? {} : { trustedAtMs: atMs }
  tables.nodes.set(id, { ...node, ...trust, schedulable: true, modifiedIndex: step.index })
  return null
}
