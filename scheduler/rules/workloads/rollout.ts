/** What the policy and the state of an update allow: how many pods at a time, and whether it may replace pods at all. */

import type { Version, Workload } from '../../model/workload.ts'
import type { Rollout } from '../../model/workload-parts/rollout.ts'

type Updated = Pick<Workload, 'spec' | 'rollout' | 'isPaused'>

/** Where failed pods are tolerated, the others don't wait for them. */
export const toleratesFailures = ({ update }: Workload['spec']): boolean =>
  update.onFailure === 'continue' || (update.maxFailureRatio ?? 0) > 0

/** How many of `slotCount` pods may be replaced at once. */
export const parallelismOf = ({ update }: Workload['spec'], slotCount: number): number =>
  update.parallelismPercent === undefined
    ? update.parallelism
    : Math.max(1, Math.ceil((slotCount * update.parallelismPercent) / 100))

/** How many of `slotCount` new pods may fail without holding up the others. */
export const toleratedFailuresOf = ({ update }: Workload['spec'], slotCount: number): number =>
  update.onFailure === 'continue' ? slotCount : Math.floor((update.maxFailureRatio ?? 0) * slotCount)

/** It waits for its promotion, or will. A version that the cluster goes back to is known already. */
const isGated = ({ rollout }: Updated): boolean =>
  rollout !== undefined && rollout.isPromoted !== true && rollout.undoes === undefined

/** New pods that it may start before its promotion. Null: there is no limit. */
export const canaryCountOf = (workload: Updated): number | null =>
  isGated(workload) ? (workload.spec.update.canary ?? null) : null

/** All new pods run beside the old ones, which still take all connections. */
export const isBesideOld = (workload: Updated): boolean =>
  workload.spec.update.blueGreen === true && isGated(workload)

/** No running pod is replaced by a newer version, not even one whose successor is ready. */
export const hasStopped = ({ isPaused, rollout, spec }: Updated): boolean =>
  isPaused === true || (rollout?.state === 'failed' && spec.update.onFailure !== 'continue')

/** No new pod was ready within its deadline. By its policy, it goes on when one is. */
export const isOverdue = (workload: Updated): boolean =>
  workload.rollout?.state === 'waiting' &&
  workload.spec.update.onFailure === 'wait' &&
  canaryCountOf(workload) === null &&
  !isBesideOld(workload)

/** No other slot gets a newer version now. */
export const isHalted = (workload: Updated): boolean =>
  hasStopped(workload) || (workload.rollout?.state === 'waiting' && !isOverdue(workload))

/** When the pause after its last good pod ends; null: there is none. */
export const delayEndMs = ({ rollout, spec }: Updated, nowMs: number): number | null => {
  const { delayMs = 0 } = spec.update
  if (rollout === undefined || delayMs === 0 || rollout.readyCount === 0) return null
  const leftMs = rollout.progressedAtMs + delayMs - nowMs
  // A longer time comes from a wrong clock.
  return leftMs > 0 && leftMs <= delayMs ? nowMs + leftMs : null
}

export const isOver = ({ endedAtMs }: Rollout): boolean => endedAtMs !== undefined

/** The newest earlier version whose pods stayed up; null: there is none. */
export const versionBefore = ({ versions = [] }: Pick<Workload, 'versions'>): Version | null =>
  versions.findLast(version => version.hasFailed !== true && hasStayedUp(version)) ?? null

/** No update is known that ended otherwise, or was cut short by the next one. A restart and a way back lead to a version that had. */
export const hasStayedUp = ({ rollout }: Pick<Version, 'rollout'>): boolean =>
  rollout === undefined ||
  rollout.state === 'done' ||
  (rollout.state !== 'failed' &&
    (rollout.isRestart === true || rollout.isProven === true || rollout.undoes !== undefined))
