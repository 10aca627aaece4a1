/** Which targets get backups of the cluster's state, how those backups fare, and which volumes await a restore. Pure. */
import { createHash } from 'node:crypto'
import {
  managedVolumes,
  type Node,
  type NodeId,
  type State,
  VOLUME_KIND,
  type VolumeObject,
} from '../../scheduler/index.ts'
import { conflict } from '../diagnostics/errors.ts'
import {
  NODES_TARGET,
  RESTORE_KIND,
  resolveTargetName,
  STATE_BACKUP_KIND,
  type StateBackupRecord,
  TARGET_KIND,
} from './records.ts'

export const STATE_BACKUP_EVERY_MS = 3_600_000

export type StateBackup = Partial<StateBackupRecord> & {
  readonly target: string
  readonly isOverdue: boolean
}

/** `node` is the name of the destroyed node that had the volume. */
export type AwaitedVolume = { readonly name: string; readonly node: string; readonly error: string | null }

/** Every target that was set, and the built-in one while a volume's backups go there. */
export const listStateTargets = (state: State): readonly string[] => {
  const usesNodes = managedVolumes(state).some(({ spec: { policy }, status }) =>
    policy?.backup === undefined
      ? status?.backup?.repositories[0]?.target === NODES_TARGET
      : resolveTargetName(state, policy.backup.target) === NODES_TARGET,
  )
  return [...TARGET_KIND.list(state).map(({ spec }) => spec.name), ...(usesNodes ? [NODES_TARGET] : [])]
}

/** The node whose data directory has the volume's last backup. Undefined if that backup is in a target that was set. */
export const holderOf = ({ status }: VolumeObject): NodeId | undefined => {
  const [newest] = status?.backup?.repositories ?? []
  return newest?.target === NODES_TARGET ? newest.node : undefined
}

export const hasLeft = ({ nodes }: State, id: NodeId | undefined): boolean =>
  id !== undefined && (nodes.get(id)?.state ?? 'left') === 'left'

/** Throws E_CONFLICT if a node that is to leave holds the last backup of a volume whose own node is not alive. */
export const checkHeldBackups = (state: State, { id, name }: Node): void => {
  const volume = managedVolumes(state).find(
    row => holderOf(row) === id && state.nodes.get(row.spec.node as NodeId)?.state !== 'alive',
  )?.spec.name
  if (volume === undefined) return
  throw conflict({
    message: `${name} has the last backup of volume ${volume}`,
    why: "the volume's own node is not alive",
    try: `while ${name} runs: tutti volume restore ${volume} --on NODE; to lose the backup: tutti node rm ${name} --force`,
    facts: { node: name, volume },
  })
}

/** A digest of what a restore cannot do without: the recovery key, the targets, and the volumes that have backups. */
export const digestInputs = (state: State): string => {
  const targets = TARGET_KIND.list(state).map(({ modifiedIndex }) => modifiedIndex)
  const volumes = managedVolumes(state).flatMap(({ spec, createdIndex, status }) =>
    status?.backup?.last === undefined ? [] : [[spec.name, createdIndex]],
  )
  const inputs = [state.cluster?.recoveryKey?.id, targets, volumes]
  return createHash('sha256').update(JSON.stringify(inputs)).digest('hex').slice(0, 16)
}

/** A backup is overdue when two in a row are missing. */
export const listStateBackups = (state: State, nowMs: number): readonly StateBackup[] =>
  RESTORE_KIND.read(state, 'cluster')?.isReadOnly
    ? []
    : listStateTargets(state).map(target => {
        const record = STATE_BACKUP_KIND.read(state, target)
        const sinceMs = record?.last?.atMs ?? record?.sinceMs ?? TARGET_KIND.get(state, target)?.createdAtMs
        return { ...record, target, isOverdue: nowMs - (sinceMs ?? nowMs) > 2 * STATE_BACKUP_EVERY_MS }
      })

/** Lists the volumes that are still bound to a node that was destroyed before the cluster was restored. */
export const listAwaitedVolumes = (state: State): readonly AwaitedVolume[] => {
  const record = RESTORE_KIND.read(state, 'cluster')
  if (record === undefined) return []
  return VOLUME_KIND.list(state).flatMap(({ spec: { name, node: id } }) => {
    const node = id === null ? undefined : record.nodes[id]
    if (node === undefined) return []
    return [{ name, node, error: record.errors.find(({ volume }) => volume === name)?.message ?? null }]
  })
}
