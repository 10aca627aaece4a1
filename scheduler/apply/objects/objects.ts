/** Creates and updates cluster objects. */

import type { Config } from '../../model/config.ts'
import type { ClusterObject, ObjectSpec } from '../../model/object.ts'
import { objectKey } from '../../model/object-key.ts'
import { isDormant } from '../../model/slots.ts'
import { VOLUME_KIND } from '../../objects/kinds.ts'
import { isSame } from '../../primitives/canonical.ts'
import { pastSpecs, workloadsWithKeys } from '../../rules/workloads/config-users.ts'
import type { Command, Refusal } from '../../state/commands.ts'
import type { Tables } from '../../state/tables.ts'
import { validateObject } from '../../validate/object.ts'
import { checkLock, checkManifest, checkOwner, createdMeta, documentsAfter, modifiedMeta } from '../meta.ts'
import { assignObject } from '../network/assign.ts'
import { type ApplyContext, refuse, refuseInvalid } from '../step.ts'
import { afterVolumeWrite, checkVolumeWrite } from '../volumes/client-writes.ts'
import { replaceUnleasedPods } from '../volumes/policies.ts'
import { replacePods } from '../workloads/workloads.ts'
import { versionsAfter } from './config-versions.ts'
import { checkBinding, keepBinding } from './volumes.ts'

type Put = Extract<Command, { type: 'object/Put' }>

/** Writing an identical object is a no-op. */
export const putObject = (tables: Tables, command: Put, step: ApplyContext): Refusal | null => {
  const { checkIndex, manifest } = command
  const key = objectKey(command.spec)
  const previous = tables.objects.get(key)
  const before = previous?.isRemoved ? undefined : previous
  const spec = keepBinding(command.spec, before)
  const refusal =
    checkLock(tables, key, before, checkIndex) ??
    checkSpec(tables, spec, before) ??
    checkBinding(tables, spec) ??
    checkVolumeWrite(tables, spec, before) ??
    checkManifest(manifest) ??
    checkOwner(tables, key, command.owner)
  if (refusal) return refusal
  const desired = { spec, ...documentsAfter(before ?? {}, command) }
  if (before && isSame({ ...before, ...desired }, before)) return null
  const service = assignObject(tables, spec, before)
  if ('refusal' in service) return service.refusal
  const meta = before
    ? { ...unassigned(before), ...modifiedMeta(tables, before, step) }
    : createdMeta(tables, step)
  const row = { ...meta, ...desired, ...versionsAfter(before, spec, step), ...service }
  tables.objects.set(key, afterVolumeWrite(before, row, step))
  if (VOLUME_KIND.is(row)) replaceUnleasedPods(tables, VOLUME_KIND.is(before) ? before : undefined, row, step)
  if (spec.type === 'config') replaceUsers(tables, { before: previous, spec }, command, step)
  return null
}

const unassigned = ({ assigned: _, ...object }: ClusterObject): ClusterObject => object

const checkSpec = (tables: Tables, spec: ObjectSpec, before: ClusterObject | undefined): Refusal | null => {
  const problem = validateObject(spec)[0]
  if (problem) return refuseInvalid(tables, problem)
  if (before?.spec.type === 'config' && spec.type === 'config' && before.spec.secret !== spec.secret) {
    const [was, desired] = before.spec.secret ? ['a secret', 'a config'] : ['a config', 'a secret']
    return refuse('E_INVALID', `${spec.name} is ${was} and cannot become ${desired}: remove it first`, {
      object: objectKey(spec),
    })
  }
  const isImmutable = before?.spec.type === 'config' && before.spec.immutable === true
  if (!isImmutable || isSame({ ...before.spec, labels: {} }, { ...spec, labels: {} })) return null
  return refuse('E_INVALID', `${objectKey(spec)} is immutable: remove it first, or use another name`, {
    object: objectKey(spec),
  })
}

type ConfigWrite = {
  readonly before: ClusterObject | undefined
  readonly spec: Config & { readonly name: string }
}

/**
 * Replaces the pods of workloads that use the changed keys of a config. Batches keep the data that they started with.
 * Pods that were waiting for a missing config need no replacement, because they start with the new data.
 */
const replaceUsers = (
  tables: Tables,
  { before, spec: { name, data } }: ConfigWrite,
  { updatesInPlace }: Put,
  step: ApplyContext,
): void => {
  const previous = before?.spec.type === 'config' ? before.spec.data : {}
  const keys = new Set(Object.keys({ ...previous, ...data }).filter(key => previous[key] !== data[key]))
  if (keys.size === 0) return
  const change = { keys, isNew: before === undefined, updatesInPlace: updatesInPlace === true }
  for (const workload of workloadsWithKeys(tables, name, change))
    if (workload.spec.kind !== 'batch' && !isDormant(workload)) replacePods(tables, workload, step)
  // Pods of an earlier version may still be running. Marks them as stale, so that a rollback to their template does not
  // keep them.
  for (const workload of workloadsWithKeys(tables, name, change, pastSpecs))
    tables.workloads.set(workload.spec.name, { ...workload, freshGeneration: workload.generation })
}
