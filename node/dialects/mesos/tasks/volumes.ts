/** Translates a task's volumes: host directories, sandbox directories, Tutti volumes and secrets. Pure. */
import type { Mount, MountSource } from '../../../../scheduler/index.ts'
import { DEFAULT_NAMESPACE, DOWNLOADS_FOLDER } from '../../../../scheduler/index.ts'
import { CONTENT_KEY } from '../../../api/manifests/docker-flags.ts'
import { DocumentReader } from '../../../api/manifests/document-reader.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import { sandboxPath } from '../../../api/manifests/sandbox.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import { reservedEntries, volumeOf } from '../model/reservations.ts'
import { referenceTo } from './command.ts'

/**
 * Derives an emptyDir name from a sandbox path, so that tasks of a group that use the same path share the directory.
 */
const folderOf = (path: string): string =>
  path.replace(/^\/+|(?<!\/)\/+$/g, '').replace(/[^A-Za-z0-9_.-]+/g, '-')

const sourceOf = (volume: DocumentReader): MountSource => {
  const source = volume.map('source')
  if (source.has('docker_volume')) return { volume: source.map('docker_volume').text('name') }
  const path =
    source.map('host_path').text('path', '') ||
    source.map('sandbox_path').text('path', '') ||
    volume.text('host_path', '')
  if (path.startsWith('/')) return { hostPath: path, create: 'directory' }
  if (path !== '') return { emptyDir: folderOf(path) }
  throw invalid({
    message: `the volume ${volume.text('container_path')} has no source`,
    try: 'host_path, or source with docker_volume, host_path, sandbox_path or the reference of a secret',
  })
}

export const readVolumes = (task: DocumentReader, hasImage: boolean): readonly Mount[] =>
  task
    .map('container')
    .maps('volumes')
    .map(volume => {
      const path = sandboxPath(volume.text('container_path'), hasImage)
      const reference = volume.map('source').map('secret').map('reference')
      if (reference.names().length > 0) {
        const subPath = reference.text('key', '') || CONTENT_KEY
        return { path, source: { config: reference.text('name'), kind: 'secret' }, subPath }
      }
      const access = volume.text('mode', 'RW') === 'RO' ? { readOnly: true as const } : {}
      return { path, source: sourceOf(volume), ...access }
    })

/** Returns the mounts for the persistent volumes in the task's `resources`. */
export const readPersistentVolumes = (
  task: DocumentReader,
  agent: string,
  hasImage: boolean,
): readonly Mount[] =>
  reservedEntries(task.value('resources')).flatMap((entry): readonly Mount[] => {
    if (entry.disk === undefined) return []
    const volume = new DocumentReader(entry.disk, 'resources[].disk').map('volume')
    const access = volume.text('mode', 'RW') === 'RO' ? { readOnly: true as const } : {}
    return [
      {
        path: sandboxPath(volume.text('container_path'), hasImage),
        source: { volume: volumeOf(agent, entry), namespace: DEFAULT_NAMESPACE },
        ...access,
      },
    ]
  })

export const writeVolumes = (mounts: readonly Mount[] = []): readonly JsonMap[] =>
  mounts.flatMap(({ path, source, readOnly, subPath }): readonly JsonMap[] => {
    const isInSandbox = path.startsWith(`${DOWNLOADS_FOLDER}/`)
    const container_path = isInSandbox ? path.slice(DOWNLOADS_FOLDER.length + 1) : path
    const common = readOnly ? { container_path, mode: 'RO' } : { container_path }
    if ('hostPath' in source) return [{ ...common, host_path: source.hostPath }]
    // A persistent volume belongs in `resources`, not in `container.volumes`.
    if ('volume' in source && source.namespace !== undefined) return []
    if ('volume' in source) return [{ ...common, source: { docker_volume: { name: source.volume } } }]
    if ('emptyDir' in source) return [{ ...common, host_path: source.emptyDir }]
    if (!('config' in source)) return []
    return [{ container_path, source: { secret: { reference: referenceTo(source.config, subPath) } } }]
  })
