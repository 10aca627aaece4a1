/** Short descriptions of the progress of a batch or an update, for lists. `tutti explain` gives the details. */
import type { WorkloadView } from '../../node/dialects/native/schema/api.ts'

/** Describes a batch or update that is in progress or has failed. Null if there is none. */
export const progressText = (workload: WorkloadView): string | null => {
  const { batch, spec, stopped, failed } = workload
  if (!batch || stopped || batch.state === 'succeeded') return updateText(workload)
  return (
    batch.reason ?? `${batch.succeeded} of ${spec.count} succeeded${failed > 0 ? `, ${failed} failed` : ''}`
  )
}

type Updated = Pick<WorkloadView, 'name' | 'update' | 'isPaused'>

/** Describes the workload's update. Null if there is nothing to report. */
export const updateText = ({ name, update, isPaused }: Updated): string | null => {
  if (!update) return isPaused ? `updates are paused: tutti resume ${name}` : null
  const { state, ready, total, undone, waitsFor } = update
  const count = `${ready} of ${total} updated`
  const reason = update.reason === null ? '' : `: ${update.reason}`
  switch (state) {
    case 'done':
      return isPaused ? `updates are paused: tutti resume ${name}` : null
    case 'updating':
      return waitsFor === null ? count : `${count}, waiting for ${waitsFor}`
    case 'paused':
      return `${count}, then paused: tutti resume ${name}`
    case 'waiting':
      return `${count}, waiting for: tutti promote ${name}`
    case 'failed':
      return `the update failed${reason}`
    case 'rolling back':
      return `rolling back from version ${undone}${reason}`
    case 'rolled back':
      return `rolled back from version ${undone}${reason}`
  }
}
