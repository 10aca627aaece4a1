/** How far a batch is, and how it ended. */
import { progressOfBatch, type State, type Workload } from '../../../../scheduler/index.ts'
import type { BatchView } from '../schema.ts'

/** Null: it is no batch, or none of its pods was wanted yet. */
export const batchView = (state: State, workload: Workload): BatchView | null => {
  const { batch } = workload
  if (batch === undefined) return null
  const { startedAtMs, end } = batch
  return {
    state: end?.as ?? 'running',
    succeeded: end?.succeededCount ?? progressOfBatch(state, workload).succeededCount,
    startedAtMs,
    endedAtMs: end?.atMs ?? null,
    reason: end?.reason ?? null,
  }
}
