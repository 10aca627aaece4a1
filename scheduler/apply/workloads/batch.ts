/**
 * Applies the leader's status transitions for batches, and decides whether a client's change resets a batch's status.
 */

import type { Workload } from '../../model/workload.ts'
import type { BatchStep } from '../../model/workload-parts/batch.ts'
import { isSame } from '../../primitives/canonical.ts'
import { endOfKeptMs } from '../../rules/slots/service-completion.ts'
import { progressOf } from '../../rules/workloads/batch-progress.ts'
import type { Tables } from '../../state/tables.ts'
import type { ApplyContext } from '../step.ts'
import { deleteWorkload } from './remove.ts'

/** `modifiedIndex` is unchanged, because no client has changed the workload. */
export const stepBatch = (tables: Tables, name: string, step: BatchStep, context: ApplyContext): void => {
  const workload = tables.workloads.get(name)
  // An earlier change in the same plan may have deleted the workload together with its owner.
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

/**
 * Returns why the transition is stale, or null if it is still valid. A pod may have terminated since the leader
 * decided.
 */
export const validateStep = (tables: Tables, workload: Workload, step: BatchStep): string | null => {
  const { batch, spec } = workload
  if (spec.kind !== 'batch')
    return step.type === 'expire' && endOfKeptMs(tables, workload) !== null ? null : 'it has not ended'
  const hasEnded = batch?.end !== undefined
  if (hasEnded !== (step.type === 'expire'))
    return hasEnded ? 'the batch has ended' : 'the batch has not ended'
  if (step.type !== 'end') return null
  if (batch === undefined) return 'the batch has not begun'
  const { succeededCount } = progressOf(tables, workload)
  const isComplete = succeededCount === spec.count
  return isComplete === (step.as === 'succeeded') ? null : 'a pod of the batch has ended since'
}

/**
 * Whether a batch keeps its status after a client's change. A new generation reruns all pods. A succeeded batch resumes
 * if its count grows, and a failed batch if its count, restart policy or deadline changes. Stopping an unfinished batch
 * resets it.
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
