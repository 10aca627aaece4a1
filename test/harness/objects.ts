/** A table of cluster objects for tests that build only part of a state. */
import type { ClusterObject } from '../../scheduler/index.ts'
import { objectKey } from '../../scheduler/model/object-key.ts'
import { emptyTables, type Tables } from '../../scheduler/state/tables.ts'

export const objectTable = (
  rows: readonly (Pick<ClusterObject, 'spec'> & Partial<ClusterObject>)[] = [],
): Tables['objects'] => {
  const { objects } = emptyTables()
  for (const row of rows) objects.set(objectKey(row.spec), { createdIndex: 1, modifiedIndex: 1, ...row })
  return objects
}
