/**
 * Maintains each workload's `statusIndex`: the last log entry that changed one of its pods, its pending slots, its
 * rollout, its sleep state or its batch status.
 */
import type { RowChange } from '../state/changes.ts'
import type { Tables } from '../state/tables.ts'
import { isOldEntry } from './protocol.ts'

/** Updates the workloads that the current command's recorded changes affect. */
export const markStatus = (tables: Tables): void => {
  const names = new Set<string>()
  for (const change of tables.recorder.recorded) {
    const name = affectedWorkload(change)
    if (name !== null) names.add(name)
  }
  if (names.size === 0 || isOldEntry(tables)) return
  for (const name of names) {
    const workload = tables.workloads.get(name)
    if (workload) tables.workloads.set(name, { ...workload, statusIndex: tables.index })
  }
}

const affectedWorkload = ({ table, before, after }: RowChange): string | null => {
  if (table === 'pod') return (after ?? before)!.workload
  if (table !== 'workload' || !before || !after) return null
  const isSame =
    before.pending === after.pending &&
    before.isAsleep === after.isAsleep &&
    before.batch === after.batch &&
    before.rollout === after.rollout
  return isSame ? null : after.spec.name
}
