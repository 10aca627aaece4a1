/** Renders Tutti mounts as a pod's `volumes` and its containers' `volumeMounts`. Pure. */
import type { FileSource, Mount, MountSource, PodTemplate } from '../../../../../../scheduler/index.ts'
import { type JsonMap, omitDefault, omitEmpty } from '../../../../../api/manifests/json.ts'
import { formatBytes } from '../../../../../api/manifests/kubernetes-quantity.ts'
import { fieldOfPodInfo } from '../pod-info.ts'
import { FILE_MODE, PROPAGATIONS } from './read.ts'

/** Tutti's default file modes for configs and secrets (see `Mount`). */
const DEFAULT_MODES = { config: 0o444, secret: 0o400 } as const
const NAME_LENGTH_MAX = 63

/** Generates a pod's volumes and their names. Mounts with equal sources share one volume. */
export class WrittenVolumes {
  readonly #names = new Map<string, string>()
  readonly #volumes = new Map<string, JsonMap>()

  constructor({ containers }: Pick<PodTemplate, 'containers'>) {
    for (const { mounts = [] } of containers)
      for (const { source } of mounts) if ('emptyDir' in source) this.#add(source, source.emptyDir)
    for (const { mounts = [] } of containers)
      for (const { source } of mounts) this.#add(source, nameFor(source))
  }

  get all(): readonly JsonMap[] {
    return [...this.#volumes.values()]
  }

  mount({ path, source, subPath, readOnly, propagation }: Mount): JsonMap {
    return omitEmpty({
      name: this.#names.get(JSON.stringify(source)) ?? '',
      readOnly,
      mountPath: path,
      subPath,
      mountPropagation: Object.keys(PROPAGATIONS).find(mode => PROPAGATIONS[mode] === propagation),
    })
  }

  #add(source: MountSource, base: string): void {
    const key = JSON.stringify(source)
    if (this.#names.has(key)) return
    let name = base
    for (let number = 2; this.#volumes.has(name); number++) name = `${base}-${number}`
    this.#names.set(key, name)
    this.#volumes.set(name, { name, ...writeSource(source) })
  }
}

/** Generates a volume name. A prefix for the source type avoids collisions with names that clients choose. */
const nameFor = (source: MountSource): string => {
  if ('volume' in source)
    return source.perSlot || source.nfs !== undefined ? source.volume : toDnsLabel('volume', source.volume)
  if ('hostPath' in source) return toDnsLabel('host', source.hostPath)
  if ('config' in source) return toDnsLabel(source.kind ?? 'config', source.config)
  if ('projected' in source) return 'projected'
  return 'podInfo' in source ? 'pod-info' : source.emptyDir
}

const toDnsLabel = (kind: string, text: string): string =>
  `${kind}-${text.toLowerCase().replace(/[^a-z0-9]+/g, '-')}`
    .replace(/-+/g, '-')
    .slice(0, NAME_LENGTH_MAX)
    .replace(/-$/, '')

/** Renders one source of a projected volume, which has no `defaultMode` and uses `name` instead of `secretName`. */
const writeProjected = (source: FileSource): JsonMap => {
  const [[kind, files] = ['', {}]] = Object.entries(writeSource(source))
  const { defaultMode, secretName, ...others } = files as JsonMap
  return { [kind]: secretName === undefined ? others : { name: secretName, ...others } }
}

const writeNfs = (nfs: string): JsonMap => {
  const at = nfs.indexOf(':/')
  return { nfs: { server: nfs.slice(0, at), path: nfs.slice(at + 1) } }
}

const writeSource = (source: MountSource): JsonMap => {
  if ('nfs' in source) return writeNfs(source.nfs)
  if ('volume' in source)
    return source.perSlot
      ? { ephemeral: { volumeClaimTemplate: { spec: { accessModes: ['ReadWriteOnce'] } } } }
      : { persistentVolumeClaim: { claimName: source.volume } }
  if ('hostPath' in source) {
    const type = source.create === 'file' ? 'FileOrCreate' : source.create === undefined ? 'Directory' : null
    return { hostPath: omitEmpty({ path: source.hostPath, type }) }
  }
  if ('projected' in source) {
    const sources = source.projected.map(writeProjected)
    const [mode = FILE_MODE] = source.projected.flatMap(one => ('config' in one ? (one.mode ?? []) : []))
    return { projected: omitEmpty({ sources, defaultMode: omitDefault(mode, FILE_MODE) }) }
  }
  if ('podInfo' in source)
    return {
      downwardAPI: {
        items: Object.entries(source.podInfo).flatMap(([path, info]) => {
          const field = fieldOfPodInfo(info)
          return field === null ? [] : [{ path, ...field }]
        }),
      },
    }
  if ('config' in source) {
    // Other APIs may omit the kind, so infer it from the file mode.
    const { kind = source.mode === DEFAULT_MODES.secret ? 'secret' : 'config' } = source
    const isSecret = kind === 'secret'
    return {
      [isSecret ? 'secret' : 'configMap']: omitEmpty({
        [isSecret ? 'secretName' : 'name']: source.config,
        items: Object.entries(source.keys ?? {}).map(([key, path]) => ({ key, path })),
        defaultMode: omitDefault(source.mode ?? DEFAULT_MODES[kind], FILE_MODE),
        optional: source.optional,
      }),
    }
  }
  const { memoryBytes } = source
  // A volume without a source defaults to `emptyDir`.
  if (memoryBytes === undefined) return {}
  const sizeLimit = memoryBytes === 0 ? null : formatBytes(memoryBytes)
  return { emptyDir: omitEmpty({ medium: 'Memory', sizeLimit }) }
}
