/** Finds the backups that a user means. It fails instead of choosing an older backup than the user expects. */
import { type State, VOLUME_KIND } from '../../../scheduler/index.ts'
import { conflict, invalid, notFound } from '../../diagnostics/errors.ts'
import { type Backup, type BackupQuery, shortIdOf, type VolumeBackups } from './volume-backups.ts'

const BACKUP_ID = /^[0-9a-f]{8,64}$/

/** Throws E_INVALID. */
export const checkBackupId = (id: string): void => {
  if (!BACKUP_ID.test(id))
    throw invalid({
      message: `"${id}" is not the id of a backup`,
      why: 'an id has at least 8 hexadecimal digits',
      try: 'tutti volume backups VOLUME',
    })
}

/** Returns the backup with this id, or the newest if `id` is null. */
export const findBackup = async (
  service: Pick<VolumeBackups, 'list'>,
  state: State,
  { id, ...query }: BackupQuery & { readonly id: string | null },
): Promise<Backup> => {
  const { name, target } = query
  const { backups, failures } = await service.list(query)
  const [failure] = failures
  const found = backups.find(({ snapshot }) => snapshot.startsWith(id ?? ''))
  const hint = `tutti volume backups ${name}`
  if (found === undefined)
    throw (
      failure ??
      notFound({
        message: `volume ${name} has no backup${id === null ? '' : ` ${id}`}`,
        try: hint,
        facts: { volume: name },
      })
    )
  if (id !== null) return found
  const last = target === null ? VOLUME_KIND.get(state, name)?.status?.backup?.last : undefined
  const isNewest = last === undefined ? failure === undefined : found.atMs >= last.atMs
  if (isNewest) return found
  throw conflict({
    message: `backup ${shortIdOf(found)} may not be the newest of volume ${name}`,
    why: failure?.message ?? `its last backup, ${last?.id}, is in no repository that could be read`,
    try: `name the backup to restore: ${hint}`,
  })
}

/** Returns the backups of the other volumes from the same capture. */
export const findGroup = async (
  service: Pick<VolumeBackups, 'list'>,
  { volume, group, atMs }: Backup,
  query: Omit<BackupQuery, 'name'>,
): Promise<readonly Backup[]> => {
  const found: Backup[] = []
  for (const name of group) {
    const { backups, failures } = await service.list({ ...query, name })
    const backup = backups.find(each => each.atMs === atMs && each.group.includes(volume))
    if (backup === undefined)
      throw (
        failures[0] ??
        notFound({
          message: `volume ${name} has no backup from the same instant as that of ${volume}`,
          why: 'it has failed, or was removed',
          try: `choose another backup, or restore ${volume} alone with --only`,
        })
      )
    found.push(backup)
  }
  return found
}

/** Whether the volume exists, and no member of the cluster has its files. */
export const isLost = (state: State, name: string): boolean => {
  const node = VOLUME_KIND.get(state, name)?.spec.node
  return node !== undefined && (node === null || (state.nodes.get(node)?.state ?? 'left') === 'left')
}

/**
 * Chooses what to restore for a volume whose node has left the cluster: its newest backup, and those of the same capture
 * for other such volumes, unless they have a newer one. The list is empty if the volume has a node.
 */
export const findLatestOfLost = async (
  service: Pick<VolumeBackups, 'list'>,
  state: State,
  query: BackupQuery,
): Promise<readonly Backup[]> => {
  if (!isLost(state, query.name)) return []
  const backup = await findBackup(service, state, { ...query, id: null })
  const row = VOLUME_KIND.get(state, query.name)
  if (row?.status?.backup?.last === undefined && backup.atMs < (row?.createdAtMs ?? 0))
    throw conflict({
      message: `volume ${query.name} has no backup of its own`,
      why: `backup ${shortIdOf(backup)} is of an earlier volume with that name`,
      try: `to use it anyway: tutti volume restore ${query.name} ${shortIdOf(backup)}`,
    })
  const backups = [backup]
  for (const name of backup.group.filter(each => isLost(state, each))) {
    const other = await findBackup(service, state, { ...query, name, id: null })
    if (other.atMs === backup.atMs) backups.push(other)
    else if (other.atMs < backup.atMs)
      throw conflict({
        message: `the newest backups of ${backup.volume} and ${name} are from different times`,
        why: 'a pod mounts both, so their files may not fit together',
        try: `restore an earlier backup: tutti volume restore ${name} --group`,
      })
  }
  return backups
}
