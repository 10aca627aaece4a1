/**
 * The workload file fields for a volume's backups and standby copies. In a file they are on the volume's mount. A spec
 * has them in `volumePolicies`, outside the pod template, so that a change replaces no pod. The schema describes the
 * fields to editors, and `parseVolumePolicy` converts them.
 */
import * as z from 'zod'
import {
  isSame,
  type Mount,
  type Problem,
  type VolumePolicy,
  type WorkloadSpec,
} from '../../../../scheduler/index.ts'
import { isMap, omitUndefined } from '../../../api/manifests/json.ts'
import { parseInterval } from '../../../api/manifests/quantities.ts'
import {
  formatVolumePolicy,
  KEEP_MAX,
  POLICY_FIELDS,
  REPLICAS_MAX,
} from '../../../api/manifests/volume-policy.ts'
import { bool, command, filled, int, loose, type Report, read } from './readers.ts'

/** A duration that stays as it was written. */
const duration = read<unknown>(
  value => {
    const parsed = parseInterval(value)
    return parsed.ok ? { ok: true, value } : parsed
  },
  { parse: parseInterval },
)
const count = int(0, KEEP_MAX).optional()

const keepShape = {
  /** The number of newest backups to retain. */
  last: count,
  /** Retains the last backup of this many hours. */
  hourly: count,
  /** Retains the last backup of this many days. */
  daily: count,
  /** Retains the last backup of this many weeks. */
  weekly: count,
  /** Retains the last backup of this many months. */
  monthly: count,
  /** Retains the last backup of this many years. */
  yearly: count,
}

const backupShape = {
  /** `hourly`, `daily`, `weekly`, `monthly` or a cron expression. */
  schedule: loose,
  /** A time zone such as `Europe/Berlin`. Default: UTC. */
  timeZone: loose.optional(),
  /** The retention: a number of backups, or a map. Default: the last 3, 7 daily, 4 weekly and 6 monthly. */
  keep: z
    .preprocess(value => (typeof value === 'object' ? value : { last: value }), z.strictObject(keepShape))
    .optional(),
  /** The name of a backup target. Default: the cluster's default target. */
  target: loose.optional(),
  /** A command that runs in the pod before each backup, such as a database dump. */
  before: command.optional(),
  /** A command that runs in the pod after each backup. */
  after: command.optional(),
  /** The container in which `before` and `after` run. */
  container: loose.optional(),
  /** If false, the pod is not paused, and the backup is not crash-consistent. */
  pause: bool.optional(),
}

export const policyShape = {
  /** The number of copies of the volume, including the live one. Replication is asynchronous. Default: 1. */
  replicas: int(1, REPLICAS_MAX).optional(),
  /** Enables automatic failover to a standby copy that loses at most this much, such as `1m`. */
  maxDataLoss: duration.optional(),
  /** The time between two standby copies. Default: `15s`. */
  copyEvery: duration.optional(),
  /** Scheduled backups of the volume: a schedule such as `daily`, or a map. */
  backup: z
    .preprocess(
      value => (typeof value === 'string' ? { schedule: value } : value),
      z.strictObject(backupShape),
    )
    .optional(),
}

export type MountWithPolicy = Mount & { readonly policy?: VolumePolicy }
type Mounts = readonly MountWithPolicy[] | undefined
type Entry = NonNullable<WorkloadSpec['volumePolicies']>[number]

/** Collects the policies of all mounts. Reports a volume that has two different ones. */
export const completeVolumePolicies = (
  containers: readonly { readonly mounts?: Mounts; readonly volumes?: Mounts }[],
  report: Report,
): WorkloadSpec['volumePolicies'] => {
  const entries: Entry[] = []
  for (const [container, fields] of containers.entries())
    for (const list of ['mounts', 'volumes'] as const)
      for (const [at, { source, policy }] of (fields[list] ?? []).entries()) {
        if (policy === undefined || !('volume' in source)) continue
        const { volume, perSlot } = source
        const other = entries.find(each => each.volume === volume && each.perSlot === perSlot)
        if (other === undefined) entries.push(omitUndefined({ volume, perSlot, policy }))
        else if (!isSame(other.policy, policy))
          report(['pod', 'containers', container, list, at], {
            message: `gives the volume ${volume} another policy than an earlier mount: state the policy once`,
          })
      }
  return filled(entries)
}

/** Gives a problem in `volumePolicies` the path that its field has in a file. */
export const onMount = (problem: Problem, { pod, volumePolicies = [] }: WorkloadSpec): Problem => {
  const [, entry, field = ''] = /^volumePolicies\[(\d+)\](?:\.policy)?(.*?)(?:Ms)?$/.exec(problem.path) ?? []
  const { volume, perSlot } = volumePolicies[Number(entry)] ?? {}
  for (const [container, { mounts = [] }] of pod.containers.entries()) {
    const at = mounts.findIndex(
      ({ source }) => 'volume' in source && source.volume === volume && source.perSlot === perSlot,
    )
    if (at >= 0) return { ...problem, path: `pod.containers[${container}].mounts[${at}]${field}` }
  }
  return problem
}

/**
 * Moves each entry of a spec's `volumePolicies` to the first mount of its volume. The value is unvalidated: an entry
 * that is malformed or has no such mount stays, and validation rejects it.
 */
export const withPoliciesOnMounts = (value: unknown): unknown => {
  if (!isMap(value) || !Array.isArray(value.volumePolicies)) return value
  const { volumePolicies, pod, ...others } = value
  if (!isMap(pod) || !Array.isArray(pod.containers)) return value
  const left = new Set<unknown>(volumePolicies as readonly unknown[])
  const withPolicy = (mount: unknown): unknown => {
    if (!isMap(mount) || POLICY_FIELDS.some(name => name in mount)) return mount
    const { volume, perSlot } = isMap(mount.source) ? mount.source : mount
    for (const entry of left) {
      if (!isMap(entry) || !isMap(entry.policy)) continue
      if (volume === undefined || entry.volume !== volume || entry.perSlot !== perSlot) continue
      left.delete(entry)
      return { ...formatVolumePolicy(entry.policy as VolumePolicy), ...mount }
    }
    return mount
  }
  const containers = pod.containers.map(container =>
    isMap(container) && Array.isArray(container.mounts)
      ? { ...container, mounts: container.mounts.map(withPolicy) }
      : container,
  )
  return { ...others, pod: { ...pod, containers }, ...(left.size > 0 ? { volumePolicies: [...left] } : {}) }
}
