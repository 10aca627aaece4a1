/** What an operator sets on a node. A restart of the node does not reset it. */

import type { Node } from '../../model/node.ts'
import { isSame } from '../../primitives/canonical.ts'
import type { Command, Refusal } from '../../state/commands.ts'
import type { Tables } from '../../state/tables.ts'
import { validateNodeSettings } from '../../validate/node.ts'
import { type ApplyContext, refuse } from '../step.ts'
import { overrideLabels } from './label-overrides.ts'
import { findNode } from './nodes.ts'

type SetNode = Extract<Command, { type: 'node/Set' }>

export const setNode = (tables: Tables, command: SetNode, step: ApplyContext): Refusal | null => {
  const { id, labels = {} } = command
  const found = findNode(tables, id)
  if ('refusal' in found) return found.refusal
  const problem = validateNodeSettings(command)[0]
  if (problem) return refuse('E_INVALID', `${problem.path}: ${problem.message}`, { path: problem.path })
  const { labelOverrides: former, taints: formerTaints = [], cordoned: wasCordoned, ...node } = found.node
  const labelOverrides = { ...former, ...labels }
  const taints = command.taints ?? formerTaints
  const isCordoned = command.cordoned ?? wasCordoned ?? false
  const next: Node = {
    ...node,
    labels: overrideLabels(node.labels, labels),
    ...(Object.keys(labelOverrides).length > 0 ? { labelOverrides } : {}),
    ...(taints.length > 0 ? { taints } : {}),
    ...(isCordoned ? { cordoned: true } : {}),
  }
  if (isSame(next, found.node)) return null
  tables.nodes.set(id, { ...next, modifiedIndex: step.index })
  return null
}
