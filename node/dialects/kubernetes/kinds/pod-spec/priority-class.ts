/** Resolves `priorityClassName` to a pod's numeric priority. */

import type { State } from '../../../../../scheduler/index.ts'
import type { JsonMap } from '../../../../api/manifests/json.ts'
import { PRIORITY_CLASS_KIND } from '../../../../api/operations/limits/documents.ts'

/** Tutti's highest priority. PriorityClass values can be higher, and are clamped. */
const PRIORITY_MAX = 1_000_000
const SYSTEM_CLASSES = new Set(['system-cluster-critical', 'system-node-critical'])

type Rows = Pick<State, 'objects'>

/** Null if the PriorityClass does not exist. */
export const priorityOfClass = (state: Rows, name: string): number | null => {
  if (SYSTEM_CLASSES.has(name)) return PRIORITY_MAX
  const document = PRIORITY_CLASS_KIND.read(state, name)
  if (document === undefined) return null
  const { value = 0 } = document
  return Math.max(-PRIORITY_MAX, Math.min(PRIORITY_MAX, value))
}

/** The name of the `globalDefault` PriorityClass, or null. If there are several, the one with the lowest value wins. */
const globalDefault = (state: Rows): string | null => {
  const names = PRIORITY_CLASS_KIND.list(state)
    .filter(row => PRIORITY_CLASS_KIND.documentOf(row)?.globalDefault === true)
    .map(({ spec }) => spec.name)
  const numberOf = (name: string): number => priorityOfClass(state, name) ?? 0
  return names.toSorted((a, b) => numberOf(a) - numberOf(b))[0] ?? null
}

/**
 * Sets `priority` in a pod spec from its PriorityClass. `before` is the previous pod spec, or empty on creation.
 * Removing the class also removes its priority. An existing spec that never had a class does not get the global
 * default, because that would replace its pods.
 */
export const withClassPriority = (state: Rows, spec: JsonMap, before: JsonMap): JsonMap => {
  const { priority, ...others } = spec
  const isNew = Object.keys(before).length === 0
  const usesDefault = isNew ? priority === undefined : Boolean(before.priorityClassName)
  const name = spec.priorityClassName || (usesDefault ? globalDefault(state) : null)
  if (name) {
    const own = priorityOfClass(state, String(name))
    return own === null ? spec : { ...others, priorityClassName: name, priority: own }
  }
  return before.priorityClassName && priority === before.priority ? others : spec
}
