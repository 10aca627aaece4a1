/** When the standby copies of a volume are stale, and when its backup is overdue. */
import type { BackupPolicy } from '../../model/volume.ts'
import type { Schedule, ScheduleTime } from '../../model/workload-parts/schedule.ts'
import { memoized } from '../../objects/memoized.ts'
import { silenceOfEndMs, VOLUME_LEASE } from '../pods/lease.ts'
import type { VolumeGroup } from './groups.ts'
import type { VolumeObject } from './status.ts'

/** Without `maxDataLossMs`, no copy younger than this is stale. */
const STALE_MS_MIN = 300_000
/** A copy may be one interval old while the next is made, so two missed intervals are tolerated. */
const STALE_INTERVALS = 3
/** How long a scheduled backup may take, including its retries. */
const OVERDUE_MS = 3_600_000

/** The age beyond which a copy is stale. With `maxDataLossMs`, an older copy would prevent an automatic failover. */
export const staleAfterMs = ({ copyEveryMs, maxDataLossMs }: VolumeGroup): number =>
  Math.max(
    STALE_INTERVALS * copyEveryMs,
    maxDataLossMs === null ? STALE_MS_MIN : maxDataLossMs - silenceOfEndMs(VOLUME_LEASE),
  )

/** Whether even the newest copy of the volume is stale. False before the first copy. */
export const isCopyStale = (group: VolumeGroup, { status }: VolumeObject, nowMs: number): boolean => {
  const times = status?.standbys.flatMap(({ copy }) => copy?.asOfMs ?? []) ?? []
  return times.length > 0 && nowMs - Math.max(...times) > staleAfterMs(group)
}

/** Returns the first time of a cron expression after `afterMs`, or null if there is none. */
export type NextBackupTime = (
  time: ScheduleTime & Pick<Schedule, 'timeZone'>,
  afterMs: number,
) => number | null

/** A volume without a node has no files, so its backup is never overdue. */
export const isBackupOverdue = (
  { spec, status }: VolumeObject,
  nextTime: NextBackupTime,
  nowMs: number,
): boolean => {
  const policy = spec.policy?.backup
  if (policy === undefined || status?.backup === undefined || spec.node === null) return false
  const afterMs = Math.max(status.backup.sinceMs, status.backup.last?.atMs ?? 0)
  if (nowMs - afterMs <= OVERDUE_MS) return false
  const dueMs = nextTime(timeOf(policy), afterMs)
  return dueMs !== null && nowMs - dueMs > OVERDUE_MS
}

/** Memoized, because the calendar caches its results by this object. */
const timeOf = memoized(({ schedule, timeZone }: BackupPolicy) => ({
  cron: schedule,
  ...(timeZone === undefined ? {} : { timeZone }),
}))
