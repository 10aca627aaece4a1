/**
 * Which volumes a pod mounts, and which node has them. A volume is on one node, unless it is shared, and its pods run only there. So
 * they wait for that node when it is gone. Planning and `apply` share these rules.
 */

import type { MountSource } from '../../model/mount.ts'
import type { NodeId } from '../../model/node.ts'
import type { Pod } from '../../model/pod.ts'
import type { WorkloadSpec } from '../../model/workload.ts'
import { bareName, inNamespace, namespaceOf } from '../../names/namespace.ts'
import { VOLUME_KIND } from '../../objects/kinds.ts'
import type { State } from '../../state/state.ts'

type Source = Extract<MountSource, { readonly volume: string }>

/** `prod/data`, and with `perSlot` `prod/data-db.2`: the name of the volume's object, which is in the namespace of the workload unless the source names another. */
export const volumeNameOf = (
  workload: string,
  slot: number,
  { volume, perSlot, namespace = namespaceOf(workload) }: Source,
): string => {
  const bare = bareName(workload)
  return inNamespace(namespace, perSlot ? `${volume}-${bare}.${slot}` : volume)
}

/** Its client had no name for it, so a random one was chosen. */
export const isUnnamedVolume = (name: string): boolean => /^(?:[^/]+\/)?[0-9a-f]{64}$/.test(name)

export const volumeKey = (name: string): string => VOLUME_KIND.key(name)

/** Most pods have none, and each placement asks. */
const NONE: readonly string[] = []

/** The volumes of the slot's pod that one node has: all but the shared ones, sorted. */
export const ownVolumes = (
  state: Pick<State, 'objects'>,
  { name: workload, pod }: Pick<WorkloadSpec, 'name' | 'pod'>,
  slot: number,
): readonly string[] => {
  const names = new Set<string>()
  for (const { mounts = [] } of pod.containers)
    for (const { source } of mounts) if ('volume' in source) names.add(volumeNameOf(workload, slot, source))
  return names.size === 0 ? NONE : [...names].filter(name => !isShared(state, name)).sort()
}

const isShared = (state: Pick<State, 'objects'>, name: string): boolean =>
  VOLUME_KIND.get(state, name)?.spec.shared === true

/** As `NAMESPACE/NAME`: those that name the namespace of their volume. */
export const volumesOfOthers = ({ containers }: WorkloadSpec['pod']): readonly string[] =>
  containers.flatMap(({ mounts = [] }) =>
    mounts.flatMap(({ source }) =>
      'volume' in source && source.namespace !== undefined ? [`${source.namespace}/${source.volume}`] : [],
    ),
  )

export const hasVolumes = ({ pod }: Pick<WorkloadSpec, 'pod'>): boolean =>
  pod.containers.some(({ mounts = [] }) => mounts.some(({ source }) => 'volume' in source))

/** Whether the names of its volumes contain that of the workload. */
export const hasSlotVolumes = ({ pod }: Pick<WorkloadSpec, 'pod'>): boolean =>
  pod.containers.some(({ mounts = [] }) =>
    mounts.some(({ source }) => 'volume' in source && source.perSlot === true),
  )

/** The node of each slot that has volumes of its own already. */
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

/** The volumes that only this node has, by name. */
export const volumesOfNode = (state: Pick<State, 'objects'>, node: NodeId): readonly string[] =>
  VOLUME_KIND.list(state).flatMap(({ spec }) => (spec.node === node && !spec.shared ? [spec.name] : []))

/** All nodes that have, or copy, the files. Two during a move: then no pod can be placed. */
export const nodesOfVolume = ({ objects }: Pick<State, 'objects'>, name: string): readonly NodeId[] => {
  const spec = objects.get(volumeKey(name))?.spec
  if (spec?.type !== 'volume') return []
  return [spec.node, spec.movingTo].filter(node => node != null)
}

/** The first volume of a pod that moves to another node, or was moved, so that the pod must end here; null: there is none. */
export const movedVolume = (
  state: Pick<State, 'objects'>,
  { volumes = [], node }: Pick<Pod, 'volumes' | 'node'>,
): string | null =>
  volumes.find(name => nodesOfVolume(state, name).some(other => other !== node) && !isShared(state, name)) ??
  null

/** It may still write on a node that cannot be reached, and only that node has its data. So it is not lost, and not replaced. */
export const waitsForNode = ({ nodes }: Pick<State, 'nodes'>, pod: Pick<Pod, 'volumes' | 'node'>): boolean =>
  pod.volumes !== undefined && nodes.get(pod.node)!.state === 'dead'
