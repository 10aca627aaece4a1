/** Labels that an operator has set on a node, or removed from it. */
import type { Labels } from '../../model/meta.ts'
import type { Node } from '../../model/node.ts'

/** The labels of a node after the operator's changes. */
export const overrideLabels = (labels: Labels, overrides: Node['labelOverrides'] = {}): Labels => {
  const kept = Object.entries(labels).filter(([key]) => !Object.hasOwn(overrides, key))
  const set = Object.entries(overrides).filter((entry): entry is [string, string] => entry[1] !== null)
  return Object.fromEntries([...kept, ...set])
}
