/**
 * Which volumes a pod mounts, and which node stores them. A volume that is not shared is local to one node, and its
 * pods run only on that node. So those pods wait for the node when it is dead. The planner and `apply` share these
 * rules.
 */

import type { ContainerSpec } from '../../model/container.ts'
import type { MountSource } from '../../model/mount.ts'
import type { NodeId } from '../../model/node.ts'
import type { Pod } from '../../model/pod.ts'
import type { WorkloadSpec } from '../../model/workload.ts'
import { bareName, inNamespace, namespaceOf } from '../../names/namespace.ts'
import { VOLUME_KIND } from '../../objects/kinds.ts'
import type { State } from '../../state/state.ts'

type Source = Extract<MountSource, { readonly volume: string }>

/**
 * Returns the name of the volume's object: `prod/data`, or `prod/data-db.2` with `perSlot` (one volume per replica).
 * The namespace defaults to the workload's.
 */
export const volumeNameOf = (
  workload: string,
  slot: number,
  { volume, perSlot, namespace = namespaceOf(workload) }: Source,
): string => {
  const bare = bareName(workload)
  return inNamespace(namespace, perSlot ? `${volume}-${bare}.${slot}` : volume)
}

/** Whether this is an anonymous volume, which has a random name as in Docker. */
export const isAnonymousVolume = (name: string): boolean => /^(?:[^/]+\/)?[0-9a-f]{64}$/.test(name)

export const volumeKey = (name: string): string => VOLUME_KIND.key(name)

/** A shared empty result, because most pods have no volumes and every placement calls `ownVolumes`. */
const NONE: readonly string[] = []

/** Lists the node-local (not shared) volumes of a slot's pod, sorted by name. */
export const ownVolumes = (
  state: Pick<State, 'objects'>,
  { name: workload, pod }: Pick<WorkloadSpec, 'name' | 'pod'>,
  slot: number,
): readonly string[] => {
  if (!pod.containers.some(mountsVolume)) return NONE
  const names = new Set<string>()
  for (const { mounts = [] } of pod.containers)
    for (const { source } of mounts)
      if ('volume' in source && source.nfs === undefined) names.add(volumeNameOf(workload, slot, source))
  return [...names].filter(name => !isShared(state, name)).sort()
}

const isShared = (state: Pick<State, 'objects'>, name: string): boolean =>
  VOLUME_KIND.get(state, name)?.spec.shared === true

/** Lists the mounted volumes that have an explicit namespace, as `NAMESPACE/NAME`. */
export const volumesOfOthers = ({ containers }: WorkloadSpec['pod']): readonly string[] =>
  containers.flatMap(({ mounts = [] }) =>
    mounts.flatMap(({ source }) =>
      'volume' in source && source.namespace !== undefined ? [`${source.namespace}/${source.volume}`] : [],
    ),
  )

export const hasVolumes = ({ pod }: Pick<WorkloadSpec, 'pod'>): boolean => pod.containers.some(mountsVolume)

const mountsVolume = ({ mounts }: ContainerSpec): boolean =>
  mounts?.some(({ source }) => 'volume' in source) ?? false

/** Whether the workload has per-slot volumes, whose names contain the workload's name. */
export const hasSlotVolumes = ({ pod }: Pick<WorkloadSpec, 'pod'>): boolean =>
  pod.containers.some(({ mounts = [] }) =>
    mounts.some(({ source }) => 'volume' in source && source.perSlot === true),
  )

/** Maps each slot whose per-slot volumes already exist to the node that stores them. */
export const slotsWithVolumes = (
  state: Pick<State, 'objects'>,
  { name, pod }: Pick<WorkloadSpec, 'name' | 'pod'>,
): ReadonlyMap<number, NodeId> => {
  const slots = new Map<number, NodeId>()
  for (const { mounts = [] } of pod.containers)
    for (const { source } of mounts) {
      if (!('volume' in source) || !source.perSlot) continue
      const prefix = volumeNameOf(name, 0, source).slice(0, -1)
      for (const { spec } of VOLUME_KIND.list(state, namespaceOf(prefix))) {
        const slot = spec.name.startsWith(prefix) ? Number(spec.name.slice(prefix.length)) : 0
        if (slot > 0 && spec.node !== null) slots.set(slot, spec.node)
      }
    }
  return slots
}

/** Lists the names of the volumes that only this node stores. */
export const volumesOfNode = (state: Pick<State, 'objects'>, node: NodeId): readonly string[] =>
  VOLUME_KIND.list(state).flatMap(({ spec }) => (spec.node === node && !spec.shared ? [spec.name] : []))

/**
 * Lists the nodes that store or are receiving the volume's data. During a migration there are two, so no pod that
 * mounts the volume can be placed.
 */
export const nodesOfVolume = ({ objects }: Pick<State, 'objects'>, name: string): readonly NodeId[] => {
  const spec = objects.get(volumeKey(name))?.spec
  if (spec?.type !== 'volume') return []
  return [spec.node, spec.movingTo].filter(node => node != null)
}

/** Whether the volume's node has yet to activate a promoted copy or a restored backup. No pod may start until then. */
export const awaitsActivation = ({ objects }: Pick<State, 'objects'>, name: string): boolean =>
  objects.get(volumeKey(name))?.status?.pending !== undefined

/**
 * Returns the first volume of the pod that is migrating or has migrated to another node, so that the pod must stop.
 * Null if there is none.
 */
export const movedVolume = (
  state: Pick<State, 'objects'>,
  { volumes = [], node }: Pick<Pod, 'volumes' | 'node'>,
): string | null =>
  volumes.find(name => nodesOfVolume(state, name).some(other => other !== node) && !isShared(state, name)) ??
  null

/**
 * Whether the pod has local volumes on a dead node. The pod may still be writing the only copy of its data, so it is
 * neither marked as lost nor replaced.
 */
export const waitsForNode = ({ nodes }: Pick<State, 'nodes'>, pod: Pick<Pod, 'volumes' | 'node'>): boolean =>
  pod.volumes !== undefined && nodes.get(pod.node)!.state === 'dead'
