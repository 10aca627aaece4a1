/** When the next backup of the cluster's state is due. Pure. */
import { createHash } from 'node:crypto'
import { CONFIG_KIND, managedVolumes, type State, VOLUME_KIND } from '../../../scheduler/index.ts'
import { STATE_BACKUP_KIND, TARGET_KIND } from '../../backups/records.ts'
import { STATE_BACKUP_EVERY_MS } from '../../backups/state-health.ts'

/** The interval while users change workloads, configs, secrets or volumes. */
const AFTER_CHANGE_MS = 300_000

/** A digest of what a restore cannot do without: the recovery key, the targets, and the volumes that have backups. */
export const digestInputs = (state: State): string => {
  const targets = TARGET_KIND.list(state).map(({ modifiedIndex }) => modifiedIndex)
  const volumes = managedVolumes(state).flatMap(({ spec, createdIndex, status }) =>
    status?.backup?.last === undefined ? [] : [[spec.name, createdIndex]],
  )
  const inputs = [state.cluster?.recoveryKey?.id, targets, volumes]
  return createHash('sha256').update(JSON.stringify(inputs)).digest('hex').slice(0, 16)
}

export const isStateBackupDue = (state: State, target: string, nowMs: number): boolean => {
  const { last, failure } = STATE_BACKUP_KIND.read(state, target) ?? {}
  if (last === undefined || failure !== undefined || last.inputs !== digestInputs(state)) return true
  // The clock of the previous leader may have been ahead.
  const ageMs = Math.abs(nowMs - last.atMs)
  if (ageMs < AFTER_CHANGE_MS) return false
  const rows = [...state.workloads.values(), ...CONFIG_KIND.list(state), ...VOLUME_KIND.list(state)]
  return ageMs >= STATE_BACKUP_EVERY_MS || rows.some(({ modifiedIndex }) => modifiedIndex > last.index)
}
