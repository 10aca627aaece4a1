/**
 * Admission of backup and replication policies, beyond what the state machine validates: the calendar, the target, the
 * permissions for hooks, and that a volume's policy has only one source.
 */
import {
  findDeclaredVolumes,
  isSame,
  namespaceOf,
  type PodTemplate,
  type State,
  type VolumePolicy,
  volumeNameOf,
  type Workload,
  type WorkloadSpec,
} from '../../../../scheduler/index.ts'
import { NODES_TARGET, TARGET_KIND } from '../../../backups/records.ts'
import { conflict, type Failure, invalid, invalidField } from '../../../diagnostics/errors.ts'
import { isMap, type JsonMap } from '../../manifests/json.ts'
import { formatVolumePolicy, parseVolumePolicy } from '../../manifests/volume-policy.ts'
import { checkCaller } from '../../requests/access.ts'
import type { Caller } from '../../requests/request.ts'
import { OPERATOR } from '../operation.ts'
import { findScheduleProblem } from '../schedules/check-times.ts'
import { checkPrivileges, templatesOf } from '../tenancy/privileges.ts'

type Change = {
  /** The volume's full name. For the volumes of all slots, that of slot 1. */
  readonly volume: string
  readonly before: VolumePolicy | undefined
  readonly after: VolumePolicy | undefined
}

const slotOf = (volume: string): number => Number(/\.(\d+)$/.exec(volume)?.[1] ?? 1)

const inFirstSlot = (volume: string): string => volume.replace(/\.\d+$/, '.1')

/** Counts the volumes of all slots as one, as a declaration with `perSlot` does. */
const mounts = (workload: string, pod: PodTemplate, volume: string): boolean =>
  pod.containers.some(({ mounts = [] }) =>
    mounts.some(
      ({ source }) =>
        'volume' in source && inFirstSlot(volumeNameOf(workload, 1, source)) === inFirstSlot(volume),
    ),
  )

/**
 * Lists the workloads that declare a policy for the volume, which need not exist yet. A run of a schedule has only a
 * copy of its template's declaration, so it does not count.
 */
const findDeclarations = ({ workloads }: State, volume: string) =>
  [...workloads.values()].flatMap(({ owner, spec: { name, volumePolicies = [] } }) =>
    (owner?.startsWith('workload/') ? [] : volumePolicies)
      .filter(declared => volumeNameOf(name, slotOf(volume), declared) === volume)
      .map(({ policy }) => ({ workload: name, policy })),
  )

const declaredElsewhere = (volume: string, workload: string): Failure =>
  conflict({
    message: `the workload ${workload} gives the volume ${volume} another policy`,
    why: 'the backups and standby copies of a volume have one source, so nothing was changed',
    try: `change the policy in the file of ${workload}, or remove it there first`,
    facts: { volume, workload },
  })

const hooksOf = (policy: VolumePolicy | undefined) => {
  const { before, after, container } = policy?.backup ?? {}
  return before === undefined && after === undefined ? null : [before ?? [], after ?? [], container ?? '']
}

/**
 * A hook is a command in a running pod, so it requires what `tutti exec` into each of the volume's pods does. That
 * includes earlier versions, because a rollback keeps the hooks. `applied` is the workload that declares them, if any.
 */
const checkHooks = (
  caller: Caller,
  { workloads }: State,
  { volume, before, after }: Change,
  applied?: WorkloadSpec,
): void => {
  if (hooksOf(after) === null || isSame(hooksOf(before), hooksOf(after))) return
  checkCaller(caller, `set the backup hooks of the volume ${volume}`, { ...OPERATOR, grant: 'exec' })
  // Hooks run only in the volume's namespace.
  const rows = [...workloads.values()].filter(({ spec }) => namespaceOf(spec.name) === namespaceOf(volume))
  const check = (workload: string, pod: PodTemplate, title: string): void => {
    if (mounts(workload, pod, volume))
      checkPrivileges(caller, { action: `run backup hooks in ${title}`, workload, pod })
  }
  if (applied !== undefined) check(applied.name, applied.pod, applied.name)
  for (const row of rows) for (const [pod, title] of templatesOf(row)) check(row.spec.name, pod, title)
  const container = after?.backup?.container
  const others = rows.map(({ spec }) => spec).filter(({ name }) => name !== applied?.name)
  const own = [applied ?? [], others].flat().filter(({ name, pod }) => mounts(name, pod, volume))
  const names = own.flatMap(({ pod }) => pod.containers.map(({ name }) => name))
  if (container !== undefined && own.length > 0 && !names.includes(container))
    throw invalid({
      message: `volume ${volume}: backup.container: there is no container "${container}"`,
      why: `the pods that mount the volume have ${[...new Set(names)].join(', ')}`,
    })
}

