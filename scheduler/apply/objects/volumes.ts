/** The objects of volumes: `apply` makes them for pods, and notes the node that has the files. */
import type { ClusterObject, ObjectSpec } from '../../model/object.ts'
import type { Pod, PodId } from '../../model/pod.ts'
import { isAnonymousVolume, volumeKey } from '../../rules/workloads/volumes.ts'
import type { Refusal } from '../../state/commands.ts'
import type { Tables } from '../../state/tables.ts'
import { createdMeta } from '../meta.ts'
import { type ApplyContext, refuse } from '../step.ts'

/** For the pods that a plan has just started. Objects are made in the order of a snapshot: by their keys. */
export const bindVolumes = (tables: Tables, pods: readonly PodId[], step: ApplyContext): void => {
  const users = new Map<string, Pod>()
  for (const id of pods) {
    const pod = tables.pods.get(id)!
    for (const name of pod.volumes ?? []) users.set(name, pod)
  }
  for (const name of [...users.keys()].sort()) bind(tables, name, users.get(name)!, step)
}

/** A volume without a name goes with a container that is removed after its end, as in Docker. */
const ownerOf = (tables: Tables, name: string, { workload }: Pod): Pick<ClusterObject, 'owner'> => {
  const spec = tables.workloads.get(workload)?.spec
  const isOwned = isAnonymousVolume(name) && spec?.pod.keepContainers === true && spec.ttlAfterEndMs === 0
  return isOwned ? { owner: `workload/${workload}` } : {}
}

/** Leaves `modifiedIndex` as it is, because no client has changed the object. */
const bind = (tables: Tables, name: string, user: Pod, step: ApplyContext): void => {
  const { node } = user
  const key = volumeKey(name)
  const object = tables.objects.get(key)
  if (object === undefined)
    tables.objects.set(key, {
      ...createdMeta(tables, step),
      ...ownerOf(tables, name, user),
      spec: { type: 'volume', name, node },
    })
  else if (object.spec.type === 'volume' && object.spec.node === null)
    tables.objects.set(key, { ...object, spec: { ...object.spec, node } })
}

/** A client that writes a volume without a node changes nothing about where its files are. */
export const withHome = (spec: ObjectSpec, before: ClusterObject | undefined): ObjectSpec =>
  spec.type === 'volume' && spec.node === null && !spec.shared && before?.spec.type === 'volume'
    ? { ...spec, node: before.spec.node }
    : spec

/** The node that a client names must be a member. One that has left since keeps its volumes. */
export const checkHome = (tables: Tables, spec: ObjectSpec): Refusal | null => {
  if (spec.type !== 'volume' || spec.node === null) return null
  const before = tables.objects.get(volumeKey(spec.name))?.spec
  if (before?.type === 'volume' && before.node === spec.node) return null
  const node = tables.nodes.get(spec.node)
  if (node !== undefined && node.state !== 'left') return null
  return refuse('E_NOT_FOUND', `node: there is no node ${spec.node} for volume ${spec.name}`, {
    node: spec.node,
  })
}
