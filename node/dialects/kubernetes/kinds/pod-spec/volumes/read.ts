/** Translates a container's `volumeMounts` and the pod's `volumes` to Tutti mounts. Pure. */
import type { FileSource, Mount, MountSource } from '../../../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../../../api/manifests/document-reader.ts'
import { omitUnset } from '../../../../../api/manifests/json.ts'
import { readQuantity } from '../../../../../api/manifests/kubernetes-quantity.ts'
import { Failure } from '../../../../../diagnostics/errors.ts'
import { type PodFacts, resolveField, resolveResource } from '../pod-info.ts'

/** Kubernetes' default file mode in ConfigMap, Secret and downward API volumes. */
export const FILE_MODE = 0o644

const CREATED: Readonly<Record<string, 'directory' | 'file'>> = {
  // With no hostPath type, the container engine creates a missing directory.
  '': 'directory',
  DirectoryOrCreate: 'directory',
  FileOrCreate: 'file',
}
export const PROPAGATIONS: Readonly<Record<string, Mount['propagation']>> = {
  HostToContainer: 'host-to-container',
  Bidirectional: 'bidirectional',
}

type Pod = {
  readonly facts: PodFacts
  /** The container's mounts before this update. */
  readonly current: readonly Mount[]
}

/** `volumes` are the pod's volumes by name. */
export const readMounts = (
  container: DocumentReader,
  volumes: ReadonlyMap<string, DocumentReader>,
  { facts, current }: Pod,
): readonly Mount[] =>
  container.maps('volumeMounts').map(fields => {
    const name = fields.text('name')
    const volume = volumes.get(name)
    if (volume === undefined) throw new Failure('E_INVALID', `volumeMounts: there is no volume "${name}"`)
    const previous = facts.isPod ? current.find(({ path }) => path === fields.text('mountPath')) : undefined
    const source =
      previous !== undefined && hasLiterals(previous.source)
        ? previous.source
        : readSource(volume, name, facts)
    const propagation = 'hostPath' in source ? PROPAGATIONS[fields.text('mountPropagation', '')] : undefined
    const isReadOnly =
      fields.flag('readOnly') ||
      ['persistentVolumeClaim', 'nfs'].some(type => volume.map(type).flag('readOnly'))
    const options = omitUnset({ subPath: fields.text('subPath', ''), readOnly: isReadOnly, propagation })
    return { path: fields.text('mountPath'), source, ...options }
  })

/** Whether the source has literal downward API values. A bare pod keeps those that it started with. */
const hasLiterals = (source: MountSource): boolean =>
  'projected' in source
    ? source.projected.some(hasLiterals)
    : 'podInfo' in source && source.texts !== undefined

const readSource = (volume: DocumentReader, name: string, facts: PodFacts): MountSource => {
  if (volume.has('hostPath')) {
    const fields = volume.map('hostPath')
    const type = fields.text('type', '')
    const create = Object.hasOwn(CREATED, type) ? CREATED[type] : undefined
    return { hostPath: fields.text('path'), ...(create === undefined ? {} : { create }) }
  }
  if (volume.has('nfs'))
    return { volume: name, nfs: `${volume.map('nfs').text('server')}:${volume.map('nfs').text('path')}` }
  if (volume.has('configMap')) return readConfig(volume.map('configMap'), 'config')
  if (volume.has('secret')) return readConfig(volume.map('secret'), 'secret')
  if (volume.has('downwardAPI')) return readPodFiles(volume.map('downwardAPI'), facts)
  if (volume.has('persistentVolumeClaim'))
    return { volume: volume.map('persistentVolumeClaim').text('claimName') }
  if (volume.has('projected')) return readProjected(volume.map('projected'), name, facts)
  if (volume.has('ephemeral')) {
    const claim = volume.map('ephemeral').map('volumeClaimTemplate').map('spec')
    if (claim.texts('accessModes').length > 0) return { volume: name, perSlot: true }
    throw new Failure('E_INVALID', `the volume ${name} needs ephemeral.volumeClaimTemplate.spec.accessModes`)
  }
  const empty = volume.map('emptyDir')
  const limit = empty.value('sizeLimit')
  if (empty.text('medium', '') !== 'Memory') return { emptyDir: name }
  return { emptyDir: name, memoryBytes: limit === undefined ? 0 : readQuantity(limit, 'emptyDir.sizeLimit') }
}

type ConfigFiles = Extract<FileSource, { readonly config: string }>

/** Tutti has one file mode per mounted config. If the items' modes differ, uses their intersection. */
const sharedMode = (fields: DocumentReader, defaultMode: number): number => {
  const modes = fields.maps('items').map(item => item.number('mode', defaultMode))
  return modes.length === 0 ? defaultMode : modes.reduce((shared, mode) => shared & mode)
}

const readConfig = (
  fields: DocumentReader,
  kind: 'config' | 'secret',
  defaultMode = fields.number('defaultMode', FILE_MODE),
): ConfigFiles => {
  const items = fields.maps('items').map(item => [item.text('key'), item.text('path')] as const)
  return {
    config: fields.text(kind === 'secret' ? 'secretName' : 'name', ''),
    kind,
    ...(items.length > 0 ? { keys: Object.fromEntries(items) } : {}),
    mode: sharedMode(fields, defaultMode),
    ...(fields.flag('optional') ? { optional: true } : {}),
  }
}

const readProjected = (fields: DocumentReader, name: string, facts: PodFacts): MountSource => {
  const mode = fields.number('defaultMode', FILE_MODE)
  const [first, ...others] = fields.maps('sources').map(source => readFiles(source, { mode, name }, facts))
  if (first === undefined) throw new Failure('E_INVALID', `the volume ${name} needs projected.sources`)
  return others.length === 0 ? first : { projected: [first, ...others] }
}

const readFiles = (
  source: DocumentReader,
  { mode, name }: { readonly mode: number; readonly name: string },
  facts: PodFacts,
): FileSource => {
  if (!['configMap', 'secret', 'downwardAPI'].some(kind => source.has(kind)))
    throw new Failure(
      'E_INVALID',
      `the volume ${name} requires configMap, secret or downwardAPI in projected.sources, got ${source.names().join() || 'nothing'}`,
    )
  if (source.has('downwardAPI')) return readPodFiles(source.map('downwardAPI'), facts)
  const kind = source.has('secret') ? 'secret' : 'config'
  const reference = source.map(kind === 'secret' ? 'secret' : 'configMap')
  return { ...readConfig(reference, kind, mode), config: reference.text('name', ''), kind }
}

const readPodFiles = (fields: DocumentReader, facts: PodFacts): FileSource => {
  const [podInfo, texts]: Record<string, string>[] = [{}, {}]
  for (const item of fields.maps('items')) {
    const resolved = item.has('resourceFieldRef')
      ? resolveResource(item.map('resourceFieldRef'), '', facts)
      : resolveField(item.map('fieldRef').text('fieldPath'), facts)
    if ('podInfo' in resolved) podInfo![item.text('path')] = resolved.podInfo
    else texts![item.text('path')] = resolved.text
  }
  return { podInfo: podInfo!, ...(Object.keys(texts!).length > 0 ? { texts: texts! } : {}) }
}
