/** What a batch or an update does, in a short phrase for lists. `explain` has more. */
import type { WorkloadView } from '../../node/dialects/native/schema.ts'

/** Of a batch or an update that is under way or has failed. Null: there is none. */
export const progressText = (workload: WorkloadView): string | null => {
  const { batch, spec, stopped, failed } = workload
  if (!batch || stopped || batch.state === 'succeeded') return updateText(workload)
  return (
    batch.reason ?? `${batch.succeeded} of ${spec.count} succeeded${failed > 0 ? `, ${failed} failed` : ''}`
  )
}

type Updated = Pick<WorkloadView, 'name' | 'update' | 'isPaused'>

/** Null: nothing is to be told of it. */
export const updateText = ({ name, update, isPaused }: Updated): string | null => {
  if (!update) return isPaused ? `updates are paused: tutti resume ${name}` : null
  const { state, ready, total, undone, waitsFor } = update
  const count = `${ready} of ${total} updated`
  const reason = update.reason === null ? '' : `: ${update.reason}`
  switch (state) {
    case 'done':
      return isPaused ? `updates are paused: tutti resume ${name}` : null
    case 'updating':
      return waitsFor === null ? count : `${count}, waits for ${waitsFor}`
    case 'paused':
      return `${count}, then paused: tutti resume ${name}`
    case 'waiting':
      return `${count}, waits for: tutti promote ${name}`
    case 'failed':
      return `the update failed${reason}`
    case 'rolling back':
      return `goes back from version ${undone}${reason}`
    case 'rolled back':
      return `went back from version ${undone}${reason}`
  }
}
