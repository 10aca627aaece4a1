/**
 * The StorageClass kind: one built-in class, plus those that clients create. Every class uses the nodes' local disks.
 */
import type { State } from '../../../../../scheduler/index.ts'
import { AGE, NAME } from '../../core/columns.ts'
import { forbidden } from '../../core/errors.ts'
import { type Column, type Kind, type KubernetesDeps, kindNames } from '../../core/kind.ts'
import type { KubernetesObject } from '../../core/object.ts'
import { timeOf, withOutput } from '../../core/row-metadata.ts'
import { storedKind } from '../../stored/stored-kind.ts'

export const BUILT_IN_CLASS = 'tutti'

const DEFAULT_MARK = 'storageclass.kubernetes.io/is-default-class'

const NAMES = kindNames('storage.k8s.io/v1', 'StorageClass', { shortNames: ['sc'], isNamespaced: false })

const COLUMNS: readonly Column[] = [
  {
    ...NAME,
    cell: ({ metadata }) =>
      metadata.name + (metadata.annotations?.[DEFAULT_MARK] === 'true' ? ' (default)' : ''),
  },
  { name: 'Provisioner', cell: ({ provisioner }) => String(provisioner) },
  { name: 'ReclaimPolicy', cell: ({ reclaimPolicy = 'Delete' }) => String(reclaimPolicy) },
  { name: 'VolumeBindingMode', cell: ({ volumeBindingMode = 'Immediate' }) => String(volumeBindingMode) },
  {
    name: 'AllowVolumeExpansion',
    cell: ({ allowVolumeExpansion = false }) => String(allowVolumeExpansion),
  },
  AGE,
]

export const storageClasses = (deps: KubernetesDeps): Kind => {
  const stored = storedKind(deps, {
    ...NAMES,
    columns: COLUMNS,
    warning: 'the files of every StorageClass are on the disks of the nodes',
  })
  return {
    ...stored,
    list: (state, namespace) => [builtIn(state), ...stored.list(state, namespace)],
    get: (state, namespace, name) =>
      name === BUILT_IN_CLASS ? builtIn(state) : stored.get(state, namespace, name),
    put: async input => {
      if (input.document.metadata.name === BUILT_IN_CLASS) throw readOnlyError()
      return stored.put!(input)
    },
    remove: async input => {
      if (input.object.metadata.name === BUILT_IN_CLASS) throw readOnlyError()
      await stored.remove!(input)
    },
  }
}

const readOnlyError = () => forbidden(NAMES, BUILT_IN_CLASS, 'the built-in StorageClass is read-only')

const builtIn = (state: State): KubernetesObject => {
  const metadata = { name: BUILT_IN_CLASS, annotations: { [DEFAULT_MARK]: 'true' } }
  return {
    apiVersion: 'storage.k8s.io/v1',
    kind: NAMES.kind,
    metadata: {
      ...withOutput(state, metadata, { createdIndex: 1, modifiedIndex: 1 }, NAMES.plural),
      creationTimestamp: timeOf(state.cluster?.createdAtMs ?? 0),
    },
    provisioner: 'tutti/disk',
    reclaimPolicy: 'Delete',
    volumeBindingMode: 'WaitForFirstConsumer',
    allowVolumeExpansion: true,
  }
}
