/** Gives a new recovery key to every repository, and deletes the records of those that can no longer be opened. */
import {
  isReachable,
  lacksRecoveryKey,
  NODES_TARGET,
  REPOSITORY_KIND,
  RESTORE_KIND,
  STATE_BACKUP_KIND,
  STATE_PATH,
  TARGET_KIND,
} from '../../backups/records.ts'
import { digestInputs, listStateTargets } from '../../backups/state-health.ts'
import { writeRecord } from '../../backups/targets/vault-keys.ts'
import type { RecoveryParts, Task } from './parts.ts'

export const listRepositoryTasks = (parts: RecoveryParts): readonly Task[] => {
  const state = parts.consensus.state()
  if (RESTORE_KIND.read(state, 'cluster')?.isReadOnly) return []
  const removal = (key: string): Task => ({
    key,
    lane: 'records',
    run: () => writeRecord(parts, { type: 'object/Remove', key, checkIndex: null }),
  })
  // The previous key must keep opening the state's repository until that has a backup which the new key decrypts.
  const awaitsBackup = (target: string): boolean =>
    listStateTargets(state).includes(target) &&
    STATE_BACKUP_KIND.read(state, target)?.last?.inputs !== digestInputs(state)
  const repositories = REPOSITORY_KIND.list(state).flatMap((row): readonly Task[] => {
    const record = REPOSITORY_KIND.documentOf(row)!
    const { target, node, path } = record
    if (!isReachable(state, record)) return [removal(REPOSITORY_KIND.key(row.spec.name))]
    if (!lacksRecoveryKey(state, record) && !record.hasOldKeys) return []
    if (node !== undefined && state.nodes.get(node)?.state !== 'alive') return []
    if (path === STATE_PATH && awaitsBackup(target)) return []
    const run = async () => (await parts.targets()).updateKeys(record, path)
    return [{ key: `keys ${row.spec.name} ${state.cluster?.recoveryKey?.id}`, lane: `target ${target}`, run }]
  })
  const removedTargets = STATE_BACKUP_KIND.list(state)
    .map(({ spec }) => spec.name)
    .filter(name => name !== NODES_TARGET && TARGET_KIND.get(state, name) === undefined)
  return [...repositories, ...removedTargets.map(name => removal(STATE_BACKUP_KIND.key(name)))]
}
