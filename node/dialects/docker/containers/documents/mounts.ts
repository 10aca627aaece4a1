/**
 * Translates mounts, which Docker clients specify in five ways: `Binds`, `Mounts`, `Tmpfs`, `Volumes` and
 * `VolumesFrom`. Pure.
 */

import { compareText, type Mount, type MountSource } from '../../../../../scheduler/index.ts'
import { PROPAGATION_NAMES, parsePropagation } from '../../../../api/manifests/docker-flags.ts'
import type { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import { withApiSocket, withEngineSocket } from '../../../../api/manifests/engine-socket.ts'
import { type JsonMap, omitUnset } from '../../../../api/manifests/json.ts'
import { readTmpfsOptions, tmpfsOptionsOf } from '../../../../api/manifests/tmpfs-options.ts'
import { type Failure, invalid } from '../../../../diagnostics/errors.ts'
import { checkPath, readBind, writeBind } from './bind.ts'
import { type CreateContext, isAnonymous } from './context.ts'

export const readMounts = (
  body: DocumentReader,
  host: DocumentReader,
  context: CreateContext,
): readonly Mount[] => {
  const anonymous = (path: string): MountSource => ({ volume: context.unnamedVolume(path) })
  const tmpfs = host.textMap('Tmpfs')
  const own: readonly Mount[] = [
    ...host.texts('Binds').map(text => {
      const { source, readOnly, ...rest } = readBind(text)
      return mountOf(rest, source === null ? anonymous(rest.path) : sourceOf(source), readOnly)
    }),
    ...host.maps('Mounts').map(mount => readMount(mount, anonymous)),
    ...Object.entries(tmpfs).map(([path, options]) => readTmpfs(checkPath(path), options)),
  ]
  const duplicate = own.find(({ path }, at) => own.findIndex(other => other.path === path) !== at)
  if (duplicate !== undefined) throw invalid(`Duplicate mount point: ${duplicate.path}`)
  const volumes = body
    .map('Volumes')
    .names()
    .map(path => ({ path: checkPath(path), source: anonymous(path) }))
  return dedupeByPath([...withApiSocket(own), ...readVolumesFrom(host, context), ...volumes])
}

/** In the short syntax, Docker creates the host directory of a bind mount if it is missing. */
const sourceOf = (source: string): MountSource =>
  source.startsWith('/') ? { hostPath: source, create: 'directory' } : { volume: source }

const mountOf = (
  rest: Omit<Mount, 'source' | 'readOnly'>,
  source: MountSource,
  readOnly: boolean,
): Mount => ({
  ...rest,
  source,
  ...(readOnly ? { readOnly: true } : {}),
})

/**
 * Keeps the first mount of each path. Sorts by path, so that the order does not depend on the syntax that the client
 * used.
 */
const dedupeByPath = (mounts: readonly Mount[]): readonly Mount[] =>
  mounts
    .filter(({ path }, at) => mounts.findIndex(other => other.path === path) === at)
    .toSorted((a, b) => compareText(a.path, b.path))

/** Reads `VolumesFrom` entries such as `db` or `db:ro`. */
const readVolumesFrom = (host: DocumentReader, { mountsOf }: CreateContext): readonly Mount[] =>
  host.texts('VolumesFrom').flatMap(text => {
    const [name = '', mode = 'rw'] = text.split(':')
    if (name === '') throw invalid('volumes-from specification cannot be an empty string')
    if (!['ro', 'rw', 'z', 'Z'].includes(mode)) throw invalid(`invalid mode: ${mode}`)
    return mountsOf(name).map(mount => (mode === 'ro' ? { ...mount, readOnly: true as const } : mount))
  })

const readMount = (mount: DocumentReader, anonymous: (path: string) => MountSource): Mount => {
  const type = mount.text('Type', '')
  const source = mount.text('Source', '')
  const reject = (why: string): Failure => invalid(`invalid mount config for type "${type}": ${why}`)
  const path = mount.text('Target', '')
  if (type === 'image')
    throw invalid({
      message: 'mounts of images are not supported',
      why: 'nodes mount volumes, directories and memory only',
      try: 'COPY --from=IMAGE in a Dockerfile, or docker cp into a volume',
    })
  if (!['bind', 'volume', 'tmpfs'].includes(type)) throw reject('mount type unknown')
  if (path === '') throw reject('field Target must not be empty')
  if (!path.startsWith('/')) throw reject(`invalid mount path: '${path}' mount path must be absolute`)
  const readOnly = mount.flag('ReadOnly')
  if (type === 'tmpfs') {
    if (source !== '') throw reject('field Source must not be specified')
    const tmpfs = mount.map('TmpfsOptions')
    return mountOf(
      { path },
      { ...inMemory(path, tmpfs.number('SizeBytes', 0)), ...readTmpfsOptions(tmpfs) },
      readOnly,
    )
  }
  if (type === 'volume') {
    if (source === '' && readOnly) throw reject('must not set ReadOnly mode when using anonymous volumes')
    const subPath = mount.map('VolumeOptions').text('Subpath', '')
    return mountOf(
      { path, ...(subPath === '' ? {} : { subPath }) },
      source === '' ? anonymous(path) : { volume: source },
      readOnly,
    )
  }
  if (source === '') throw reject('field Source must not be empty')
  if (!source.startsWith('/')) throw reject(`invalid mount path: '${source}' mount path must be absolute`)
  const options = mount.map('BindOptions')
  const mode = options.text('Propagation', '') || 'rprivate'
  const propagation = parsePropagation(mode)
  if (!propagation.ok) throw reject(`invalid propagation mode: ${mode}`)
  const create = options.flag('CreateMountpoint') ? { create: 'directory' as const } : {}
  return mountOf({ path, ...propagation.value }, { hostPath: source, ...create }, readOnly)
}

/** Each tmpfs is a separate `emptyDir`, so different paths must produce different names. */
const inMemory = (path: string, memoryBytes: number): MountSource => ({
  emptyDir: `tmpfs${path.replace(/[^A-Za-z0-9.]/gu, char => (char === '/' ? '-' : `_${char.codePointAt(0)}_`))}`,
  memoryBytes,
})

const UNITS = ['', 'k', 'm', 'g']

const readTmpfs = (path: string, text: string): Mount => {
  const options = text.split(',')
  const [, digits = '0', unit = ''] =
    /^size=(\d{1,15})([kmg]?)$/i.exec(options.find(each => each.startsWith('size=')) ?? '') ?? []
  const bytes = Number(digits) * 1_024 ** UNITS.indexOf(unit.toLowerCase())
  return mountOf({ path }, { ...inMemory(path, bytes), ...tmpfsOptionsOf(options) }, options.includes('ro'))
}

export const writeMounts = (
  mounts: readonly Mount[] = [],
): { readonly host: JsonMap; readonly volumes: JsonMap } => {
  const binds: string[] = []
  const long: JsonMap[] = []
  const tmpfs: [string, string][] = []
  const volumes: string[] = []
  for (const mount of withEngineSocket(mounts)) {
    const { path, source, subPath, readOnly } = mount
    const access = readOnly ? { ReadOnly: true } : {}
    if (isAnonymous(mount) && !readOnly && subPath === undefined) volumes.push(path)
    else if ('volume' in source) {
      const VolumeOptions = { Subpath: subPath ?? '' }
      if (subPath === undefined) binds.push(writeBind(source.volume, mount))
      else long.push({ Type: 'volume', Source: source.volume, Target: path, ...access, VolumeOptions })
    } else if ('hostPath' in source) {
      if (source.create !== undefined) binds.push(writeBind(source.hostPath, mount))
      else long.push({ Type: 'bind', Source: source.hostPath, Target: path, ...access, ...optionsOf(mount) })
    } else if ('emptyDir' in source && source.memoryBytes !== undefined) {
      const size = source.memoryBytes === 0 ? [] : [`size=${source.memoryBytes}`]
      tmpfs.push([path, [...(readOnly ? ['ro'] : []), ...(source.options ?? []), ...size].join(',')])
    }
  }
  return {
    host: omitUnset({ Binds: binds, Mounts: long, Tmpfs: Object.fromEntries(tmpfs) }) as JsonMap,
    volumes: Object.fromEntries(volumes.map(path => [path, {}])),
  }
}

const optionsOf = ({ propagation }: Mount): JsonMap =>
  propagation === undefined ? {} : { BindOptions: { Propagation: PROPAGATION_NAMES[propagation] } }
