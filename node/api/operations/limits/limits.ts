/**
 * Admission against a namespace's quotas and LimitRanges. Every path that applies, scales or starts a workload checks
 * them.
 */
import { type State, sameTemplate, type Workload, type WorkloadSpec } from '../../../../scheduler/index.ts'
import { hasCode } from '../../../diagnostics/errors.ts'
import { withoutDigests } from '../images/digests.ts'
import { checkQuotas } from './quotas.ts'
import { withinRanges } from './ranges.ts'
import { checkSpecSize } from './spec-size.ts'

type Change = { readonly spec: WorkloadSpec; readonly stopped?: boolean }

/**
 * Checks the limits, and returns the spec with its namespace's defaults. An unchanged template gets no defaults,
 * because they would replace its pods. `row` is the stored workload, or null. Throws E_FORBIDDEN, or E_INVALID if the
 * spec is too large.
 */
export const withinLimits = (
  state: State,
  row: Workload | null,
  { spec, stopped = false }: Change,
): WorkloadSpec => {
  checkSpecSize(spec, row?.spec ?? null)
  const before = row && { ...row, spec: withoutDigests(row.spec) }
  const isSame = before !== null && sameTemplate(before.spec.pod, withoutDigests(spec).pod)
  const allowed = isSame ? spec : withinRanges(state, spec)
  checkQuotas(state, before, { spec: withoutDigests(allowed), stopped })
  return allowed
}

/**
 * Caps an autoscaler's `count` at what the quotas allow, by binary search. The cap is never below the workload's
 * current count.
 */
export const countAllowed = (state: State, row: Workload, count: number): number => {
  const isAllowed = (next: number): boolean => {
    try {
      checkChange(state, row, { count: next })
      return true
    } catch (thrown) {
      if (hasCode(thrown, 'E_FORBIDDEN')) return false
      throw thrown
    }
  }
  if (count <= row.spec.count || isAllowed(count)) return count
  let [allowed, denied] = [row.spec.count, count]
  while (denied - allowed > 1) {
    const next = Math.floor((allowed + denied) / 2)
    if (isAllowed(next)) allowed = next
    else denied = next
  }
  return allowed
}

/** Checks the quotas for scaling or starting a workload, where its template is unchanged. Throws E_FORBIDDEN. */
export const checkChange = (
  state: State,
  row: Workload | null,
  change: { readonly count?: number; readonly stopped?: false },
): void => {
  if (row === null) return
  const { count = row.spec.count, stopped = row.stopped } = change
  checkQuotas(state, row, { ...row, spec: { ...row.spec, count }, stopped })
}
