/** Applies an operator's node settings: labels, taints and cordoning. They survive a restart of the node. */

import type { Node } from '../../model/node.ts'
import { isSame } from '../../primitives/canonical.ts'
import type { Command, Refusal } from '../../state/commands.ts'
import type { Tables } from '../../state/tables.ts'
import { validateNodeSettings } from '../../validate/node.ts'
import { type ApplyContext, refuseInvalid } from '../step.ts'
import { overrideLabels } from './label-overrides.ts'
import { findNode } from './nodes.ts'

type SetNode = Extract<Command, { type: 'node/Set' }>

export const setNode = (tables: Tables, command: SetNode, step: ApplyContext): Refusal | null => {
  const { id, labels = {} } = command
  const found = findNode(tables, id)
  if ('refusal' in found) return found.refusal
  const problem = validateNodeSettings(command)[0]
  if (problem) return refuseInvalid(tables, problem)
  const { labelOverrides: previous, taints: oldTaints = [], cordoned: wasCordoned, ...node } = found.node
  const labelOverrides = { ...previous, ...labels }
  const taints = command.taints ?? oldTaints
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
