/** Validates volume policies. The API parses cron expressions, because the scheduler has no calendar logic. */
import type { PodLease } from '../model/pod.ts'
import type { BackupPolicy, VolumePolicy } from '../model/volume.ts'
import type { WorkloadSpec } from '../model/workload.ts'
import { leaseOf, silenceOfEndMs, VOLUME_LEASE } from '../rules/pods/lease.ts'
import { COPY_EVERY_MS_DEFAULT, isMounted, isReplicated } from '../rules/workloads/volume-policies.ts'
import { checkNumber, type Report, Seen } from './report.ts'

const REPLICAS_MAX = 5
const COPY_EVERY_MS_MIN = 1_000
const DAY_MS = 86_400_000
const KEEP_MAX = 10_000
const TEXT_LENGTH_MAX = 256
const HOOK_LENGTH_MAX = 32_768

/** `lease` is the lease of the volume's pods, which determines the smallest possible `maxDataLossMs`. */
export const checkVolumePolicy = (
  report: Report,
  path: string,
  policy: VolumePolicy,
  lease: PodLease = VOLUME_LEASE,
): void => {
  const { backup, replicas = 1, copyEveryMs = COPY_EVERY_MS_DEFAULT, maxDataLossMs } = policy
  if (backup !== undefined) checkBackup(report, `${path}.backup`, backup)
  checkNumber(report, `${path}.replicas`, replicas, 1, REPLICAS_MAX)
  checkNumber(report, `${path}.copyEveryMs`, copyEveryMs, COPY_EVERY_MS_MIN, DAY_MS)
  for (const field of ['copyEveryMs', 'maxDataLossMs'] as const)
    if (policy[field] !== undefined && !isReplicated(policy))
      report(`${path}.${field}`, 'requires replicas of 2 or more')
  if (maxDataLossMs === undefined) return
  checkNumber(report, `${path}.maxDataLossMs`, maxDataLossMs, 0, 365 * DAY_MS)
  const fencingMs = silenceOfEndMs(lease)
  const seconds = (ms: number): string => `${Math.ceil(ms / 1_000)} s`
  if (maxDataLossMs < copyEveryMs + fencingMs)
    report(
      `${path}.maxDataLossMs`,
      `must be at least ${seconds(copyEveryMs + fencingMs)}: a copy is made every ${seconds(copyEveryMs)} (copyEvery), ` +
        `and a pod without contact may write for ${seconds(fencingMs)} more until it is fenced`,
    )
}

const checkBackup = (report: Report, path: string, backup: BackupPolicy): void => {
  for (const field of ['schedule', 'timeZone', 'target', 'container'] as const)
    if (backup[field] === '' || (backup[field]?.length ?? 0) > TEXT_LENGTH_MAX)
      report(`${path}.${field}`, `must have 1 to ${TEXT_LENGTH_MAX} characters`)
  const counts = Object.entries(backup.keep)
  for (const [period, count] of counts) checkNumber(report, `${path}.keep.${period}`, count, 0, KEEP_MAX)
  if (!counts.some(([, count]) => count > 0)) report(`${path}.keep`, 'must retain at least one backup')
  for (const field of ['before', 'after'] as const) {
    const command = backup[field]
    if (command !== undefined && (!command[0] || command.join(' ').length > HOOK_LENGTH_MAX))
      report(`${path}.${field}`, `must be a command of 1 to ${HOOK_LENGTH_MAX} characters`)
  }
}

export const checkVolumePolicies = (report: Report, spec: WorkloadSpec): void => {
  if (spec.volumePolicies === undefined) return
  const seen = new Seen()
  for (const [number, declared] of spec.volumePolicies.entries()) {
    const { volume, perSlot, policy } = declared
    const path = `volumePolicies[${number}]`
    if (!isMounted(spec.pod, declared)) report(path, `no container mounts the volume ${volume}`)
    if (!seen.add(`${volume} ${perSlot}`)) report(path, `the volume ${volume} has two policies`)
    if (spec.kind === 'global' && isReplicated(policy))
      report(`${path}.policy.replicas`, 'is not for global workloads, whose pods cannot change their node')
    checkVolumePolicy(report, `${path}.policy`, policy, leaseOf(spec) ?? VOLUME_LEASE)
  }
}
