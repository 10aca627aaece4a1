/** Renames a workload. It keeps its pods, its history and its identity. */

import { objectKey } from '../../model/object-key.ts'
import { BY_OWNER } from '../../objects/kind.ts'
import { hasSlotVolumes } from '../../rules/workloads/volumes.ts'
import type { Command, Refusal } from '../../state/commands.ts'
import { renameRows, type Tables } from '../../state/tables.ts'
import { validateName } from '../../validate/names.ts'
import { modifiedMeta } from '../meta.ts'
import { type ApplyContext, refuse } from '../step.ts'

type Rename = Extract<Command, { type: 'workload/Rename' }>

export const renameWorkload = (tables: Tables, { name, to }: Rename, step: ApplyContext): Refusal | null => {
  const workload = tables.workloads.get(name)
  const facts = { workload: name, to }
  if (!workload) return refuse('E_NOT_FOUND', `there is no workload ${name}`, facts)
  const problem = validateName(to)[0]
  if (problem) return refuse('E_INVALID', `to: ${problem.message}`, { ...facts, path: 'to' })
  if (to === name) return null
  if (hasSlotVolumes(workload.spec))
    return refuse('E_CONFLICT', `workload ${name} has volumes that are named after it`, facts)
  if (tables.workloads.has(to)) return refuse('E_CONFLICT', `workload ${to} exists already`, facts)
  if (tables.podsByWorkload.has(to))
    return refuse('E_CONFLICT', `pods of an earlier workload ${to} are still stopping: try again then`, facts)
  if (workload.spec.service && tables.objects.has(`service/${to}`))
    return refuse('E_CONFLICT', `service/${to} exists, and workload ${name} has a service of its own`, facts)
  const spec = { ...workload.spec, name: to }
  renameRows(tables, name, { ...workload, spec, ...modifiedMeta(tables, workload, step) })
  for (const [key, row] of tables.workloads)
    if (row.owner === `workload/${name}`) tables.workloads.set(key, { ...row, owner: `workload/${to}` })
  for (const row of tables.objects.select(BY_OWNER, `workload/${name}`))
    tables.objects.set(objectKey(row.spec), { ...row, owner: `workload/${to}` })
  return null
}
