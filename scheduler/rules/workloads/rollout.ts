/**
 * Rules that follow from an update's policy and state: how many pods it replaces at a time, and whether it may replace
 * pods at all.
 */

import type { Version, Workload } from '../../model/workload.ts'
import type { Rollout } from '../../model/workload-parts/rollout.ts'

type Updated = Pick<Workload, 'spec' | 'rollout' | 'isPaused'>

/** Whether the policy tolerates failed pods, so that the update does not wait for them. */
export const toleratesFailures = ({ update }: Workload['spec']): boolean =>
  update.onFailure === 'continue' || (update.maxFailureRatio ?? 0) > 0

/** How many of `slotCount` pods may be replaced at once. */
export const parallelismOf = ({ update }: Workload['spec'], slotCount: number): number =>
  update.parallelismPercent === undefined
    ? update.parallelism
    : Math.max(1, Math.ceil((slotCount * update.parallelismPercent) / 100))

/** How many of `slotCount` new pods may fail without blocking the update. */
export const toleratedFailuresOf = ({ update }: Workload['spec'], slotCount: number): number =>
  update.onFailure === 'continue' ? slotCount : Math.floor((update.maxFailureRatio ?? 0) * slotCount)

/**
 * Whether a canary or blue-green update still needs its promotion. A rollback needs none, because its version is known
 * to be good.
 */
const isGated = ({ rollout }: Updated): boolean =>
  rollout !== undefined && rollout.isPromoted !== true && rollout.undoes === undefined

/** How many new pods the update may start before its promotion. Null if there is no limit. */
export const canaryCountOf = (workload: Updated): number | null =>
  isGated(workload) ? (workload.spec.update.canary ?? null) : null

/**
 * Whether this is a blue-green update before its promotion: all new pods run beside the old pods, which still get all
 * traffic.
 */
export const isBesideOld = (workload: Updated): boolean =>
  workload.spec.update.blueGreen === true && isGated(workload)

/** Whether the update is paused or has failed, so that no running pod is replaced, even if its replacement is ready. */
export const hasStopped = ({ isPaused, rollout, spec }: Updated): boolean =>
  isPaused === true || (rollout?.state === 'failed' && spec.update.onFailure !== 'continue')

/** Whether no new pod became ready before the deadline, and the update waits for one because of `onFailure: wait`. */
export const isOverdue = (workload: Updated): boolean =>
  workload.rollout?.state === 'waiting' &&
  workload.spec.update.onFailure === 'wait' &&
  canaryCountOf(workload) === null &&
  !isBesideOld(workload)

/** Whether the update currently starts no further pods of the new version. */
export const isHalted = (workload: Updated): boolean =>
  hasStopped(workload) || (workload.rollout?.state === 'waiting' && !isOverdue(workload))

/** Returns when the `delayMs` after the last successful pod elapses. Null if no delay is running. */
export const delayEndMs = ({ rollout, spec }: Updated, nowMs: number): number | null => {
  const { delayMs = 0 } = spec.update
  if (rollout === undefined || delayMs === 0 || rollout.readyCount === 0) return null
  const leftMs = rollout.progressedAtMs + delayMs - nowMs
  // More remaining time than the whole delay comes from clock skew, and is ignored.
  return leftMs > 0 && leftMs <= delayMs ? nowMs + leftMs : null
}

export const isOver = ({ endedAtMs }: Rollout): boolean => endedAtMs !== undefined

/** Returns the rollback target: the newest earlier version whose pods became available. Null if there is none. */
export const versionBefore = ({ versions = [] }: Pick<Workload, 'versions'>): Version | null =>
  versions.findLast(version => version.hasFailed !== true && wasAvailable(version)) ?? null

/**
 * Whether a version's pods became available: it has no recorded update, or its update completed. An update that the
 * next one interrupted counts only if it was a restart, a rollback or marked `isProven`, because its version was then
 * already known to be good.
 */
export const wasAvailable = ({ rollout }: Pick<Version, 'rollout'>): boolean =>
  rollout === undefined ||
  rollout.state === 'done' ||
  (rollout.state !== 'failed' &&
    (rollout.isRestart === true || rollout.isProven === true || rollout.undoes !== undefined))
