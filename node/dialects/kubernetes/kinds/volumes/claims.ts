/** The PersistentVolumeClaim kind, backed by Tutti volumes. A claim binds to the node of the first pod that uses it. */

import {
  DEFAULT_NAMESPACE,
  inNamespace,
  isEnded,
  namespaceOf,
  type State,
  volumeKey,
} from '../../../../../scheduler/index.ts'
import { type Json, type JsonMap, mapOf } from '../../../../api/manifests/json.ts'
import { formatBytes, parseQuantity } from '../../../../api/manifests/kubernetes-quantity.ts'
import { readPolicyAnnotations, withPolicyAnnotations } from '../../../../api/manifests/volume-policy-text.ts'
import { OPERATOR, VIEWER } from '../../../../api/operations/operation.ts'
import { dependentsOf } from '../../../../api/operations/volumes/drivers.ts'
import type { ApiRequest } from '../../../../api/requests/request.ts'
import { messageOf } from '../../../../diagnostics/errors.ts'
import {
  type Column,
  changesOfRows,
  type FieldProblem,
  type Kind,
  type KubernetesDeps,
  kindNames,
} from '../../core/kind.ts'
import { DIALECT, type KubernetesObject, manifestOf, namedMetadata, writtenIn } from '../../core/object.ts'
import { timeOf, withOutput } from '../../core/row-metadata.ts'
import { transactional } from '../../requests/transaction.ts'
import { forbiddenField, problemsIn, required } from '../../validation/problems.ts'
import { bindNewClaim, STATIC_VOLUMES } from './binding.ts'
import { claimTemplateOf } from './claim-templates.ts'
import { column, formatModes } from './columns.ts'
import { allClaims, claimNameOf, findClaim, isVolume, partOf, type VolumeRow, volumeNameOf } from './rows.ts'
import { BUILT_IN_CLASS } from './storage-classes.ts'

const NAMES = kindNames('v1', 'PersistentVolumeClaim', { shortNames: ['pvc'] })

type Spec = JsonMap & {
  readonly accessModes?: readonly string[]
  readonly resources?: { readonly requests?: { readonly storage?: string } }
}
const specOf = (object: KubernetesObject): Spec => (object.spec ?? {}) as Spec
const statusOf = (object: KubernetesObject): JsonMap => (object.status ?? {}) as JsonMap

const COLUMNS: readonly Column[] = [
  column('Status', object =>
    object.metadata.deletionTimestamp === undefined ? String(statusOf(object).phase) : 'Terminating',
  ),
  column('Volume', object => String(specOf(object).volumeName ?? '')),
  column('Capacity', object => String((statusOf(object).capacity as JsonMap | undefined)?.storage ?? '')),
  column('Access Modes', object => formatModes(statusOf(object).accessModes)),
  column('StorageClass', object => String(specOf(object).storageClassName ?? '')),
  column('VolumeAttributesClass', () => '<unset>'),
  { ...column('VolumeMode', object => String(specOf(object).volumeMode ?? '<unset>')), isWide: true },
]

const isUsed = (state: State, { spec }: VolumeRow): boolean =>
  dependentsOf(state, spec).length > 0 ||
  [...state.pods.values()].some(pod => !isEnded(pod.state) && pod.volumes?.includes(spec.name))

