/**
 * Read-modify-write for workloads, with optimistic locking: applies a spec computed from the stored row, and recomputes
 * it after a conflict.
 */
import type { Workload } from '../../../scheduler/index.ts'
import { hasCode } from '../../diagnostics/errors.ts'
import type { Gateway, UntimedCommand, Write } from '../gateway/gateway.ts'

type Apply = Omit<Extract<UntimedCommand, { readonly type: 'workload/Apply' }>, 'type' | 'checkIndex'>

/** The maximum number of attempts when concurrent writes conflict. */
const ATTEMPTS_MAX = 8

export type ComputedApply = {
  readonly name: string
  /** The client's own optimistic lock, used as the command's `checkIndex`. Null if the client set none. */
  readonly lock: number | null
  /**
   * Called once per attempt; an error aborts the write. `dependsOnRow` is true if a different row would give a
   * different result.
   */
  compute(row: Workload | null): { readonly apply: Apply; readonly dependsOnRow: boolean }
}

/** Throws E_CONFLICT if the client's lock is outdated. */
export const applyComputed = async (
  gateway: Pick<Gateway, 'state' | 'submit'>,
  { name, lock, compute }: ComputedApply,
  write: Write,
): Promise<{ readonly index: number; readonly apply: Apply }> => {
  for (let attempt = 1; ; attempt++) {
    const row = gateway.state().workloads.get(name) ?? null
    const { apply, dependsOnRow } = compute(row)
    // The local replica's row may be older than the client's lock. The write is then locked on the row that was read.
    const mayLockRow = lock === null || (row !== null && row.modifiedIndex < lock)
    const checkIndex = dependsOnRow && mayLockRow ? (row?.modifiedIndex ?? 0) : lock
    // Each attempt has its own request id. If the client retries its request, the attempts repeat in order and get
    // their original outcomes.
    const requestId = attempt === 1 ? write.requestId : `${write.requestId}.${attempt}`
    try {
      const intent = { type: 'workload/Apply', ...apply, checkIndex } as const
      return { index: await gateway.submit(intent, { ...write, requestId }), apply }
    } catch (thrown) {
      const isRetriable = hasCode(thrown, 'E_CONFLICT') && checkIndex !== lock
      if (!isRetriable || attempt === ATTEMPTS_MAX) throw thrown
    }
  }
}