const checkBackup = async (state: State, { volume, before, after }: Change): Promise<void> => {
  if (after?.backup === undefined || isSame(before?.backup, after.backup)) return
  const { schedule: cron, timeZone, target } = after.backup
  const problem = await findScheduleProblem(timeZone === undefined ? { cron } : { cron, timeZone })
  if (problem !== null)
    throw invalidField(
      'backup',
      `volume ${volume}: backup.${problem.replace('schedule.timeZone', 'timeZone')}`,
    )
  if (target !== undefined && target !== NODES_TARGET && TARGET_KIND.get(state, target) === undefined)
    throw invalid({
      message: `volume ${volume}: backup.target: there is no backup target "${target}"`,
      try: 'tutti backup-target ls',
      facts: { field: 'backup.target', target },
    })
}

/** Checks a policy that is written to the volume itself. Throws E_CONFLICT, E_FORBIDDEN or E_INVALID. */
export const checkVolumePolicy = async (caller: Caller, state: State, change: Change): Promise<void> => {
  const { volume, before, after } = change
  if (isSame(before, after)) return
  const other = findDeclarations(state, volume).find(({ policy }) => !isSame(policy, after))
  if (other !== undefined) throw declaredElsewhere(volume, other.workload)
  checkHooks(caller, state, change)
  await checkBackup(state, change)
}

/** Checks the policies that `spec` adds or changes. Throws E_CONFLICT, E_FORBIDDEN or E_INVALID. */
export const checkDeclaredPolicies = async (
  caller: Caller,
  state: State,
  row: Workload | null,
  spec: WorkloadSpec,
): Promise<void> => {
  for (const declared of spec.volumePolicies ?? []) {
    const volume = volumeNameOf(spec.name, 1, declared)
    const before = row?.spec.volumePolicies?.find(each => volumeNameOf(spec.name, 1, each) === volume)?.policy
    const change = { volume, before, after: declared.policy }
    if (isSame(before, declared.policy)) continue
    const other = findDeclarations(state, volume).find(
      ({ workload, policy }) => workload !== spec.name && !isSame(policy, declared.policy),
    )
    if (other !== undefined) throw declaredElsewhere(volume, other.workload)
    const own = findDeclaredVolumes(state, spec.name, declared).find(({ spec: { policy } }) =>
      [undefined, before, declared.policy].every(accepted => !isSame(policy, accepted)),
    )
    if (own !== undefined)
      throw conflict({
        message: `the volume ${own.spec.name} has another policy already`,
        why: 'it is from tutti volume set, from a claim, or from a workload that was removed; nothing was changed',
        try: `remove it, and apply again: tutti volume set ${own.spec.name} --backup none --replicas 1`,
        facts: { volume: own.spec.name },
      })
    checkHooks(caller, state, change, spec)
    await checkBackup(state, change)
  }
}

/** The current backup settings as fields. A default retention is left out, so that it follows a new schedule. */
const backupFieldsOf = ({ backup }: VolumePolicy): object => {
  if (backup === undefined) return {}
  const { keep, ...others } = backup
  const plain = parseVolumePolicy({ backup: backup.schedule })
  return plain.ok && isSame(plain.policy?.backup?.keep, keep) ? others : backup
}

/** Merges fields in the workload file's form into a policy. Null removes a field. Throws E_INVALID. */
export const patchPolicy = (current: VolumePolicy | undefined, patch: JsonMap): VolumePolicy | undefined => {
  const policy = current ?? {}
  const backup = typeof patch.backup === 'string' ? { schedule: patch.backup } : patch.backup
  const isSingle = 'replicas' in patch && Number(patch.replicas ?? 1) === 1
  const parsed = parseVolumePolicy({
    ...formatVolumePolicy(policy),
    ...(isSingle ? { copyEvery: null, maxDataLoss: null } : {}),
    ...patch,
    ...(isMap(backup) ? { backup: { ...backupFieldsOf(policy), ...backup } } : {}),
  })
  if (parsed.ok) return parsed.policy ?? undefined
  throw invalid({
    message: parsed.issues.map(({ path, message }) => `${path.join('.')}: ${message}`).join('\n'),
    try: 'tutti help volumes',
  })
}

/** Summarizes a policy for the message of a write. */
export const describePolicy = ({ backup, replicas = 1, maxDataLossMs }: VolumePolicy = {}): string => {
  const backups =
    backup === undefined
      ? 'no scheduled backups'
      : `backups at "${backup.schedule}" ${backup.timeZone ?? 'UTC'}`
  if (replicas === 1) return `${backups}, no standby copy`
  const copies = replicas === 2 ? 'one standby copy' : `${replicas - 1} standby copies`
  const failover =
    maxDataLossMs === undefined
      ? 'no automatic failover without maxDataLoss'
      : `automatic failover that loses at most ${formatVolumePolicy({ maxDataLossMs }).maxDataLoss}`
  return `${backups}, ${copies}, ${failover}`
}
