/** What a namespace allows its workloads. Every way to apply, scale or start one checks it. */
import { type State, sameTemplate, type Workload, type WorkloadSpec } from '../../../../scheduler/index.ts'
import { hasCode } from '../../../diagnostics/errors.ts'
import { withoutDigests } from '../images/digests.ts'
import { checkQuotas } from './quotas.ts'
import { withinRanges } from './ranges.ts'
import { checkSpecSize } from './spec-size.ts'

type Wanted = { readonly spec: WorkloadSpec; readonly stopped?: boolean }

/**
 * The spec of a workload with the defaults of its namespace. A template that stays as it is gets none, because they would replace its pods.
 * `row`: the workload as it is; null: there is none. Throws E_FORBIDDEN, and E_INVALID for a spec that is too large.
 */
export const withinLimits = (
  state: State,
  row: Workload | null,
  { spec, stopped = false }: Wanted,
): WorkloadSpec => {
  checkSpecSize(spec, row?.spec ?? null)
  const before = row && { ...row, spec: withoutDigests(row.spec) }
  const isSame = before !== null && sameTemplate(before.spec.pod, withoutDigests(spec).pod)
  const allowed = isSame ? spec : withinRanges(state, spec)
  checkQuotas(state, before, { spec: withoutDigests(allowed), stopped })
  return allowed
}

/** How many pods a workload may have, up to `count`, and not fewer than it has: the quotas of its namespace hold for autoscaling too. */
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
  let [allowed, refused] = [row.spec.count, count]
  while (refused - allowed > 1) {
    const next = Math.floor((allowed + refused) / 2)
    if (isAllowed(next)) allowed = next
    else refused = next
  }
  return allowed
}

/** For a workload that keeps its template. Throws E_FORBIDDEN. */
export const checkChange = (
  state: State,
  row: Workload | null,
  change: { readonly count?: number; readonly stopped?: false },
): void => {
  if (row === null) return
  const { count = row.spec.count, stopped = row.stopped } = change
  checkQuotas(state, row, { ...row, spec: { ...row.spec, count }, stopped })
}
