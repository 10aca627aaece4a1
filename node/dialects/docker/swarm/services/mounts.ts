/** Translates a service's volumes, bind mounts, tmpfs mounts, secrets and configs to mounts. Pure. */

import type { Mount, MountSource } from '../../../../../scheduler/index.ts'
import {
  CONTENT_KEY,
  emptyDirName,
  PROPAGATION_NAMES,
  parsePropagation,
} from '../../../../api/manifests/docker-flags.ts'
import type { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import { type Json, type JsonMap, omitDefault, omitEmpty } from '../../../../api/manifests/json.ts'
import { readTmpfsOptions, writeTmpfsOptions } from '../../../../api/manifests/tmpfs-options.ts'
import { invalid } from '../../../../diagnostics/errors.ts'

const SECRETS = '/run/secrets/'
const FILE_MODE = 0o444
const ROOT = '0:0'
/** Matches a per-slot volume name such as `data-{{.Task.Slot}}`. */
const PER_SLOT = /^(.*?)[-_.]?\{\{\s*\.Task\.Slot\s*\}\}$/

/** An `emptyDir` that exists in `current` keeps its name. */
export const readMounts = (container: DocumentReader, current: readonly Mount[]): readonly Mount[] => [
  ...container.maps('Mounts').map(fields => readMount(fields, current)),
  ...readFiles(container, 'Secret'),
  ...readFiles(container, 'Config'),
]

const readMount = (fields: DocumentReader, current: readonly Mount[]): Mount => {
  const path = fields.text('Target')
  const bind = fields.map('BindOptions')
  const type = fields.text('Type', 'bind')
  const propagation = parsePropagation(bind.text('Propagation', '') || 'rprivate')
  if (!propagation.ok) throw invalid(`the propagation of the mount ${path} ${propagation.message}`)
  const subPath = fields.map('VolumeOptions').text('Subpath', '')
  return {
    path,
    source: readSource(fields, type, path, current),
    ...(fields.flag('ReadOnly') ? { readOnly: true } : {}),
    ...(type === 'bind' && propagation.value.propagation !== undefined ? propagation.value : {}),
    ...(subPath === '' ? {} : { subPath }),
  }
}

const readSource = (
  fields: DocumentReader,
  type: string,
  path: string,
  current: readonly Mount[],
): MountSource => {
  const source = fields.text('Source', '')
  const known = current.find(mount => mount.path === path)?.source
  const emptyDir = known !== undefined && 'emptyDir' in known ? known.emptyDir : emptyDirName(path)
  switch (type) {
    case 'volume': {
      // As in Docker, each task gets a new anonymous volume.
      if (source === '') return { emptyDir }
      const [, volume] = PER_SLOT.exec(source) ?? []
      return volume === undefined ? { volume: source } : { volume, perSlot: true }
    }
    case 'bind':
      return {
        hostPath: source,
        ...(fields.map('BindOptions').flag('CreateMountpoint') ? { create: 'directory' } : {}),
      }
    case 'tmpfs':
      return {
        emptyDir,
        memoryBytes: fields.map('TmpfsOptions').number('SizeBytes', 0),
        ...readTmpfsOptions(fields.map('TmpfsOptions')),
      }
    default:
      throw invalid(`the mount ${path} has the type "${type}": a service may have volume, bind and tmpfs`)
  }
}

type Kind = 'Secret' | 'Config'

/** Skips references without a `File`, which Docker uses for Windows credential specs. */
const readFiles = (container: DocumentReader, kind: Kind): readonly Mount[] =>
  container.maps(`${kind}s`).flatMap(reference => {
    const config = reference.text(`${kind}Name`)
    if (!reference.has('File')) return []
    const file = reference.map('File')
    const name = file.text('Name', '') || config
    const [uid, gid] = ['UID', 'GID'].map(field => file.text(field, '') || '0')
    const user = `${uid}:${gid}`
    return [
      {
        path: name.startsWith('/') ? name : kind === 'Secret' ? `${SECRETS}${name}` : `/${name}`,
        source: { config, mode: file.number('Mode', FILE_MODE), ...(user === ROOT ? {} : { user }) },
        subPath: CONTENT_KEY,
      },
    ]
  })

type Written = { readonly Mounts: Json; readonly Secrets: Json; readonly Configs: Json }

/** Omits pod info mounts and multi-file configs, which Docker cannot represent. */
export const writeMounts = (mounts: readonly Mount[]): Written => {
  const files = mounts.filter(({ source, subPath }) => 'config' in source && subPath === CONTENT_KEY)
  const isSecret = ({ path }: Mount): boolean => path.startsWith(SECRETS)
  return {
    Mounts: mounts.flatMap(writeMount),
    Secrets: files.filter(isSecret).map(file => writeFile(file, 'Secret')),
    Configs: files.filter(file => !isSecret(file)).map(file => writeFile(file, 'Config')),
  }
}

const writeMount = ({ path, source, readOnly, propagation, subPath }: Mount): readonly JsonMap[] => {
  const common = { Target: path, ReadOnly: readOnly }
  if ('volume' in source)
    return [
      omitEmpty({
        Type: 'volume',
        ...common,
        Source: source.perSlot ? `${source.volume}-{{.Task.Slot}}` : source.volume,
        VolumeOptions: omitEmpty({ Subpath: subPath }),
      }),
    ]
  if ('hostPath' in source)
    return [
      omitEmpty({
        ...common,
        Source: source.hostPath,
        BindOptions: omitEmpty({
          Propagation: propagation && PROPAGATION_NAMES[propagation],
          CreateMountpoint: source.create === 'directory' ? true : null,
        }),
      }),
    ]
  if (!('emptyDir' in source)) return []
  const { memoryBytes } = source
  if (memoryBytes === undefined) return [omitEmpty({ Type: 'volume', ...common })]
  return [
    omitEmpty({
      Type: 'tmpfs',
      ...common,
      TmpfsOptions: omitEmpty({
        SizeBytes: omitDefault(memoryBytes, 0),
        ...writeTmpfsOptions(source.options),
      }),
    }),
  ]
}

const writeFile = ({ path, source }: Mount, kind: Kind): JsonMap => {
  if (!('config' in source)) return {}
  const { config, mode = FILE_MODE, user = ROOT } = source
  const [uid = '0', gid = '0'] = user.split(':')
  const name = path.slice(kind === 'Secret' ? SECRETS.length : 1)
  return {
    [`${kind}Name`]: config,
    File: omitEmpty({
      Name: omitDefault(name, config),
      UID: omitDefault(uid, '0'),
      GID: omitDefault(gid, '0'),
      Mode: omitDefault(mode, FILE_MODE),
    }),
  }
}
