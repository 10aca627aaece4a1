/** Mounts as Kubernetes has them: a pod declares volumes, and its containers name them. Pure. */
import type { FileSource, Mount, MountSource, PodTemplate } from '../../../../../../scheduler/index.ts'
import { type JsonMap, omitDefault, omitEmpty } from '../../../../../api/manifests/json.ts'
import { formatBytes } from '../../../../../api/manifests/kubernetes-quantity.ts'
import { fieldOfPodInfo } from '../pod-info.ts'
import { PROPAGATIONS } from './read.ts'

const FILE_MODE = 0o644
/** What the files of a config and of a secret have without a mode (`Mount`). */
const USUAL_MODES = { config: 0o444, secret: 0o400 } as const
const NAME_LENGTH_MAX = 63

/** Names the volumes of a pod: equal sources are one volume. */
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
      mountPropagation: Object.keys(PROPAGATIONS).find(word => PROPAGATIONS[word] === propagation),
    })
  }

  #add(source: MountSource, wanted: string): void {
    const key = JSON.stringify(source)
    if (this.#names.has(key)) return
    let name = wanted
    for (let number = 2; this.#volumes.has(name); number++) name = `${wanted}-${number}`
    this.#names.set(key, name)
    this.#volumes.set(name, { name, ...writeSource(source) })
  }
}

/** With the kind before it, so that it differs from the names that clients choose. */
const nameFor = (source: MountSource): string => {
  if ('volume' in source) return source.perSlot ? source.volume : labelOf('volume', source.volume)
  if ('hostPath' in source) return labelOf('host', source.hostPath)
  if ('config' in source) return labelOf(source.kind ?? 'config', source.config)
  if ('projected' in source) return 'projected'
  return 'podInfo' in source ? 'pod-info' : source.emptyDir
}

const labelOf = (kind: string, text: string): string =>
  `${kind}-${text.toLowerCase().replace(/[^a-z0-9]+/g, '-')}`
    .replace(/-+/g, '-')
    .slice(0, NAME_LENGTH_MAX)
    .replace(/-$/, '')

/** The mode belongs to the volume, and a secret has another field for its name. */
const writeProjected = (source: FileSource): JsonMap => {
  const [[kind, files] = ['', {}]] = Object.entries(writeSource(source))
  const { defaultMode, secretName, ...others } = files as JsonMap
  return { [kind]: secretName === undefined ? others : { name: secretName, ...others } }
}

const writeSource = (source: MountSource): JsonMap => {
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
    // Other clients need not say which of both they mean.
    const { kind = source.mode === USUAL_MODES.secret ? 'secret' : 'config' } = source
    const isSecret = kind === 'secret'
    return {
      [isSecret ? 'secret' : 'configMap']: omitEmpty({
        [isSecret ? 'secretName' : 'name']: source.config,
        items: Object.entries(source.keys ?? {}).map(([key, path]) => ({ key, path })),
        defaultMode: omitDefault(source.mode ?? USUAL_MODES[kind], FILE_MODE),
        optional: source.optional,
      }),
    }
  }
  const { memoryBytes } = source
  // A volume without a source is an empty directory.
  if (memoryBytes === undefined) return {}
  const sizeLimit = memoryBytes === 0 ? null : formatBytes(memoryBytes)
  return { emptyDir: omitEmpty({ medium: 'Memory', sizeLimit }) }
}
