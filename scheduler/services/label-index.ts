/**
 * Inverted indexes between labels and service selectors. They find the workloads that a selector may match, and the
 * services that may select a workload's pods, without a full scan. An index key is a namespace, or a namespace with one
 * label.
 */
import type { PodTemplate } from '../model/pod.ts'
import type { Service } from '../model/service.ts'
import type { Workload } from '../model/workload.ts'
import { bareName, namespaceOf } from '../names/namespace.ts'
import { isSame } from '../primitives/canonical.ts'
import { WORKLOAD_LABEL } from './selected.ts'

const NONE: ReadonlySet<string> = new Set()

type Labels = PodTemplate['labels']

/** Lists the labels of the current and past templates, because pods of older generations keep their own labels. */
const labelSetsOf = ({ spec, past }: Workload): readonly Labels[] => [
  spec.pod.labels,
  ...past.map(({ pod }) => pod.labels),
]

export class LabelIndex {
  /** Workload names by index key. */
  readonly #names = new Map<string, Set<string>>()
  readonly #known = new Map<string, { readonly labelSets: readonly Labels[]; readonly keys: Set<string> }>()

  /** Indexes a workload, or removes it if it is undefined. Returns the union of its old and new keys. */
  put(name: string, workload: Workload | undefined): ReadonlySet<string> {
    const known = this.#known.get(name)
    const labelSets = workload === undefined ? [] : labelSetsOf(workload)
    // Fast path: most writes to a workload leave its labels unchanged.
    if (known !== undefined && isSame(known.labelSets, labelSets)) return known.keys
    this.#delete(name)
    if (workload === undefined) return known?.keys ?? NONE
    const namespace = namespaceOf(name)
    const bare = bareName(name)
    const keys = new Set([namespace, keyOf(namespace, WORKLOAD_LABEL, bare)])
    for (const labels of labelSets)
      for (const [key, value] of Object.entries(labels)) keys.add(keyOf(namespace, key, value))
    for (const key of keys) {
      const names = this.#names.get(key)
      if (names) names.add(name)
      else this.#names.set(key, new Set([name]))
    }
    this.#known.set(name, { labelSets, keys })
    return known === undefined ? keys : keys.union(known.keys)
  }

  #delete(name: string): void {
    for (const key of this.#known.get(name)?.keys ?? []) {
      const names = this.#names.get(key)!
      names.delete(name)
      if (names.size === 0) this.#names.delete(key)
    }
    this.#known.delete(name)
  }

  /** Returns the names of the workloads with this key. No other workload can match a selector that has this key. */
  candidates(key: string | null): ReadonlySet<string> {
    return (key === null ? undefined : this.#names.get(key)) ?? NONE
  }
}

/** Finds the services whose selector has a given index key. */
export class SelectorIndex {
  readonly #services = new Map<string, Set<string>>()
  readonly #keys = new Map<string, string>()

  /** Sets the key of a service. Null removes the service, because it was deleted or selects no pods. */
  put(service: string, key: string | null): void {
    const before = this.#keys.get(service)
    if (before !== undefined) {
      const names = this.#services.get(before)!
      names.delete(service)
      if (names.size === 0) this.#services.delete(before)
      this.#keys.delete(service)
    }
    if (key === null) return
    this.#keys.set(service, key)
    this.#services.set(key, (this.#services.get(key) ?? new Set()).add(service))
  }

  of(key: string): ReadonlySet<string> {
    return this.#services.get(key) ?? NONE
  }
}

/**
 * Returns an index key that every workload matching the service's selector has. Null if the service selects no pods.
 */
export const selectionOf = ({
  name,
  selector = [],
}: Pick<Service, 'selector'> & { readonly name: string }): string | null => {
  if (selector.length === 0) return null
  const label = selector.find(({ operator }) => operator === '==')
  const namespace = namespaceOf(name)
  return label === undefined ? namespace : keyOf(namespace, label.attribute, label.values[0]!)
}

/** A space is a safe separator, because namespaces contain none. */
const keyOf = (namespace: string, key: string, value: string): string => `${namespace} ${key}=${value}`
