/** The values of `?consistency=`: how fresh a read must be. */
import { invalid } from '../../diagnostics/errors.ts'
import { parseDuration } from '../manifests/quantities.ts'
import type { ApiRequest } from '../requests/request.ts'

/**
 * `local`: this node's state, at once. `linear`: with every write that was acknowledged before the read. `ageMsMax`: this
 * node's state if it was up to date that recently, else as `linear`.
 */
export type Consistency = 'local' | 'linear' | { readonly ageMsMax: number }

const BOUND = 'bounded:'

/** Null for any other text. */
export const parseConsistency = (text: string): Consistency | null => {
  if (text === 'local' || text === 'linear') return text
  if (!text.startsWith(BOUND)) return null
  const parsed = parseDuration(text.slice(BOUND.length))
  return parsed.ok ? { ageMsMax: parsed.value } : null
}

export const formatConsistency = (consistency: Consistency): string =>
  typeof consistency === 'string' ? consistency : `${BOUND}${consistency.ageMsMax}ms`

/** `otherwise`: without the parameter. Throws E_INVALID. */
export const readConsistency = ({ query }: ApiRequest, otherwise: Consistency): Consistency => {
  const text = query.consistency
  if (text === undefined) return otherwise
  const consistency = parseConsistency(text)
  if (consistency !== null) return consistency
  throw invalid({
    message: `consistency must be local, linear or bounded:DURATION, got "${text}"`,
    why: 'local: at once, with its age; linear: covers every acknowledged write; bounded:500ms: at most that old',
    try: '?consistency=bounded:500ms',
    facts: { field: 'consistency' },
  })
}
