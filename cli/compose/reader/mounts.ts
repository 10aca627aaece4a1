/** Translates a service's volumes, tmpfs, configs and secrets into mounts in workload file format. */

import {
  CONTENT_KEY,
  emptyDirName,
  type MountFields,
  parseMount,
  parsePropagation,
} from '../../../node/api/manifests/docker-flags.ts'
import { ENGINE_SOCKET, hostPathFor } from '../../../node/api/manifests/engine-socket.ts'
import { parseTmpfsOptions, tmpfsOptionsOf } from '../../../node/api/manifests/tmpfs-options.ts'
import { type Tree, TreeReader } from './values.ts'

/** The top-level sections of the Compose file. Each maps a key in the file to the object's name in the cluster. */
export type Named = {
  readonly volumes: ReadonlyMap<string, string>
  readonly configs: ReadonlyMap<string, string>
  readonly secrets: ReadonlyMap<string, string>
}

type Mount = Readonly<Record<string, unknown>> & { readonly path: string; readonly hostPath?: string }

export const readMounts = (service: TreeReader, name: string, named: Named): readonly Mount[] => {
  const mounts = listMounts(service, name, named)
  if ((service.value('deploy') as Tree | null)?.mode === 'global') return mounts
  return mounts.map(mount =>
    mount.hostPath === undefined ? mount : { ...mount, hostPath: hostPathFor(mount.hostPath) },
  )
}

const listMounts = (service: TreeReader, name: string, named: Named): readonly Mount[] => [
  ...service.items('volumes').flatMap((item, at) => {
    const reader = new TreeReader(
      typeof item === 'string' ? {} : item,
      [...service.path, 'volumes', at],
      service.notes,
    )
    return typeof item === 'string' ? shortMount(item, name, named, reader) : longMount(name, named, reader)
  }),
  ...service.texts('tmpfs').map(parseTmpfs),
  ...(service.flag('use_api_socket') === true ? [{ path: ENGINE_SOCKET, hostPath: ENGINE_SOCKET }] : []),
  ...readFileMounts(service, 'configs', named.configs),
  ...readFileMounts(service, 'secrets', named.secrets),
]

/**
 * An anonymous volume. Docker gives it a random name; here the name is derived from the mount path, and each replica
 * has its own volume.
 */
const anonymous = (service: string, path: string): Mount => ({
  path,
  volume: `${service}.${emptyDirName(path)}`,
  perSlot: true,
})

const shortMount = (text: string, service: string, named: Named, reader: TreeReader): readonly Mount[] => {
  const parsed = parseMount(text)
  if (!parsed.ok) {
    reader.notes.refuse(reader.path, parsed.message)
    return []
  }
  const mount = parsed.value
  if (mount.emptyDir !== undefined) return [anonymous(service, mount.path)]
  return mount.volume === undefined ? [mount] : withVolume(mount, mount.volume, named, reader)
}

const withVolume = (
  mount: Omit<MountFields, 'volume'>,
  volume: string,
  { volumes }: Named,
  { notes, path }: TreeReader,
): readonly Mount[] => {
  const name = volumes.get(volume)
  if (name !== undefined) return [{ ...mount, volume: name }]
  notes.refuse(path, `names the volume ${volume}, which is not declared under volumes`)
  return []
}

