/**
 * Decides which scheduled backups are due. The times come from the replicated state, so a schedule survives restarts,
 * moves and failovers. However many times were missed, one backup follows. Pure.
 */
import {
  type BackupPolicy,
  managedVolumes,
  type NodeId,
  type State,
  type VolumeStatus,
} from '../../../scheduler/index.ts'
import { nextTime } from '../../schedules/cron.ts'
import { groupOf } from './group.ts'

const RETRY_MS_MIN = 60_000
const RETRY_MS_MAX = 3_600_000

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

const timesOf = (status: VolumeStatus['backup'], createdAtMs: number, attempt: Attempt | undefined) => ({
  sinceMs: status?.sinceMs ?? createdAtMs,
  lastMs: Math.max(status?.last?.atMs ?? 0, attempt?.isFailed === false ? attempt.atMs : 0),
  failedAtMs: Math.max(status?.failure?.atMs ?? 0, attempt?.isFailed === true ? attempt.atMs : 0),
})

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
    .flatMap(({ spec, status, createdAtMs = 0 }) => {
      const policy = spec.policy?.backup
      const isChanging = spec.movingTo !== undefined || status?.pending !== undefined
      if (policy === undefined || spec.node !== self || isChanging) return []
      const atMs = nextAttemptMs(policy, timesOf(status?.backup, createdAtMs, attempts.get(spec.name)))
      return atMs === null ? [] : [{ name: spec.name, atMs }]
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
