/**
 * Decides which scheduled backups are due. The times come from the replicated state, so a schedule survives restarts,
 * moves and failovers. However many times were missed, one backup follows. Pure.
 */
import {
  type BackupPolicy,
  managedVolumes,
  type NodeId,
  type State,
  type VolumeObject,
} from '../../../scheduler/index.ts'
import { nextTime } from '../../schedules/cron.ts'
import { hasLeft, holderOf } from '../state-health.ts'
import { groupOf } from './group.ts'

const RETRY_MS_MIN = 60_000
const RETRY_MS_MAX = 3_600_000
/** The tolerated skew between the clocks of two nodes. */
const AHEAD_MS_MAX = 3_600_000

/**
 * Returns the time of the next attempt, or null if the schedule has no more times. After a failure, the delay equals the
 * time for which the backup has been due, which is exponential backoff without a counter.
 */
export const nextAttemptMs = (
  { schedule, timeZone = 'UTC' }: BackupPolicy,
  {
    sinceMs,
    lastMs,
    failedAtMs,
  }: { readonly sinceMs: number; readonly lastMs: number; readonly failedAtMs: number },
): number | null => {
  const dueMs = nextTime(schedule, timeZone, Math.max(sinceMs, lastMs))
  if (dueMs === null || failedAtMs < dueMs) return dueMs
  const retryMs = failedAtMs + Math.min(RETRY_MS_MAX, Math.max(RETRY_MS_MIN, failedAtMs - dueMs))
  return Math.min(retryMs, nextTime(schedule, timeZone, failedAtMs) ?? retryMs)
}

/** The outcome of a volume's last attempt on this node. It applies even if the cluster could not record it. */
export type Attempt = { readonly atMs: number; readonly isFailed: boolean }

/** Ignores the times of a clock that was far ahead. They would suspend the schedule, without an alert. */
const latestOf = (nowMs: number, ...times: readonly (number | false | undefined)[]): number =>
  Math.max(0, ...times.map(atMs => (atMs && atMs <= nowMs + AHEAD_MS_MAX ? atMs : 0)))

const timesOf = ({ status, createdAtMs = 0 }: VolumeObject, attempt: Attempt | undefined, nowMs: number) => ({
  sinceMs: status?.backup?.sinceMs ?? createdAtMs,
  lastMs: latestOf(nowMs, status?.backup?.last?.atMs, attempt?.isFailed === false && attempt.atMs),
  failedAtMs: latestOf(nowMs, status?.backup?.failure?.atMs, attempt?.isFailed === true && attempt.atMs),
})

/** A backup that has left the cluster with its holder is replaced without waiting for the schedule. */
const replacementMs = (attempt: Attempt | undefined): number =>
  attempt === undefined ? 0 : attempt.atMs + (attempt.isFailed ? RETRY_MS_MAX : RETRY_MS_MIN)

/** Lists the groups of this node's volumes that are due, the most overdue first, and the next time that one will be. */
export const findDueGroups = (
  state: State,
  {
    self,
    nowMs,
    attempts,
  }: { readonly self: NodeId; readonly nowMs: number; readonly attempts: ReadonlyMap<string, Attempt> },
): { readonly groups: readonly (readonly string[])[]; readonly nextMs: number } => {
  const times = managedVolumes(state)
    .flatMap(row => {
      const { spec, status } = row
      const policy = spec.policy?.backup
      const isChanging = spec.movingTo !== undefined || status?.pending !== undefined
      if (policy === undefined || spec.node !== self || isChanging) return []
      const attempt = attempts.get(spec.name)
      const atMs = Math.min(
        nextAttemptMs(policy, timesOf(row, attempt, nowMs)) ?? Number.POSITIVE_INFINITY,
        hasLeft(state, holderOf(row)) ? replacementMs(attempt) : Number.POSITIVE_INFINITY,
      )
      return Number.isFinite(atMs) ? [{ name: spec.name, atMs }] : []
    })
    .sort((a, b) => a.atMs - b.atMs)
  const due = new Set(times.filter(({ atMs }) => atMs <= nowMs).map(({ name }) => name))
  const groups: string[][] = []
  for (const name of due) {
    const group = groupOf(state, name).filter(member => due.has(member))
    for (const member of group) due.delete(member)
    groups.push(group)
  }
  return { groups, nextMs: times.find(({ atMs }) => atMs > nowMs)?.atMs ?? Number.POSITIVE_INFINITY }
}
