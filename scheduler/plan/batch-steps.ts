/**
 * Plans the next lifecycle step of each batch: start, completion, or removal after its TTL. Other workloads with
 * retained containers expire in the same way.
 */

import { isEnded } from '../model/lifecycle.ts'
import { isDormant } from '../model/slots.ts'
import type { Workload } from '../model/workload.ts'
import type { BatchStep } from '../model/workload-parts/batch.ts'
import { dependencyReason } from '../reconcile/dependencies.ts'
import { endOfKeptMs } from '../rules/slots/service-completion.ts'
import { spanOf } from '../rules/workloads/batch-phrases.ts'
import { type BatchProgress, type FailedSlot, progressOf } from '../rules/workloads/batch-progress.ts'
import type { PlanChange } from '../state/plan-changes.ts'
import type { State } from '../state/state.ts'
import { slotKey } from '../state/tables.ts'
import type { PlanMemory } from './memory.ts'

/** The most failed slots that a failure reason names, so that it stays one readable line. */
const FAILED_NAMED_MAX = 3

/** `memory` must be up to date with `state`. */
export const batchSteps = (state: State, nowMs: number, memory?: PlanMemory): readonly PlanChange[] => {
  const steps: PlanChange[] = []
  for (const workload of state.workloads.values()) {
    const step =
      workload.spec.kind === 'batch'
        ? nextStep(state, workload, nowMs, memory)
        : planTtlRemoval(state, workload, nowMs)
    if (step !== null) steps.push({ type: 'batch', workload: workload.spec.name, step })
  }
  return steps
}

const planTtlRemoval = (state: State, workload: Workload, nowMs: number): BatchStep | null => {
  const endedAtMs = workload.spec.ttlAfterEndMs === undefined ? null : endOfKeptMs(state, workload)
  return endedAtMs !== null && isExpired(workload, endedAtMs, nowMs) ? { type: 'expire' } : null
}

const nextStep = (
  state: State,
  workload: Workload,
  nowMs: number,
  memory: PlanMemory | undefined,
): BatchStep | null => {
  const { batch } = workload
  if (batch?.end) return isExpired(workload, batch.end.atMs, nowMs) ? { type: 'expire' } : null
  if (isDormant(workload)) return null
  const { activeDeadlineMs = Number.POSITIVE_INFINITY, count } = workload.spec
  if (batch === undefined) return dependencyReason(state, workload) === null ? { type: 'begin' } : null
  // A start time this far ahead comes from clock skew. Reset it, or the deadline might never be reached.
  if (batch.startedAtMs - nowMs > activeDeadlineMs) return { type: 'begin' }
  const isLate = nowMs - batch.startedAtMs >= activeDeadlineMs
  if (!isLate && memory?.openSlotsOf(workload).hasAny(state)) return null
  const progress = progressOf(state, workload)
  const { succeededCount, failed } = progress
  if (succeededCount === count) return { type: 'end', as: 'succeeded', succeededCount }
  // A failed slot does not stop the other slots, because their work may be needed anyway. The batch fails only when all
  // slots have finished.
  if (succeededCount + failed.length === count)
    return { type: 'end', as: 'failed', succeededCount, reason: failureReason(workload, failed) }
  if (!isLate) return null
  return { type: 'end', as: 'failed', succeededCount, reason: deadlineReason(workload, progress) }
}

/**
 * Whether the TTL has passed. An end time more than the TTL in the future comes from clock skew, and also counts as
 * expired.
 */
const isExpired = ({ spec }: Workload, endedAtMs: number, nowMs: number): boolean =>
  spec.ttlAfterEndMs !== undefined && Math.abs(nowMs - endedAtMs) >= spec.ttlAfterEndMs

/** Returns when a batch reaches its deadline or a finished workload's TTL expires, or null if neither applies. */
export const batchDueMs = (state: State, workload: Workload): number | null => {
  const { batch, spec } = workload
  if (spec.kind !== 'batch') {
    const endedAtMs = spec.ttlAfterEndMs === undefined ? null : endOfKeptMs(state, workload)
    return endedAtMs === null ? null : endedAtMs + spec.ttlAfterEndMs!
  }
  if (batch === undefined) return null
  const fromMs = batch.end?.atMs ?? batch.startedAtMs
  const waitMs = batch.end ? spec.ttlAfterEndMs : spec.activeDeadlineMs
  return waitMs === undefined || (!batch.end && isDormant(workload)) ? null : fromMs + waitMs
}

/**
 * Formats the failure reason, such as `job.3 has failed 4 times, most recently: exited with code 1` or `job.3, job.5
 * and 7 others have failed; job.3 4 times, most recently: …`.
 */
const failureReason = ({ spec }: Workload, failed: readonly FailedSlot[]): string => {
  const names = failed.slice(0, FAILED_NAMED_MAX).map(({ slot }) => slotKey(spec.name, slot))
  const { attempts, last } = failed[0]!
  const times = attempts === 1 ? '' : ` ${attempts} times`
  const how = last.reason === null ? '' : `${attempts === 1 ? '' : ', most recently'}: ${last.reason}`
  if (failed.length === 1) return `${names[0]} has failed${times}${how}`
  const otherCount = failed.length - names.length
  const rest = otherCount === 0 ? names.pop() : otherCount === 1 ? '1 other' : `${otherCount} others`
  const all = `${names.join(', ')} and ${rest} have failed`
  return times + how === '' ? all : `${all}; ${slotKey(spec.name, last.slot)}${times}${how}`
}

/**
 * Formats the reason for a missed deadline. It names a failed slot or a pod that never started running, since that is
 * the likely cause.
 */
const deadlineReason = (workload: Workload, { succeededCount, failed, live }: BatchProgress): string => {
  const { spec } = workload
  const done = `its deadline of ${spanOf(spec.activeDeadlineMs!)} has passed, with ${succeededCount} of ${spec.count} succeeded`
  if (failed.length > 0) return `${done}; ${failureReason(workload, failed)}`
  if (live === null || isEnded(live.state) || live.state === 'running') return done
  const why = live.reason === null ? '' : ` (${live.reason})`
  return `${done}; ${slotKey(spec.name, live.slot)} was still ${live.state}${why}`
}
