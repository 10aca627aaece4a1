/**
 * Workload names, namespaces, and the targets that users type. The namespace is part of the name: `prod/web` is the
 * workload web in the namespace prod, and `web` is in the default namespace. So a name can serve as a table key, and
 * the names of slots (replicas), pods and events include their namespace. Three rules keep names unambiguous:
 *
 * - The namespace ends at the first slash. The rest of the name contains no slash.
 * - The slot is the number after the last dot: `web.2.1` is slot 1 of `web.2`.
 * - The node follows the last `@`, as in `web@ash`. Node names contain neither a dot nor an `@`.
 */

import type { PodId } from '../model/pod.ts'
import type { State } from '../state/state.ts'

export const DEFAULT_NAMESPACE = 'default'

const NAMESPACE = /^[a-z0-9][a-z0-9_-]{0,62}$/
const NAME = /^[A-Za-z0-9][A-Za-z0-9_.:@-]{0,252}$/

/**
 * Prefixes that cannot be written as a namespace: `node/ash` names a node, and the default namespace is always omitted.
 */
const RESERVED: ReadonlySet<string> = new Set([DEFAULT_NAMESPACE, 'node'])

/** Accepts names such as `web`, `prod/web`, `comp_web_1` and `hello@1.service`. */
export const isWorkloadName = (text: string): boolean => {
  const slash = text.indexOf('/')
  const namespace = text.slice(0, Math.max(0, slash))
  return (
    NAME.test(text.slice(slash + 1)) && (slash < 0 || (NAMESPACE.test(namespace) && !RESERVED.has(namespace)))
  )
}

/** Checks only the syntax. Namespaces are implicit: one exists as soon as it contains something. */
export const isNamespace = (text: string): boolean =>
  NAMESPACE.test(text) && (text === DEFAULT_NAMESPACE || !RESERVED.has(text))

/** Returns the namespace of a workload, an object or a slot name such as `prod/web.2`. */
export const namespaceOf = (name: string): string => {
  const slash = name.indexOf('/')
  return slash < 0 ? DEFAULT_NAMESPACE : name.slice(0, slash)
}

/** Returns the name without its namespace. */
export const bareName = (name: string): string => name.slice(name.indexOf('/') + 1)

/**
 * Returns the canonical qualified name. A name with a slash cannot escape the namespace: it yields `default/prod/db`,
 * which matches nothing.
 */
export const inNamespace = (namespace: string, name: string): string =>
  namespace === DEFAULT_NAMESPACE && !name.includes('/') ? name : `${namespace}/${name}`

/** A user's selection of pods: one pod by id, or the pods of a workload. */
export type Target =
  | { readonly type: 'pod'; readonly id: string }
  | {
      readonly type: 'workload'
      readonly workload: string
      /** The replica number. Null selects all slots. */
      readonly slot: number | null
      /** The name or id of a node. Null selects all nodes. */
      readonly node: string | null
    }

export type KnownNames = {
  hasPod(id: string): boolean
  hasWorkload(name: string): boolean
}

const SLOT = /^(.+)\.([1-9]\d{0,5})$/

/**
 * Parses `web`, `web.2`, `web@ash`, `web.2@ash` or a pod id. The first interpretation that exists wins, in this order:
 * pod id, workload name, slot, name with node. So a workload named `web.2` shadows slot 2 of `web`. Returns null if
 * nothing matches. It does not check that the slot or the node exists.
 */
export const parseTarget = (text: string, known: KnownNames): Target | null => {
  if (known.hasPod(text)) return { type: 'pod', id: text }
  const whole = parseSlot(text, known)
  if (whole) return { type: 'workload', ...whole, node: null }
  const at = text.lastIndexOf('@')
  const part = at < 0 ? null : parseSlot(text.slice(0, at), known)
  return part && { type: 'workload', ...part, node: text.slice(at + 1) }
}

/** Runs `parseTarget` against the state. A deleted workload still matches while it has pods. */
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
