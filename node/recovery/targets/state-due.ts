/** When the next backup of the cluster's state is due. Pure. */
import { CONFIG_KIND, type State, VOLUME_KIND } from '../../../scheduler/index.ts'
import { STATE_BACKUP_KIND } from '../../backups/records.ts'
import { digestInputs, hasLeft, STATE_BACKUP_EVERY_MS } from '../../backups/state-health.ts'

/** The interval while users change workloads, configs, secrets or volumes. */
const AFTER_CHANGE_MS = 300_000

export const isStateBackupDue = (state: State, target: string, nowMs: number): boolean => {
  const { last, failure } = STATE_BACKUP_KIND.read(state, target) ?? {}
  if (last === undefined || failure !== undefined || last.inputs !== digestInputs(state)) return true
  if (hasLeft(state, last.node)) return true
  // The clock of the previous leader may have been ahead.
  const ageMs = Math.abs(nowMs - last.atMs)
  if (ageMs < AFTER_CHANGE_MS) return false
  const rows = [...state.workloads.values(), ...CONFIG_KIND.list(state), ...VOLUME_KIND.list(state)]
  return ageMs >= STATE_BACKUP_EVERY_MS || rows.some(({ modifiedIndex }) => modifiedIndex > last.index)
}
