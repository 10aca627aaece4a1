/** Applies a spec that was computed from the workload's row. When another write comes first, it is computed again. */
import type { Workload } from '../../../scheduler/index.ts'
import { hasCode } from '../../diagnostics/errors.ts'
import type { Gateway, UntimedCommand, Write } from '../gateway/gateway.ts'

type Apply = Omit<Extract<UntimedCommand, { readonly type: 'workload/Apply' }>, 'type' | 'checkIndex'>

/** Writes of others between reading the row and applying the result. */
const ATTEMPTS_MAX = 8

export type ComputedApply = {
  readonly name: string
  /** The client's own lock, as `checkIndex` of the command; null: none. */
  readonly lock: number | null
  /** Called once for each attempt. What it throws ends the write. `dependsOnRow`: another row would give another result. */
  compute(row: Workload | null): { readonly apply: Apply; readonly dependsOnRow: boolean }
}

/** Throws E_CONFLICT when the client's lock is outdated. */
export const applyComputed = async (
  gateway: Pick<Gateway, 'state' | 'submit'>,
  { name, lock, compute }: ComputedApply,
  write: Write,
): Promise<{ readonly index: number; readonly apply: Apply }> => {
  for (let attempt = 1; ; attempt++) {
    const row = gateway.state().workloads.get(name) ?? null
    const { apply, dependsOnRow } = compute(row)
    // The row here may be older than the client's lock.
    const isOpen = lock === null || (row !== null && row.modifiedIndex < lock)
    const checkIndex = dependsOnRow && isOpen ? (row?.modifiedIndex ?? 0) : lock
    // Each attempt is another write. A client that repeats its request repeats them in order, and gets their first outcomes.
    const requestId = attempt === 1 ? write.requestId : `${write.requestId}.${attempt}`
    try {
      const intent = { type: 'workload/Apply', ...apply, checkIndex } as const
      return { index: await gateway.submit(intent, { ...write, requestId }), apply }
    } catch (thrown) {
      const isOvertaken = hasCode(thrown, 'E_CONFLICT') && checkIndex !== lock
      if (!isOvertaken || attempt === ATTEMPTS_MAX) throw thrown
    }
  }
}
