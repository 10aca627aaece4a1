/** The volumes of the state that clients see as claims. */
import {
  bareName,
  type ClusterObject,
  inNamespace,
  isUnnamedVolume,
  type ObjectRow,
  type State,
  VOLUME_KIND,
  type Volume,
  volumeKey,
} from '../../../../../scheduler/index.ts'
import { DIALECT, type KubernetesObject } from '../../core/object.ts'
import { uidOf } from '../../core/row-metadata.ts'

export type VolumeRow = ObjectRow<Volume>

/** The directories of containers that have no name for them are nobody's claim. */
export const isVolume = (row: ClusterObject): row is VolumeRow =>
  row.spec.type === 'volume' && !isUnnamedVolume(row.spec.name)

/** `data-db-0`: slots of a StatefulSet count from 0. In the state it is `data-db.1`. */
export const claimNameOf = ({ spec, manifests }: VolumeRow): string => {
  const text = manifests?.[DIALECT]
  if (text !== undefined) return (JSON.parse(text) as KubernetesObject).metadata.name
  const name = bareName(spec.name)
  const [, set, slot] = /^(.+)\.([1-9]\d*)$/.exec(name) ?? []
  return set === undefined ? name : `${set}-${Number(slot) - 1}`
}

export const findClaim = ({ objects }: State, namespace: string, name: string): VolumeRow | null => {
  const [, set, index] = /^(.+)-(\d+)$/.exec(name) ?? []
  const ofSlot = set === undefined ? [] : [`${set}.${Number(index) + 1}`]
  for (const candidate of [name, ...ofSlot]) {
    const row = objects.get(volumeKey(inNamespace(namespace, candidate)))
    if (row !== undefined && isVolume(row) && claimNameOf(row) === name) return row
  }
  return null
}

export const allClaims = (state: State, namespace: string | null): readonly VolumeRow[] =>
  VOLUME_KIND.list(state, namespace).filter(isVolume)

/** For its uid. One entry of the log may make the volumes of several slots, and then only their names tell them apart. */
export const partOf = (plural: string, { spec: { name } }: VolumeRow): string =>
  /\.[1-9]\d*$/.test(name) ? `${plural} ${name}` : plural

/** Of the PersistentVolume behind it. Null: no node has the files yet. */
export const volumeNameOf = (state: State, row: VolumeRow): string | null =>
  row.spec.node === null && !row.spec.shared
    ? null
    : `pvc-${uidOf(state, row, partOf('persistentvolumeclaims', row))}`
