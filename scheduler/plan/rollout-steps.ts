/**
 * Plans the next step of each rollout in progress: record progress, wait for promotion or for a slow pod, finish, or
 * fail.
 */

import { isRestarting } from '../model/lifecycle.ts'
import type { Pod } from '../model/pod.ts'
import { isDormant } from '../model/slots.ts'
import type { Workload } from '../model/workload.ts'
import type { Rollout, RolloutStep } from '../model/workload-parts/rollout.ts'
import { shortened } from '../primitives/phrases.ts'
import { updateBlocker } from '../reconcile/prerequisites.ts'
import { reviewWorkload } from '../reconcile/reconcile.ts'
import { progressTimeoutMs, type Tally, tallyOf } from '../reconcile/rollout-tally.ts'
import type { Review } from '../reconcile/slot-actions.ts'
import { canaryCountOf, isBesideOld, isOver } from '../rules/workloads/rollout.ts'
import type { PlanChange } from '../state/plan-changes.ts'
import type { State } from '../state/state.ts'
import { slotKey } from '../state/tables.ts'
import type { PlanMemory } from './memory.ts'

type Moment = {
  readonly nowMs: number
  /** When this node became the leader. */
  readonly leadsSinceMs: number
  readonly memory?: PlanMemory | undefined
}

export const rolloutSteps = (state: State, moment: Moment): readonly PlanChange[] => {
  const steps: PlanChange[] = []
  for (const workload of state.workloads.values()) {
    const { rollout, spec } = workload
    const step = rollout && !isOver(rollout) ? nextStep({ state, ...moment }, workload, rollout) : null
    if (step !== null) steps.push({ type: 'rollout', workload: spec.name, step })
  }
  return steps
}

const nextStep = (review: Review & Moment, workload: Workload, rollout: Rollout): RolloutStep | null => {
  // The workload needs no pods, so the rollout is done. A workload falls asleep only after all its new pods are ready.
  if (isDormant(workload)) return { type: 'finish' }
  const held = updateBlocker(review.state, workload)
  if (held?.hasFailed && workload.spec.update.onFailure !== 'wait' && !workload.isPaused)
    return { type: 'fail', reason: held.text }
  const tally = tallyOf(review, workload, reviewWorkload(review, workload, review.memory).needs)
  const { readyCount, failed, total, isComplete } = tally
  const { maxFailureRatio = 0, onFailure } = workload.spec.update
  const isFailing = failed.length > maxFailureRatio * total
  const neverFails = onFailure === 'wait'
  if (isFailing && !neverFails && !workload.isPaused && (onFailure !== 'continue' || isComplete))
    return { type: 'fail', reason: failureReason(tally) }
  const deadlineMs = progressTimeoutMs(workload)
  const waitedMs = review.nowMs - rollout.progressedAtMs
  // A progress time far in the future comes from clock skew. Recording progress resets it.
  if (readyCount !== rollout.readyCount || (deadlineMs !== null && waitedMs < -deadlineMs))
    return { type: 'progress', readyCount }
  if (held === null && isComplete && !isFailing && !needsPromotion(workload, tally)) return { type: 'finish' }
  if (workload.isPaused || rollout.state === 'waiting') return null
  if (needsPromotion(workload, tally) && isPromotable(workload, tally)) return { type: 'wait' }
  if (deadlineMs === null || waitedMs < deadlineMs) return null
  // If the deadline passed before this leader took over, there was no leader and no quorum then, or that leader would
  // have failed the rollout.
  const { nowMs, leadsSinceMs } = review
  const hadNoLeader = leadsSinceMs <= nowMs && leadsSinceMs - rollout.progressedAtMs >= deadlineMs
  // Restart the deadline in that case, and also while a prerequisite runs, because a migration may take hours.
  if (hadNoLeader || (held && !held.hasFailed)) return { type: 'progress', readyCount, isResumed: true }
  if (neverFails) return { type: 'wait' }
  return {
    type: 'fail',
    reason: `no new pod became available within ${minutes(deadlineMs)}${stallReason(workload, tally)}`,
  }
}

/**
 * Whether a canary or blue-green rollout must be promoted. Slots that cannot be placed now count too, so that they do
 * not get the new version later without a promotion.
 */
const needsPromotion = (workload: Workload, { wantedCount }: Tally): boolean =>
  wantedCount > (isBesideOld(workload) ? 0 : (canaryCountOf(workload) ?? wantedCount))

/** Whether the first new pods are available, so that a client can decide on the promotion. */
const isPromotable = (workload: Workload, { readyCount, isTried }: Tally): boolean =>
  readyCount > 0 && (isTried || (!isBesideOld(workload) && readyCount >= (canaryCountOf(workload) ?? 0)))

const REASON_LENGTH_MAX = 300

const failureReason = ({ failed, total }: Tally): string => {
  const [first] = failed
  const many = failed.length > 1 ? `${failed.length} of ${total} new pods have failed, such as ` : ''
  return `${many}${describe(first!)}`
}

/** Describes what the rollout is waiting for: a slot that cannot be placed, or a pod that is not ready. */
const stallReason = ({ pending, spec }: Workload, { open }: Tally): string => {
  const [waiting] = pending
  if (waiting) return `: ${slotKey(spec.name, waiting.slot)} waits: ${waiting.reason}`
  const [first] = open
  return first ? `: ${describe(first)}` : ''
}

const describe = (pod: Pod): string => {
  const why = unavailableReason(pod)
  const text = `${slotKey(pod.workload, pod.slot)} ${conditionOf(pod)}${why === null ? '' : `: ${why}`}`
  return shortened(text, REASON_LENGTH_MAX)
}

/**
 * Returns the pod's reason. For a pod in restart backoff, drops the last clause, which only says when the restart is
 * due.
 */
const unavailableReason = (pod: Pod): string | null =>
  pod.reason !== null && isRestarting(pod) ? pod.reason.replace(/; [^;]*$/, '') : pod.reason

const conditionOf = ({ state, health, failures = 0 }: Pod): string => {
  if (failures > 1) return `has failed ${failures} times in a row`
  if (state === 'failed') return 'has failed'
  if (state !== 'running') return `is ${state}`
  return health === 'unhealthy' ? 'is unhealthy' : 'is not ready'
}

const minutes = (ms: number): string =>
  ms < 120_000 ? `${Math.round(ms / 1_000)} seconds` : `${Math.round(ms / 60_000)} minutes`