export const claims = (deps: KubernetesDeps): Kind => {
  const { operations, gateway, consensus, clock, log } = deps

  /**
   * PVC protection, as in Kubernetes: deletes the claim once no pod uses it. The wait is in memory, so if this node
   * stops first, the claim remains until the next `kubectl delete`.
   */
  const removeOnceUnused = (request: ApiRequest, row: VolumeRow): void => {
    const unsubscribe = consensus.subscribe(() => {
      const state = gateway.state()
      const exists = state.objects.get(volumeKey(row.spec.name))?.createdIndex === row.createdIndex
      if (exists && isUsed(state, row)) return
      unsubscribe()
      if (!exists) return
      const again = { ...request, requestId: `${request.requestId}.unused` }
      operations.volumes.remove
        .run(again, { name: row.spec.name, isForced: false })
        .catch((thrown: unknown) => log.warn('failed to delete a claim', { error: messageOf(thrown) }))
    })
  }

  const kind: Kind = {
    ...NAMES,
    columns: COLUMNS,
    access: { read: VIEWER, write: OPERATOR },
    withDefaults: claimWithDefaults,
    problemsOf,
    list: (state, namespace) => allClaims(state, namespace).map(row => claimObject(state, row)),
    get(state, namespace, name) {
      const row = findClaim(state, namespace, name)
      return row && claimObject(state, row)
    },
    changes: (state, entry) =>
      changesOfRows(entry, 'object', row => (isVolume(row) ? claimObject(state, row) : null)),
    async put({ request, document, lock, isDryRun }) {
      const { name, namespace = DEFAULT_NAMESPACE, labels = {} } = document.metadata
      const { storageClassName, resources } = specOf(document)
      const state = gateway.state()
      const row = findClaim(state, namespace, name)
      const policy = readPolicyAnnotations(document.metadata.annotations ?? {}, 'metadata.annotations')
      const isKnown =
        storageClassName === BUILT_IN_CLASS || state.objects.has(`storageclasses/${String(storageClassName)}`)
      const { storage, warnings } =
        row === null ? await bindNewClaim(deps, request, document, isDryRun) : { warnings: [] }
      if (!isDryRun)
        await operations.volumes.put.run(request, {
          name: row?.spec.name ?? inNamespace(namespace, name),
          bytes: parseQuantity(resources?.requests?.storage),
          labels,
          manifest: manifestOf(document),
          ...(storage === undefined ? {} : { storage }),
          policy,
          lock,
        })
      const isStatic = storage ?? row?.spec.persistentVolume ?? row?.spec.unbound
      const missing = `there is no StorageClass ${JSON.stringify(storageClassName)}`
      return isKnown || isStatic ? warnings : [`${missing}: the files are on the disk of a node`, ...warnings]
    },
    async remove({ request, object, isDryRun }) {
      const { name, namespace = DEFAULT_NAMESPACE } = object.metadata
      const row = findClaim(gateway.state(), namespace, name)
      if (row === null || isDryRun) return
      if (!isUsed(gateway.state(), row)) {
        await operations.volumes.remove.run(request, { name: row.spec.name, isForced: false })
        return
      }
      const deletionTimestamp = timeOf(clock.wallMs())
      const { status: _, ...document } = object
      const marked = { ...document, metadata: { ...object.metadata, deletionTimestamp } }
      await operations.volumes.put.run(request, {
        name: row.spec.name,
        bytes: null,
        labels: row.spec.labels ?? {},
        manifest: manifestOf(marked),
        lock: row.modifiedIndex,
      })
      removeOnceUnused({ ...request, signal: new AbortController().signal }, row)
    },
  }
  // A binding writes the claim and its PersistentVolume.
  const { put } = transactional(deps, kind, () => STATIC_VOLUMES.list(gateway.state()).length === 0)
  return { ...kind, put: put! }
}

function claimWithDefaults(
  document: KubernetesObject,
  before: KubernetesObject | null = null,
): KubernetesObject {
  const volumeName = before === null ? undefined : specOf(before).volumeName
  const spec = { volumeMode: 'Filesystem', storageClassName: BUILT_IN_CLASS, ...specOf(document) }
  return { ...document, spec: volumeName === undefined ? spec : { volumeName, ...spec } }
}

function problemsOf(document: KubernetesObject, before: KubernetesObject | null): readonly FieldProblem[] {
  const { accessModes = [], resources, volumeMode } = specOf(document)
  const fixed = ({ resources: _, ...rest }: Spec): string =>
    JSON.stringify(Object.entries(rest).sort(([a], [b]) => (a < b ? -1 : 1)))
  const isChanged = before !== null && fixed(specOf(before)) !== fixed(specOf(document))
  const why =
    'spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims'
  return problemsIn(
    accessModes.length === 0 && required('spec.accessModes', 'at least 1 access mode is required'),
    resources?.requests?.storage === undefined && required('spec.resources[storage]'),
    volumeMode !== 'Filesystem' &&
      forbiddenField('spec.volumeMode', 'Tutti supports only the mode Filesystem'),
    isChanged && forbiddenField('spec', why),
  )
}

/** The capacity shown for a volume without a size limit, which can fill its disk. */
const UNLIMITED = '0'

export const claimObject = (state: State, row: VolumeRow): KubernetesObject => {
  const { name, bytes } = row.spec
  const template = row.manifests?.[DIALECT] === undefined ? claimTemplateOf(state, row) : null
  const written = (template ?? writtenIn(row)) as Partial<KubernetesObject>
  const labels = row.spec.labels ?? template?.metadata?.labels
  const requested: Spec = {
    accessModes: row.spec.shared && !row.spec.exclusive ? ['ReadWriteMany'] : ['ReadWriteOnce'],
    resources: { requests: { storage: bytes === undefined ? UNLIMITED : formatBytes(bytes) } },
    ...(written.spec as JsonMap | undefined),
  }
  const offered = mapOf(STATIC_VOLUMES.read(state, row.spec.persistentVolume ?? ''), 'spec', 'capacity')
  const storage = offered.storage ?? requested.resources?.requests?.storage ?? UNLIMITED
  const volumeName = volumeNameOf(state, row)
  const spec = { ...requested, ...(volumeName === null ? {} : { volumeName }) }
  const status: JsonMap =
    volumeName === null
      ? { phase: 'Pending' }
      : { phase: 'Bound', accessModes: spec.accessModes as Json, capacity: { storage } }
  const own = { name: claimNameOf(row), namespace: namespaceOf(name), labels }
  const metadata = withOutput(
    state,
    namedMetadata(withPolicyAnnotations(written.metadata ?? {}, row.spec.policy), own),
    row,
    partOf(NAMES.plural, row),
  )
  return {
    ...claimWithDefaults({ apiVersion: 'v1', kind: NAMES.kind, metadata, spec: spec as Json }),
    status,
  }
}
