/** Finds the workloads whose pods a selector may mean, and the services that may mean a pod, without a look at all of them. */
import type { PodTemplate } from '../model/pod.ts'
import type { Service } from '../model/service.ts'
import type { Workload } from '../model/workload.ts'
import { bareName, namespaceOf } from '../names/namespace.ts'
import { WORKLOAD_LABEL } from './selected.ts'

const NONE: ReadonlySet<string> = new Set()

/** Pods run by the templates of their generations. */
const templatesOf = ({ spec, past }: Workload): readonly PodTemplate[] => [
  spec.pod,
  ...past.map(({ pod }) => pod),
]

export class LabelIndex {
  /** Names of workloads by namespace, and by namespace and label. */
  readonly #names = new Map<string, Set<string>>()
  readonly #known = new Map<
    string,
    { readonly templates: readonly PodTemplate[]; readonly keys: Set<string> }
  >()

  /** Undefined: it is gone. Returns the keys that it has or had. */
  put(name: string, workload: Workload | undefined): ReadonlySet<string> {
    const known = this.#known.get(name)
    const templates = workload === undefined ? [] : templatesOf(workload)
    // Most changes of a workload are news of its pods.
    if (
      known?.templates.length === templates.length &&
      templates.every((one, at) => one === known.templates[at])
    )
      return known.keys
    this.#delete(name)
    if (workload === undefined) return known?.keys ?? NONE
    const namespace = namespaceOf(name)
    const bare = bareName(name)
    const keys = new Set([namespace, keyOf(namespace, WORKLOAD_LABEL, bare)])
    for (const { labels } of templates)
      for (const [key, value] of Object.entries(labels)) keys.add(keyOf(namespace, key, value))
    for (const key of keys) {
      const names = this.#names.get(key)
      if (names) names.add(name)
      else this.#names.set(key, new Set([name]))
    }
    this.#known.set(name, { templates, keys })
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

  /** Names of the workloads with this key. All others have no pod that its selector means. */
  candidates(key: string | null): ReadonlySet<string> {
    return (key === null ? undefined : this.#names.get(key)) ?? NONE
  }
}

/** Finds the services that may mean pods of a workload. */
export class SelectorIndex {
  readonly #services = new Map<string, Set<string>>()
  readonly #keys = new Map<string, string>()

  /** Null: it means no pods, or is gone. */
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

/** A key that all workloads have whose pods this service may mean; null: it means none. */
export const selectionOf = ({
  name,
  selector = [],
}: Pick<Service, 'selector'> & { readonly name: string }): string | null => {
  if (selector.length === 0) return null
  const label = selector.find(({ operator }) => operator === '==')
  const namespace = namespaceOf(name)
  return label === undefined ? namespace : keyOf(namespace, label.attribute, label.values[0]!)
}

/** No namespace has a space. */
const keyOf = (namespace: string, key: string, value: string): string => `${namespace} ${key}=${value}`
