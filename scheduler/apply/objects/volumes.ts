/** Volume objects: `apply` creates them on demand for pods, and binds each to the node that holds its data. */

import type { ClusterObject, ObjectSpec } from '../../model/object.ts'
import type { Pod } from '../../model/pod.ts'
import { VOLUME_KIND } from '../../objects/kinds.ts'
import type { VolumeObject } from '../../rules/volumes/status.ts'
import { declaredPolicyOf, isPlainVolume } from '../../rules/workloads/volume-policies.ts'
import { isAnonymousVolume, volumeKey } from '../../rules/workloads/volumes.ts'
import type { Refusal } from '../../state/commands.ts'
import type { Tables } from '../../state/tables.ts'
import { createdMeta } from '../meta.ts'
import { type ApplyContext, refuse } from '../step.ts'
import { withSchedule } from '../volumes/policies.ts'

/**
 * Binds the volumes of the pods that a plan has just started. Objects are created in name order, which is their order
 * in a snapshot.
 */
export const bindVolumes = (tables: Tables, pods: readonly Pod[], step: ApplyContext): void => {
  const users = new Map<string, Pod>()
  for (const pod of pods) for (const name of pod.volumes ?? []) users.set(name, pod)
  for (const name of [...users.keys()].sort()) bind(tables, name, users.get(name)!, step)
}

/** An anonymous volume is owned by an auto-removed container, and is deleted with it, as with `docker run --rm`. */
const ownerOf = (tables: Tables, name: string, { workload }: Pod): Pick<ClusterObject, 'owner'> => {
  const spec = tables.workloads.get(workload)?.spec
  const isOwned = isAnonymousVolume(name) && spec?.pod.keepContainers === true && spec.ttlAfterEndMs === 0
  return isOwned ? { owner: `workload/${workload}` } : {}
}

/** Creates or binds one volume. `modifiedIndex` is unchanged, because no client has changed the object. */
const bind = (tables: Tables, name: string, user: Pod, step: ApplyContext): void => {
  const { node } = user
  const key = volumeKey(name)
  const before = VOLUME_KIND.get(tables, name)
  const row: VolumeObject = before ?? {
    ...createdMeta(tables, step),
    ...ownerOf(tables, name, user),
    spec: { type: 'volume', name, node },
  }
  const lacksPolicy = row.spec.policy === undefined && isPlainVolume(row.spec)
  const policy = lacksPolicy
    ? declaredPolicyOf(tables.workloads.get(user.workload)!.spec, user.slot, name)
    : undefined
  if (before !== undefined && before.spec.node !== null && policy === undefined) return
  const spec = { ...row.spec, node, ...(policy === undefined ? {} : { policy }) }
  tables.objects.set(key, withSchedule(before, { ...row, spec }, step))
}

/** Keeps a volume's existing node binding when a client writes the volume without a node. */
export const keepBinding = (spec: ObjectSpec, before: ClusterObject | undefined): ObjectSpec =>
  spec.type === 'volume' && spec.node === null && !spec.shared && before?.spec.type === 'volume'
    ? { ...spec, node: before.spec.node }
    : spec

/** A newly named node must be a member. An existing binding stays valid even after its node has left. */
export const checkBinding = (tables: Tables, spec: ObjectSpec): Refusal | null => {
  if (spec.type !== 'volume' || spec.node === null) return null
  const before = tables.objects.get(volumeKey(spec.name))?.spec
  if (before?.type === 'volume' && before.node === spec.node) return null
  const node = tables.nodes.get(spec.node)
  if (node !== undefined && node.state !== 'left') return null
  return refuse('E_NOT_FOUND', `node: there is no node ${spec.node} for volume ${spec.name}`, {
    node: spec.node,
  })
}
