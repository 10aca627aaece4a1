/** The next step of each update that runs: progress, the wait for its promotion or for a late pod, or its end. */
import { isRestarting } from '../model/lifecycle.ts'
import type { Pod } from '../model/pod.ts'
import { isResting } from '../model/slots.ts'
import type { Workload } from '../model/workload.ts'
import type { Rollout, RolloutStep } from '../model/workload-parts/rollout.ts'
import { whyUpdateWaits } from '../reconcile/prior-work.ts'
import { reviewWorkload } from '../reconcile/reconcile.ts'
import { patienceMs, type Tally, tallyOf } from '../reconcile/rollout-tally.ts'
import type { Review } from '../reconcile/slot-actions.ts'
import { canaryCountOf, isBesideOld, isOver } from '../rules/workloads/rollout.ts'
import type { PlanChange } from '../state/plan-changes.ts'
import type { State } from '../state/state.ts'
import { slotKey } from '../state/tables.ts'
import type { PlanMemory } from './memory.ts'

type Moment = {
  readonly nowMs: number
  /** When the leader began to lead. */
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
  // It fell asleep because all its new pods were ready.
  if (isResting(workload)) return { type: 'finish' }
  const held = whyUpdateWaits(review.state, workload)
  if (held?.hasFailed && workload.spec.update.onFailure !== 'wait' && !workload.isPaused)
    return { type: 'fail', reason: held.text }
  const tally = tallyOf(review, workload, reviewWorkload(review, workload, review.memory).needs)
  const { readyCount, failed, total, isComplete } = tally
  const { maxFailureRatio = 0, onFailure } = workload.spec.update
  const isBad = failed.length > maxFailureRatio * total
  const isPatient = onFailure === 'wait'
  if (isBad && !isPatient && !workload.isPaused && (onFailure !== 'continue' || isComplete))
    return { type: 'fail', reason: whyFailed(tally) }
  const patience = patienceMs(workload)
  const waitedMs = review.nowMs - rollout.progressedAtMs
  // A time far ahead comes from a wrong clock. This sets it right.
  if (readyCount !== rollout.readyCount || (patience !== null && waitedMs < -patience))
    return { type: 'progress', readyCount }
  if (held === null && isComplete && !isBad && !needsPromotion(workload, tally)) return { type: 'finish' }
  if (workload.isPaused || rollout.state === 'waiting') return null
  if (needsPromotion(workload, tally) && isShown(workload, tally)) return { type: 'wait' }
  if (patience === null || waitedMs < patience) return null
  // A leader at that time would have ended the update. So there was none, and no quorum.
  const { nowMs, leadsSinceMs } = review
  const hadNoLeader = leadsSinceMs <= nowMs && leadsSinceMs - rollout.progressedAtMs >= patience
  // A migration may take hours.
  if (hadNoLeader || (held && !held.hasFailed)) return { type: 'progress', readyCount, isResumed: true }
  if (isPatient) return { type: 'wait' }
  return {
    type: 'fail',
    reason: `no new pod has stayed up for ${minutes(patience)}${whyOpen(workload, tally)}`,
  }
}

/** Slots that find no place now count, too: they must not get the new version later without a promotion. */
const needsPromotion = (workload: Workload, { wantedCount }: Tally): boolean =>
  wantedCount > (isBesideOld(workload) ? 0 : (canaryCountOf(workload) ?? wantedCount))

/** Its first pods have stayed up, so a client can decide. */
const isShown = (workload: Workload, { readyCount, isTried }: Tally): boolean =>
  readyCount > 0 && (isTried || (!isBesideOld(workload) && readyCount >= (canaryCountOf(workload) ?? 0)))

const REASON_LENGTH_MAX = 300

const whyFailed = ({ failed, total }: Tally): string => {
  const [first] = failed
  const many = failed.length > 1 ? `${failed.length} of ${total} new pods have failed, such as ` : ''
  return `${many}${describe(first!)}`
}

/** Why it waits: a slot that fits nowhere, or a pod that is not ready. */
const whyOpen = ({ pending, spec }: Workload, { open }: Tally): string => {
  const [waiting] = pending
  if (waiting) return `: ${slotKey(spec.name, waiting.slot)} waits: ${waiting.reason}`
  const [first] = open
  return first ? `: ${describe(first)}` : ''
}

const describe = (pod: Pod): string => {
  const why = whyNotUp(pod)
  const text = `${slotKey(pod.workload, pod.slot)} ${conditionOf(pod)}${why === null ? '' : `: ${why}`}`
  return text.length <= REASON_LENGTH_MAX ? text : `${text.slice(0, REASON_LENGTH_MAX - 1)}…`
}

/** While a pod waits for its restart, the last part of its reason says when that comes. */
const whyNotUp = (pod: Pod): string | null =>
  pod.reason !== null && isRestarting(pod) ? pod.reason.replace(/; [^;]*$/, '') : pod.reason

const conditionOf = ({ state, health, failures = 0 }: Pod): string => {
  if (failures > 1) return `has failed ${failures} times in a row`
  if (state === 'failed') return 'has failed'
  if (state !== 'running') return `is ${state}`
  return health === 'unhealthy' ? 'is unhealthy' : 'is not ready'
}

const minutes = (ms: number): string =>
  ms < 120_000 ? `${Math.round(ms / 1_000)} seconds` : `${Math.round(ms / 60_000)} minutes`
