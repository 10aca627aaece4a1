/** Label overrides: the labels that an operator has set on a node or removed from it. */
import type { Labels } from '../../model/meta.ts'
import type { Node } from '../../model/node.ts'

/** Returns the node's labels with the overrides applied. A null override removes the label. */
export const overrideLabels = (labels: Labels, overrides: Node['labelOverrides'] = {}): Labels => {
  const unchanged = Object.entries(labels).filter(([key]) => !Object.hasOwn(overrides, key))
  const set = Object.entries(overrides).filter((entry): entry is [string, string] => entry[1] !== null)
  return Object.fromEntries([...unchanged, ...set])
}
