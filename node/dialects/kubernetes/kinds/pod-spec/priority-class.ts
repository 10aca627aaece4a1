/** `priorityClassName`: pods get the number of their class. */

import type { State } from '../../../../../scheduler/index.ts'
import type { JsonMap } from '../../../../api/manifests/json.ts'
import { PRIORITY_CLASS_KIND } from '../../../../api/operations/limits/documents.ts'

/** The classes of Kubernetes go higher than Tutti's priorities. */
const PRIORITY_MAX = 1_000_000
const OF_THE_SYSTEM = new Set(['system-cluster-critical', 'system-node-critical'])

type Rows = Pick<State, 'objects'>

/** Null: there is no such class. */
export const priorityOfClass = (state: Rows, name: string): number | null => {
  if (OF_THE_SYSTEM.has(name)) return PRIORITY_MAX
  const document = PRIORITY_CLASS_KIND.read(state, name)
  if (document === undefined) return null
  const { value = 0 } = document
  return Math.max(-PRIORITY_MAX, Math.min(PRIORITY_MAX, value))
}

/** The class of pods that name none: of several, the one with the lowest number. Null: there is none. */
const globalDefault = (state: Rows): string | null => {
  const names = PRIORITY_CLASS_KIND.list(state)
    .filter(row => PRIORITY_CLASS_KIND.documentOf(row)?.globalDefault === true)
    .map(({ spec }) => spec.name)
  const numberOf = (name: string): number => priorityOfClass(state, name) ?? 0
  return names.toSorted((a, b) => numberOf(a) - numberOf(b))[0] ?? null
}

/**
 * `spec` and `before`: of the pod or template; `before` is empty for a new one. Without its class, it loses the number as well. One that
 * never had a class gets no default later: that would replace its pods.
 */
export const withClassPriority = (state: Rows, spec: JsonMap, before: JsonMap): JsonMap => {
  const { priority, ...others } = spec
  const isNew = Object.keys(before).length === 0
  const takesDefault = isNew ? priority === undefined : Boolean(before.priorityClassName)
  const name = spec.priorityClassName || (takesDefault ? globalDefault(state) : null)
  if (name) {
    const own = priorityOfClass(state, String(name))
    return own === null ? spec : { ...others, priorityClassName: name, priority: own }
  }
  return before.priorityClassName && priority === before.priority ? others : spec
}
