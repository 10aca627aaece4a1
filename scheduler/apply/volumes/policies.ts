/** Copies the volume policies of workloads to their volumes, and applies the effects of a changed policy. */
import { isOwner } from '../../model/lifecycle.ts'
import type { VolumePolicy } from '../../model/volume.ts'
import type { WorkloadSpec } from '../../model/workload.ts'
import { VOLUME_KIND } from '../../objects/kinds.ts'
import { isSame } from '../../primitives/canonical.ts'
import { isOutdated } from '../../rules/pods/replacement.ts'
import { findVolumeUsers, type VolumeObject, volumeStatusOf } from '../../rules/volumes/status.ts'
import {
  findDeclaredVolumes,
  isMounted,
  isPlainVolume,
  isReplicated,
} from '../../rules/workloads/volume-policies.ts'
import type { Command, Refusal } from '../../state/commands.ts'
import type { Tables } from '../../state/tables.ts'
import { modifiedMeta } from '../meta.ts'
import { type ApplyContext, refuse } from '../step.ts'
import { applyWorkload, replacePods } from '../workloads/workloads.ts'
import { patched } from './rows.ts'

type Apply = Extract<Command, { type: 'workload/Apply' }>

/**
 * Applies `workload/Apply`. A volume loses its policy only if the workload still mounts it, and no workload declares
 * one any more. So the volumes of a removed workload stay protected.
 */
export const applyWorkloadWithPolicies = (
  tables: Tables,
  command: Apply,
  step: ApplyContext,
): Refusal | null => {
  const { spec } = command
  const before = tables.workloads.get(spec.name)?.spec
  if (spec.volumePolicies === undefined && before?.volumePolicies === undefined)
    return applyWorkload(tables, command, step)
  const declared = policiesByVolume(tables, spec)
  const unfit = [...declared.keys()].find(name => !isPlainVolume(VOLUME_KIND.get(tables, name)!.spec))
  if (unfit !== undefined)
    return refuse(
      'E_INVALID',
      `volumePolicies: volume ${unfit} is shared or has mount options, so it can have neither backups nor replicas`,
      { path: 'volumePolicies', volume: unfit },
    )
  const refusal = applyWorkload(tables, command, step)
  if (refusal) return refusal
  const stillMounted = (before?.volumePolicies ?? []).filter(one => isMounted(spec.pod, one))
  for (const [name, policy] of policiesByVolume(tables, { name: spec.name, volumePolicies: stillMounted }))
    if (!declared.has(name) && isSame(VOLUME_KIND.get(tables, name)!.spec.policy, policy))
      setPolicy(tables, name, findDeclaredPolicy(tables, name), step)
  for (const [name, policy] of declared) setPolicy(tables, name, policy, step)
  return null
}

const policiesByVolume = (
  tables: Tables,
  { name, volumePolicies = [] }: Pick<WorkloadSpec, 'name' | 'volumePolicies'>,
): ReadonlyMap<string, VolumePolicy> =>
  new Map(
    volumePolicies.flatMap(one =>
      findDeclaredVolumes(tables, name, one).map(({ spec }) => [spec.name, one.policy] as const),
    ),
  )

const findDeclaredPolicy = (tables: Tables, volume: string): VolumePolicy | undefined => {
  for (const { spec, owner } of tables.workloads.values()) {
    // A run of a schedule has only a copy of its template's declaration.
    if (owner?.startsWith('workload/')) continue
    const policy = spec.volumePolicies && policiesByVolume(tables, spec).get(volume)
    if (policy !== undefined) return policy
  }
  return undefined
}

const setPolicy = (
  tables: Tables,
  name: string,
  policy: VolumePolicy | undefined,
  step: ApplyContext,
): void => {
  const row = VOLUME_KIND.get(tables, name)!
  if (isSame(row.spec.policy, policy)) return
  const next = { ...row, ...modifiedMeta(tables, row, step), spec: patched(row.spec, { policy }) }
  tables.objects.set(VOLUME_KIND.key(name), withSchedule(row, next, step))
  replaceUnleasedPods(tables, row, next, step)
}

/** Records when a backup schedule was set or changed. Whether a backup is due or overdue counts from then. */
export const withSchedule = (
  before: VolumeObject | undefined,
  after: VolumeObject,
  { atMs }: ApplyContext,
): VolumeObject => {
  const [previous, next] = [before?.spec.policy?.backup, after.spec.policy?.backup]
  if (previous?.schedule === next?.schedule && previous?.timeZone === next?.timeZone) return after
  const status = volumeStatusOf(after)
  const backup = patched(status.backup ?? { sinceMs: atMs, repositories: [] }, {
    sinceMs: atMs,
    isOverdue: undefined,
  })
  return { ...after, status: { ...status, backup } }
}

/**
 * Starts a rolling restart of the workloads whose pods have no lease, when their volume gets standbys. A pod cannot
 * get a lease later, and without one its volume never fails over automatically. Batch pods are left to finish.
 */
export const replaceUnleasedPods = (
  tables: Tables,
  before: VolumeObject | undefined,
  after: VolumeObject,
  step: ApplyContext,
): void => {
  if (isReplicated(before?.spec.policy) || !isReplicated(after.spec.policy)) return
  for (const pod of findVolumeUsers(tables, [after])) {
    const workload = tables.workloads.get(pod.workload)
    if (pod.lease !== undefined || !isOwner(pod) || workload?.spec.kind !== 'service') continue
    if (!workload.stopped && !isOutdated(pod, workload)) replacePods(tables, workload, step)
  }
}
