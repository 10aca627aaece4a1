/** Formats messages about batches (run-to-completion workloads) for events and explanations. */

import type { Workload } from '../../model/workload.ts'
import type { BatchEnd } from '../../model/workload-parts/batch.ts'
import type { Command } from '../../state/commands.ts'

const UNITS = [
  [86_400_000, 'days'],
  [3_600_000, 'h'],
  [60_000, 'min'],
] as const

/** Formats a duration in the largest unit that fits at least twice: `90 s`, `2.5 h`, `3 days`. */
export const spanOf = (ms: number): string => {
  const [unitMs, unit] = UNITS.find(([length]) => ms >= 2 * length) ?? [1_000, 's']
  return `${Math.round((10 * ms) / unitMs) / 10} ${unit}`
}

/** The reason that is given for stopping the pods of a finished batch, and for starting no others. */
export const describeEnd = ({ as, reason }: BatchEnd): string =>
  reason === undefined ? `the batch has ${as}` : `the batch has ended: ${reason}`

/** Formats a summary such as `job has succeeded after 62 s: 4 of 4 pods`. Null if the batch has not finished. */
export const endText = ({ spec, batch }: Workload): string | null => {
  if (!batch?.end) return null
  const { as, atMs, succeededCount, reason } = batch.end
  const took = spanOf(Math.max(0, atMs - batch.startedAtMs))
  return `${spec.name} has ${as} after ${took}: ${reason ?? `${succeededCount} of ${spec.count} pods`}`
}

/** Returns the event for a batch that has just finished, or null for any other change. */
export const batchPhrase = (
  before: Workload,
  after: Workload,
): { readonly verb: string; readonly text: string } | null => {
  const { batch, spec } = after
  if (!batch?.end || before.batch?.end) return null
  const { as, atMs, succeededCount, reason } = batch.end
  const took = `after ${spanOf(Math.max(0, atMs - batch.startedAtMs))}`
  return { verb: as, text: reason ?? `${succeededCount} of ${spec.count} pods, ${took}` }
}

/**
 * Returns why the leader removed a workload automatically. Empty if a client removed it, or if its owner has expired.
 */
export const removalReason = ({ spec, batch, owner }: Workload, command: Command): string => {
  if (command.type !== 'plan/Apply') return ''
  const expired = command.plan.changes.flatMap(change =>
    change.type === 'batch' && change.step.type === 'expire' ? [change.workload] : [],
  )
  if (spec.kind !== 'batch' && expired.includes(spec.name))
    return 'it has finished, and is removed automatically'
  if (batch?.end && expired.includes(spec.name))
    return `it ${batch.end.as} ${spanOf(spec.ttlAfterEndMs ?? 0)} ago`
  if (expired.some(name => owner === `workload/${name}`)) return ''
  return batch?.end ? 'the run history limit was reached' : 'the next run replaces it'
}
