/**
 * The PersistentVolume kind: those that clients write, and a read-only one for every other bound claim, whose node
 * affinity shows where the data is.
 */

import { isSharedStorage, namespaceOf, type State } from '../../../../../scheduler/index.ts'
import type { JsonMap } from '../../../../api/manifests/json.ts'
import { CLUSTER_OPERATOR, CLUSTER_VIEWER } from '../../../../api/operations/operation.ts'
import { forbidden } from '../../core/errors.ts'
import { type Column, changesOfRows, type Kind, type KubernetesDeps, kindNames } from '../../core/kind.ts'
import { type KubernetesObject, withSpec } from '../../core/object.ts'
import { withOutput } from '../../core/row-metadata.ts'
import { transactional } from '../../requests/transaction.ts'
import { STATIC_VOLUMES } from './binding.ts'
import { claimObject } from './claims.ts'
import { column, formatModes } from './columns.ts'
import { allClaims, isVolume, partOf, type VolumeRow, volumeNameOf } from './rows.ts'
import { volumeProblems } from './sources.ts'
import { renderStaticVolume, staticVolumeWrites } from './static-volumes.ts'

const NAMES = kindNames('v1', 'PersistentVolume', { shortNames: ['pv'], isNamespaced: false })

const specOf = (object: KubernetesObject): JsonMap => object.spec as JsonMap

const COLUMNS: readonly Column[] = [
  column('Capacity', object => String((specOf(object).capacity as JsonMap).storage)),
  column('Access Modes', object => formatModes(specOf(object).accessModes)),
  column('Reclaim Policy', object => String(specOf(object).persistentVolumeReclaimPolicy)),
  column('Status', object =>
    object.metadata.deletionTimestamp === undefined
      ? String((object.status as JsonMap).phase)
      : 'Terminating',
  ),
  column('Claim', object => {
    const { namespace, name } = (specOf(object).claimRef ?? {}) as JsonMap
    return name === undefined ? '' : `${namespace}/${name}`
  }),
  column('StorageClass', object => String(specOf(object).storageClassName ?? '')),
  column('VolumeAttributesClass', () => '<unset>'),
  column('Reason', () => ''),
  { ...column('VolumeMode', object => String(specOf(object).volumeMode)), isWide: true },
]

export const persistentVolumes = (deps: KubernetesDeps): Kind => {
  const writes = staticVolumeWrites(deps)
  const checkWritable = ({ metadata: { name } }: KubernetesObject): void => {
    if (STATIC_VOLUMES.get(deps.gateway.state(), name) === undefined)
      throw forbidden(NAMES, name, 'it only shows where the files of a claim are; change or delete the claim')
  }
  return transactional(deps, {
    ...NAMES,
    columns: COLUMNS,
    access: { read: CLUSTER_VIEWER, write: CLUSTER_OPERATOR },
    withDefaults: document =>
      withSpec(document, spec => ({
        persistentVolumeReclaimPolicy: 'Retain',
        volumeMode: 'Filesystem',
        ...spec,
      })),
    problemsOf: volumeProblems,
    list: state => [
      ...STATIC_VOLUMES.list(state).map(row => renderStaticVolume(state, row)),
      ...allClaims(state, null).flatMap(row => volumeObject(state, row) ?? []),
    ],
    get: (state, _, name) => {
      const stored = STATIC_VOLUMES.get(state, name)
      if (stored !== undefined) return renderStaticVolume(state, stored)
      const row = allClaims(state, null).find(each => volumeNameOf(state, each) === name)
      return row === undefined ? null : volumeObject(state, row)
    },
    *changes(state, entry) {
      yield* changesOfRows(entry, 'object', row => {
        if (isVolume(row)) return volumeObject(state, row)
        return STATIC_VOLUMES.is(row) ? renderStaticVolume(state, row) : null
      })
      // Deleting a claim releases its PersistentVolume, whose row does not change.
      for (const { table, before, after } of entry.changes) {
        if (table !== 'object' || after !== null || before === null || !isVolume(before)) continue
        const row = STATIC_VOLUMES.get(state, before.spec.persistentVolume ?? '')
        if (row !== undefined)
          yield { before: renderStaticVolume(state, row, before), after: renderStaticVolume(state, row) }
      }
    },
    async put(input) {
      if (input.before !== null) checkWritable(input.before)
      return writes.put(input)
    },
    async remove(input) {
      checkWritable(input.object)
      await writes.remove(input)
    },
  })
}

/** Null while the claim is unbound, and if a client has written its PersistentVolume. */
const volumeObject = (state: State, row: VolumeRow): KubernetesObject | null => {
  const name = volumeNameOf(state, row)
  if (name === null || row.spec.persistentVolume !== undefined) return null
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
      persistentVolumeReclaimPolicy: isSharedStorage(row.spec) ? 'Retain' : 'Delete',
      storageClassName: storageClassName!,
      volumeMode: volumeMode!,
      ...(node && { nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [onNode] }] } } }),
    },
    status: { phase: 'Bound' },
  }
}
