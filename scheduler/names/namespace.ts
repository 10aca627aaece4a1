/**
 * Names of workloads, and what people name by them. A namespace is part of the name: `prod/web` is the workload web of the
 * namespace prod, and `web` is that of the default one. So names are the keys of the table, and slots, pods and events say
 * where they belong. Three rules keep the keys unambiguous:
 *
 * - The namespace ends at the first slash. The name itself contains none.
 * - The slot is the number after the last dot: `web.2.1` is slot 1 of `web.2`.
 * - The node follows the last `@`, as in `web@ash`. Names of nodes contain neither a dot nor an `@`.
 */

import type { PodId } from '../model/pod.ts'
import type { State } from '../state/state.ts'

export const DEFAULT_NAMESPACE = 'default'

const NAMESPACE = /^[a-z0-9][a-z0-9_-]{0,62}$/
const NAME = /^[A-Za-z0-9][A-Za-z0-9_.:@-]{0,252}$/

/** Words that mean something else before a slash: `node/ash` is a node, and the default namespace is not written. */
const RESERVED: ReadonlySet<string> = new Set([DEFAULT_NAMESPACE, 'node'])

/** `web`, `prod/web`, `comp_web_1`, `hello@1.service`. */
export const isWorkloadName = (text: string): boolean => {
  const slash = text.indexOf('/')
  const namespace = text.slice(0, Math.max(0, slash))
  return (
    NAME.test(text.slice(slash + 1)) && (slash < 0 || (NAMESPACE.test(namespace) && !RESERVED.has(namespace)))
  )
}

/** A namespace exists as soon as something is in it. */
export const isNamespace = (text: string): boolean =>
  NAMESPACE.test(text) && (text === DEFAULT_NAMESPACE || !RESERVED.has(text))

/** Of a workload, of a slot (`prod/web.2`), or of whatever else is named after one. */
export const namespaceOf = (name: string): string => {
  const slash = name.indexOf('/')
  return slash < 0 ? DEFAULT_NAMESPACE : name.slice(0, slash)
}

/** Without the namespace. */
export const bareName = (name: string): string => name.slice(name.indexOf('/') + 1)

/** The one way to write the name of a workload in a namespace. A name with a slash stays inside too: `default/prod/db` names nothing. */
export const inNamespace = (namespace: string, name: string): string =>
  namespace === DEFAULT_NAMESPACE && !name.includes('/') ? name : `${namespace}/${name}`

/** What a person names when asking for pods. */
export type Target =
  | { readonly type: 'pod'; readonly id: string }
  | {
      readonly type: 'workload'
      readonly workload: string
      /** Null: all. */
      readonly slot: number | null
      /** The name or id of a node; null: all. */
      readonly node: string | null
    }

export type KnownNames = {
  hasPod(id: string): boolean
  hasWorkload(name: string): boolean
}

const SLOT = /^(.+)\.([1-9]\d{0,5})$/

/**
 * Reads `web`, `web.2`, `web@ash`, `web.2@ash` or a pod id. The first that is known counts, in this order: pod id, whole name,
 * slot, name with node. So a workload named `web.2` is found before slot 2 of `web`. Null: nothing has that name. Whether the
 * slot and the node exist is not checked.
 */
export const parseTarget = (text: string, known: KnownNames): Target | null => {
  if (known.hasPod(text)) return { type: 'pod', id: text }
  const whole = parseSlot(text, known)
  if (whole) return { type: 'workload', ...whole, node: null }
  const at = text.lastIndexOf('@')
  const part = at < 0 ? null : parseSlot(text.slice(0, at), known)
  return part && { type: 'workload', ...part, node: text.slice(at + 1) }
}

/** `parseTarget` for the names in a state. A removed workload is known while its pods are. */
export const findTarget = (state: State, text: string): Target | null =>
  parseTarget(text, {
    hasPod: id => state.pods.has(id as PodId),
    hasWorkload: name => state.workloads.has(name) || state.podsByWorkload.has(name),
  })

const parseSlot = (
  text: string,
  { hasWorkload }: KnownNames,
): { workload: string; slot: number | null } | null => {
  if (hasWorkload(text)) return { workload: text, slot: null }
  const [, workload = '', slot] = SLOT.exec(text) ?? []
  return slot !== undefined && hasWorkload(workload) ? { workload, slot: Number(slot) } : null
}
