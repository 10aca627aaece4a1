/** Names that a template gives its pods, with placeholders for what differs between them. Pure. */
import type { Pod } from '../model/pod.ts'
import { bareName } from './namespace.ts'

/** As many as tell the pods of a slot apart. */
const ID_LENGTH = 5

export type Named = Pick<Pod, 'id' | 'slot' | 'workload'>

/** `web-$(SLOT)-$(ID)`. `node`: its name. */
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
