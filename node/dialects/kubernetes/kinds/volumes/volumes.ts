/** The read-only PersistentVolume kind. Each bound claim has one, whose node affinity shows where the data is. */
import { namespaceOf, type State } from '../../../../../scheduler/index.ts'
import type { JsonMap } from '../../../../api/manifests/json.ts'
import { CLUSTER_OPERATOR, CLUSTER_VIEWER } from '../../../../api/operations/operation.ts'
import { type Column, changesOfRows, type Kind, kindNames } from '../../core/kind.ts'
import type { KubernetesObject } from '../../core/object.ts'
import { withOutput } from '../../core/row-metadata.ts'
import { claimObject } from './claims.ts'
import { column, formatModes } from './columns.ts'
import { allClaims, isVolume, partOf, type VolumeRow, volumeNameOf } from './rows.ts'

const NAMES = kindNames('v1', 'PersistentVolume', { shortNames: ['pv'], isNamespaced: false })

const specOf = (object: KubernetesObject): JsonMap => object.spec as JsonMap

const COLUMNS: readonly Column[] = [
  column('Capacity', object => String((specOf(object).capacity as JsonMap).storage)),
  column('Access Modes', object => formatModes(specOf(object).accessModes)),
  column('Reclaim Policy', object => String(specOf(object).persistentVolumeReclaimPolicy)),
  column('Status', object => String((object.status as JsonMap).phase)),
  column('Claim', object => {
    const { namespace, name } = specOf(object).claimRef as JsonMap
    return `${namespace}/${name}`
  }),
  column('StorageClass', object => String(specOf(object).storageClassName)),
  column('VolumeAttributesClass', () => '<unset>'),
  column('Reason', () => ''),
  { ...column('VolumeMode', object => String(specOf(object).volumeMode)), isWide: true },
]

export const persistentVolumes = (): Kind => ({
  ...NAMES,
  columns: COLUMNS,
  access: { read: CLUSTER_VIEWER, write: CLUSTER_OPERATOR },
  list: state => allClaims(state, null).flatMap(row => volumeObject(state, row) ?? []),
  get: (state, _, name) => {
    const row = allClaims(state, null).find(each => volumeNameOf(state, each) === name)
    return row === undefined ? null : volumeObject(state, row)
  },
  changes: (state, entry) =>
    changesOfRows(entry, 'object', row => (isVolume(row) ? volumeObject(state, row) : null)),
})

/** Null while the claim is unbound. */
const volumeObject = (state: State, row: VolumeRow): KubernetesObject | null => {
  const name = volumeNameOf(state, row)
  if (name === null) return null
  const claim = claimObject(state, row)
  const { accessModes, storageClassName, volumeMode } = specOf(claim)
  const node = row.spec.node === null ? undefined : state.nodes.get(row.spec.node)
  const onNode = { key: 'kubernetes.io/hostname', operator: 'In', values: [node?.name ?? ''] }
  const { uid, resourceVersion } = claim.metadata
  return {
    apiVersion: 'v1',
    kind: NAMES.kind,
    metadata: withOutput(state, { name }, row, partOf(NAMES.plural, row)),
    spec: {
      capacity: (claim.status as JsonMap).capacity!,
      accessModes: accessModes!,
      claimRef: {
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        namespace: namespaceOf(row.spec.name),
        name: claim.metadata.name,
        uid: uid!,
        resourceVersion: resourceVersion!,
      },
      persistentVolumeReclaimPolicy: 'Delete',
      storageClassName: storageClassName!,
      volumeMode: volumeMode!,
      ...(node && { nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [onNode] }] } } }),
    },
    status: { phase: 'Bound' },
  }
}
