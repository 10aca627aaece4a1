/** The progress and result of a batch workload. */
import { progressOfBatch, type State, type Workload } from '../../../../scheduler/index.ts'
import type { BatchView } from '../schema/api.ts'

/** Returns null if the workload is not a batch, or has not started yet. */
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
