/** A cache for paginated lists, so that each page does not have to render all objects again. */
import type { KubernetesObject } from '../../core/object.ts'

export type FullList = {
  readonly objects: readonly KubernetesObject[]
  /** The log index at which the list is consistent. */
  readonly index: number
}

/** The cache of one kind. It holds only the newest list, through a weak reference. */
export type ListCache = {
  /** Returns undefined if the list is not cached. */
  find(namespace: string | null, index: number): FullList | undefined
  add(namespace: string | null, list: FullList): void
}

export const createListCache = (): ListCache => {
  let newest: { readonly namespace: string | null; readonly list: WeakRef<FullList> } | null = null
  return {
    find(namespace, index) {
      const list = newest?.namespace === namespace ? newest.list.deref() : undefined
      return list?.index === index ? list : undefined
    },
    add(namespace, list) {
      newest = { namespace, list: new WeakRef(list) }
    },
  }
}
