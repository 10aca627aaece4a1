/** The objects of a list that is read in chunks, so that its next chunk need not make them again. */
import type { KubernetesObject } from '../../core/object.ts'

export type WholeList = {
  readonly objects: readonly KubernetesObject[]
  /** The entry of the log at which they were like this. */
  readonly index: number
}

/** Of one kind. Only the newest list is kept, and only until its memory is needed. */
export type KeptList = {
  /** Undefined: it is no longer here. */
  find(namespace: string | null, index: number): WholeList | undefined
  keep(namespace: string | null, list: WholeList): void
}

export const createKeptList = (): KeptList => {
  let newest: { readonly namespace: string | null; readonly list: WeakRef<WholeList> } | null = null
  return {
    find(namespace, index) {
      const list = newest?.namespace === namespace ? newest.list.deref() : undefined
      return list?.index === index ? list : undefined
    },
    keep(namespace, list) {
      newest = { namespace, list: new WeakRef(list) }
    },
  }
}
