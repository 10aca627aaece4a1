/** Deletes workloads and cluster objects, with cascading deletion of the rows that they own. */

import { isEnded } from '../../model/lifecycle.ts'
import type { ClusterObject } from '../../model/object.ts'
import { objectKey } from '../../model/object-key.ts'
import type { Pod } from '../../model/pod.ts'
import { BY_OWNER } from '../../objects/kind.ts'
import { usersOfConfig } from '../../rules/workloads/config-users.ts'
import type { Command, Refusal } from '../../state/commands.ts'
import { deleteEndedPods, podsOfWorkload, slotKey, type Tables, updatePod } from '../../state/tables.ts'
import { checkLock } from '../meta.ts'
import { type ApplyContext, refuse } from '../step.ts'

type RemoveWorkload = Extract<Command, { type: 'workload/Remove' }>
type RemoveObject = Extract<Command, { type: 'object/Remove' }>

export const removeWorkload = (
  tables: Tables,
  { name }: RemoveWorkload,
  step: ApplyContext,
): Refusal | null => {
  if (!tables.workloads.has(name))
    return refuse('E_NOT_FOUND', `there is no workload ${name}`, { workload: name })
  deleteWorkload(tables, name, step)
  return null
}

export const removeObject = (
  tables: Tables,
  { key, checkIndex, whenUnused }: RemoveObject,
  step: ApplyContext,
): Refusal | null => {
  const before = tables.objects.get(key)
  if (!before) return refuse('E_NOT_FOUND', `there is no ${key}`, { object: key })
  const conflict = checkLock(tables, key, before, checkIndex)
  if (conflict) return conflict
  const used = checkUnused(tables, before)
  if (used && !whenUnused) return used
  if (used) {
    tables.objects.set(key, { ...before, isRemoved: true, modifiedIndex: step.index })
    return null
  }
  const user = before.spec.type === 'volume' ? userOfVolume(tables, before.spec.name) : undefined
  if (user) {
    const slot = slotKey(user.workload, user.slot)
    return refuse('E_CONFLICT', `${key} is in use by ${slot}: stop it first`, { object: key, pod: user.id })
  }
  deleteObject(tables, key, step)
  return null
}

/** Returns a non-terminated pod that mounts the volume, if there is one. */
const userOfVolume = (tables: Tables, name: string): Pod | undefined => {
  for (const pod of tables.pods.values()) if (!isEnded(pod.state) && pod.volumes?.includes(name)) return pod
  return undefined
}

const USERS_NAMED_MAX = 5

/** Rejects the deletion of a config that a workload still refers to. */
const checkUnused = (tables: Tables, { spec }: ClusterObject): Refusal | null => {
  if (spec.type !== 'config') return null
  const users = usersOfConfig(tables, spec.name).map(workload => workload.spec.name)
  if (users.length === 0) return null
  const more = users.length > USERS_NAMED_MAX ? ` and ${users.length - USERS_NAMED_MAX} more` : ''
  const names = users.slice(0, USERS_NAMED_MAX).join(', ')
  return refuse('E_CONFLICT', `${objectKey(spec)} is used by ${names}${more}`, { object: objectKey(spec) })
}

/** Also stops the workload's pods, because the planner no longer considers them once the row is deleted. */
export const deleteWorkload = (tables: Tables, name: string, step: ApplyContext): void => {
  tables.workloads.delete(name)
  deleteEndedPods(tables, name)
  for (const pod of podsOfWorkload(tables, name)) {
    if (isEnded(pod.state) || pod.desired === 'stopped') continue
    updatePod(tables, {
      ...pod,
      desired: 'stopped',
      reason: `workload ${name} was removed`,
      modifiedIndex: step.index,
    })
  }
  deleteOwned(tables, `workload/${name}`, step)
}

const deleteObject = (tables: Tables, key: string, step: ApplyContext): void => {
  tables.objects.delete(key)
  deleteOwned(tables, key, step)
}

/**
 * Deletes all rows that `owner` owns. Ownership cycles are safe, because each row is deleted before the rows that it
 * owns.
 */
const deleteOwned = (tables: Tables, owner: string, step: ApplyContext): void => {
  for (const [name, row] of tables.workloads) if (row.owner === owner) deleteWorkload(tables, name, step)
  for (const { spec } of tables.objects.select(BY_OWNER, owner)) deleteObject(tables, objectKey(spec), step)
}
