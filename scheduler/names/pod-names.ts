/** Expands the placeholders in a pod template's `name` and `hostname`. Pure. */
import type { Pod } from '../model/pod.ts'
import { bareName } from './namespace.ts'

/** The length of the pod id prefix for `$(ID)`. It is enough to distinguish the successive pods of one replica. */
const ID_LENGTH = 5

export type Named = Pick<Pod, 'id' | 'slot' | 'workload'>

/** Expands a pattern such as `web-$(SLOT)-$(ID)`. `node` is the node's name. */
export const filledName = (pattern: string, { id, slot, workload }: Named, node: string): string => {
  const values: Readonly<Record<string, string>> = {
    SLOT: String(slot),
    INDEX: String(slot - 1),
    NODE: node,
    ID: id.slice(0, ID_LENGTH),
    WORKLOAD: bareName(workload),
  }
  return pattern.replace(/\$\(([A-Z]+)\)/g, (whole, name: string) => values[name] ?? whole)
}
