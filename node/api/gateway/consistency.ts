/** Read consistency levels: the values of the `?consistency=` query parameter. */
import { invalid } from '../../diagnostics/errors.ts'
import { parseDuration } from '../manifests/quantities.ts'
import type { ApiRequest } from '../requests/request.ts'

/**
 * `local` reads this node's state without waiting. `linear` is linearizable: it includes every write acknowledged
 * before the read. `ageMsMax` is bounded staleness: it reads this node's state if that was confirmed current within the
 * bound, and otherwise acts as `linear`.
 */
export type Consistency = 'local' | 'linear' | { readonly ageMsMax: number }

const BOUND = 'bounded:'

/** Returns null if the string is not a consistency level. */
export const parseConsistency = (text: string): Consistency | null => {
  if (text === 'local' || text === 'linear') return text
  if (!text.startsWith(BOUND)) return null
  const parsed = parseDuration(text.slice(BOUND.length))
  return parsed.ok ? { ageMsMax: parsed.value } : null
}

export const formatConsistency = (consistency: Consistency): string =>
  typeof consistency === 'string' ? consistency : `${BOUND}${consistency.ageMsMax}ms`

/** Reads the query parameter, or returns `fallback` if it is absent. Throws E_INVALID. */
export const readConsistency = ({ query }: ApiRequest, fallback: Consistency): Consistency => {
  const text = query.consistency
  if (text === undefined) return fallback
  const consistency = parseConsistency(text)
  if (consistency !== null) return consistency
  throw invalid({
    message: `consistency must be local, linear or bounded:DURATION, got "${text}"`,
    why: 'local: may be stale, and reports its age; linear: includes every acknowledged write; bounded:500ms: at most that stale',
    try: '?consistency=bounded:500ms',
    facts: { field: 'consistency' },
  })
}