const longMount = (service: string, named: Named, reader: TreeReader): readonly Mount[] => {
  const type = reader.text('type')
  const source = reader.text('source')
  const target = reader.text('target')
  const isReadOnly = reader.flag('read_only') === true
  const bind = reader.map('bind')
  const volume = reader.map('volume')
  const tmpfs = reader.map('tmpfs')
  const createsPath = bind?.flag('create_host_path') !== false
  const propagation = parsePropagation(bind?.text('propagation') ?? '')
  const subPath = volume?.text('subpath') ?? null
  const size = tmpfs?.bytes('size') ?? null
  bind?.text('selinux')
  if (['disabled', 'readonly'].includes(bind?.text('recursive') ?? ''))
    bind?.refuse('recursive', 'is not supported: mounts below the path are visible, and may be writable')
  if (volume?.flag('nocopy') === true)
    volume.warn('nocopy', 'has no effect: a new volume has the files of the image')
  volume?.value('labels')
  const options = tmpfs === null ? [] : readTmpfsMode(tmpfs)
  reader.text('consistency')
  for (const each of [bind, volume, tmpfs, reader]) each?.end()
  if (target === null) {
    reader.notes.refuse(reader.path, 'needs a target: the path in the container')
    return []
  }
  const mount = {
    path: target,
    ...(isReadOnly ? { readOnly: true as const } : {}),
    ...(subPath === null ? {} : { subPath }),
  }
  switch (type) {
    case 'bind':
      if (source !== null)
        return [
          {
            ...mount,
            hostPath: source,
            ...(createsPath ? { create: 'directory' } : {}),
            ...(propagation.ok ? propagation.value : {}),
          },
        ]
      reader.notes.refuse(reader.path, 'needs a source: the path on the host')
      return []
    case 'tmpfs':
      return [{ ...mount, emptyDir: emptyDirName(target), memory: size ?? 0, ...tmpfsOptionsOf(options) }]
    case 'volume':
      return source === null
        ? [{ ...anonymous(service, target), ...mount }]
        : withVolume(mount, source, named, reader)
    default:
      reader.refuse('type', `must be volume, bind or tmpfs, got ${type === null ? 'nothing' : `"${type}"`}`)
      return []
  }
}

/**
 * Parses a tmpfs `mode`. YAML reads `0700` and `0o700` as octal, and `448` as decimal. `1777` is treated as the
 * default, because Compose's documentation writes the default that way.
 */
const readTmpfsMode = (tmpfs: TreeReader): readonly string[] => {
  const text = tmpfs.text('mode')
  if (text === null || text === '1777') return []
  const mode = Number(text.replace(/^0(?=\d)/, '0o'))
  if (Number.isInteger(mode) && mode >= 0 && mode <= 0o7777) return [`mode=${mode.toString(8)}`]
  tmpfs.refuse('mode', `must be permissions such as 0o700, got "${text}"`)
  return []
}

/** Parses an item of `tmpfs`, such as `/run` or `/tmp:size=64m,mode=1777`. */
const parseTmpfs = (text: string): Mount => {
  const [path = '', options = ''] = text.split(':')
  const { size = 0, restrictions, access } = parseTmpfsOptions(options)
  return { path, emptyDir: emptyDirName(path), memory: size, ...restrictions, ...access }
}

const readFileMounts = (
  service: TreeReader,
  section: 'configs' | 'secrets',
  known: ReadonlyMap<string, string>,
): readonly Mount[] =>
  service.items(section).flatMap((item, at) => {
    const path = [...service.path, section, at]
    const tree: Tree = typeof item === 'string' ? { source: item } : item
    const reader = new TreeReader(tree, path, service.notes)
    const source = reader.text('source') ?? ''
    const target = reader.text('target') ?? source
    const [uid, gid] = [reader.text('uid'), reader.text('gid')]
    const mode = reader.text('mode')
    reader.end()
    const config = known.get(source)
    if (config === undefined) {
      service.notes.refuse(path, `names ${source || 'nothing'}, which is not declared under ${section}`)
      return []
    }
    const file = target.startsWith('/') ? target : `${section === 'secrets' ? '/run/secrets' : ''}/${target}`
    return [
      {
        path: file,
        config,
        subPath: CONTENT_KEY,
        // World-readable by default, like the host file that Docker Compose would bind-mount.
        mode: mode === null ? '0444' : mode,
        ...(uid === null && gid === null ? {} : { user: `${uid ?? 0}:${gid ?? 0}` }),
      },
    ]
  })
