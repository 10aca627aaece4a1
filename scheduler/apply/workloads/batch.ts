/** Applies the leader's decisions about batches, and what a client's change leaves of their end. */

import type { Workload } from '../../model/workload.ts'
import type { BatchStep } from '../../model/workload-parts/batch.ts'
import { isSame } from '../../primitives/canonical.ts'
import { endOfKeptMs } from '../../rules/slots/service-completion.ts'
import { progressOf } from '../../rules/workloads/batch-progress.ts'
import type { Tables } from '../../state/tables.ts'
import type { ApplyContext } from '../step.ts'
import { deleteWorkload } from './remove.ts'

/** Leaves `modifiedIndex` as it is, because no client has changed the workload. */
export const stepBatch = (tables: Tables, name: string, step: BatchStep, context: ApplyContext): void => {
  const workload = tables.workloads.get(name)
  // The plan may have removed its owner before.
  if (workload === undefined) return
  switch (step.type) {
    case 'begin':
      tables.workloads.set(name, { ...workload, batch: { startedAtMs: context.atMs } })
      return
    case 'end': {
      const { type: _, ...end } = step
      const startedAtMs = workload.batch?.startedAtMs ?? context.atMs
      tables.workloads.set(name, { ...workload, batch: { startedAtMs, end: { ...end, atMs: context.atMs } } })
      return
    }
    case 'expire':
      deleteWorkload(tables, name, context)
  }
}

/** Why the step no longer fits; null: it does. A pod may have ended since it was decided. */
export const whyUnfitStep = (tables: Tables, workload: Workload, step: BatchStep): string | null => {
  const { batch, spec } = workload
  if (spec.kind !== 'batch')
    return step.type === 'expire' && endOfKeptMs(tables, workload) !== null ? null : 'it has not ended'
  const hasEnded = batch?.end !== undefined
  if (hasEnded !== (step.type === 'expire'))
    return hasEnded ? 'the batch has ended' : 'the batch has not ended'
  if (step.type !== 'end') return null
  if (batch === undefined) return 'the batch has not begun'
  const { succeededCount } = progressOf(tables, workload)
  const isWhole = succeededCount === spec.count
  return isWhole === (step.as === 'succeeded') ? null : 'a pod of the batch has ended since'
}

/**
 * A new generation runs all slots again. More slots, or other rules for a batch that has failed, let it go on. A stopped one begins
 * again when it is started.
 */
export const keepsBatch = (before: Workload, after: Workload): boolean => {
  if (before.generation !== after.generation) return false
  const end = before.batch?.end
  if (end === undefined) return !after.stopped
  const { count, restart, activeDeadlineMs } = after.spec
  if (end.as === 'succeeded') return count <= before.spec.count
  return isSame(
    [count, restart, activeDeadlineMs ?? null],
    [before.spec.count, before.spec.restart, before.spec.activeDeadlineMs ?? null],
  )
}
