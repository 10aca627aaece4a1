/** Accessors for the status of volumes, and for the pods that use them. */

import { isEnded } from '../../model/lifecycle.ts'
import type { NodeId } from '../../model/node.ts'
import type { Pod } from '../../model/pod.ts'
import type { Volume, VolumeStatus } from '../../model/volume.ts'
import { defineFilter, type ObjectRow } from '../../objects/kind.ts'
import { Table } from '../../state/changes.ts'
import type { State } from '../../state/state.ts'
import type { VolumeRef } from '../../state/volume-commands.ts'

export type VolumeObject = ObjectRow<Volume>

const INITIAL: VolumeStatus = { epoch: 0, standbys: [] }

export const volumeStatusOf = ({ status }: VolumeObject): VolumeStatus => status ?? INITIAL

export const volumeRefOf = ({ spec, createdIndex, status }: VolumeObject): VolumeRef => ({
  name: spec.name,
  createdIndex,
  owner: spec.node,
  epoch: status?.epoch ?? 0,
})

/** Lists the volumes that have a policy or a status. It is indexed, so it is cheap to call after every log entry. */
export const managedVolumes = defineFilter(
  ({ spec, status }) => spec.type === 'volume' && (spec.policy !== undefined || status !== undefined),
) as (state: Pick<State, 'objects'>) => readonly VolumeObject[]

/**
 * Whether all objects that were written after this version of the table are volumes with a status. Their standbys report
 * every few seconds, which most readers should ignore.
 */
export const areOnlyVolumeReports = ({ objects }: Pick<State, 'objects'>, version: number): boolean => {
  const keys = objects instanceof Table ? objects.writtenSince(version) : null
  return keys !== null && [...keys].every(key => objects.get(key)?.status !== undefined)
}

/** Lists the unfinished pods, on any node, that mount one of the volumes. */
export const findVolumeUsers = (
  { pods }: Pick<State, 'pods'>,
  rows: readonly VolumeObject[],
): readonly Pod[] => {
  const names = new Set(rows.map(({ spec }) => spec.name))
  const users: Pod[] = []
  for (const pod of pods.values())
    if (pod.volumes?.some(name => names.has(name)) && !isEnded(pod.state)) users.push(pod)
  return users
}

export const isFormerOwner = (rows: readonly VolumeObject[], node: NodeId): boolean =>
  rows.some(({ status }) => status?.formerOwners?.includes(node))

export const nodeNameOf = ({ nodes, departed }: Pick<State, 'nodes' | 'departed'>, id: NodeId): string =>
  nodes.get(id)?.name ?? departed.get(id) ?? id
