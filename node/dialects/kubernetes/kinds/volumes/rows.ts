/** Maps the volumes in the replicated state to PersistentVolumeClaim names and back. */
import {
  bareName,
  type ClusterObject,
  inNamespace,
  isAnonymousVolume,
  type ObjectRow,
  type State,
  VOLUME_KIND,
  type Volume,
  volumeKey,
} from '../../../../../scheduler/index.ts'
import { DIALECT, type KubernetesObject } from '../../core/object.ts'
import { uidOf } from '../../core/row-metadata.ts'

export type VolumeRow = ObjectRow<Volume>

/** Excludes the anonymous volumes of containers, which are not served as claims. */
export const isVolume = (row: ClusterObject): row is VolumeRow =>
  row.spec.type === 'volume' && !isAnonymousVolume(row.spec.name)

/**
 * StatefulSet ordinals start at 0 and Tutti's replica slots at 1, so the volume `data-db.1` is the claim `data-db-0`.
 */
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

/**
 * The discriminator for the object's UID. One log entry may create the volumes of several replicas, which then differ
 * only by name.
 */
export const partOf = (plural: string, { spec: { name } }: VolumeRow): string =>
  /\.[1-9]\d*$/.test(name) ? `${plural} ${name}` : plural

/** The name of the claim's PersistentVolume. Null while the claim is unbound. */
export const volumeNameOf = (state: State, row: VolumeRow): string | null =>
  row.spec.persistentVolume ??
  ((row.spec.node === null && !row.spec.shared) || row.spec.unbound
    ? null
    : `pvc-${uidOf(state, row, partOf('persistentvolumeclaims', row))}`)
