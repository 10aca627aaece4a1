/** Translates the volumes of an app: host paths, persistent and external volumes, and secrets. Pure. */
import {
  type ContainerSpec,
  DOWNLOADS_EMPTY_DIR,
  DOWNLOADS_FOLDER,
  type Mount,
} from '../../../../scheduler/index.ts'
import { CONTENT_KEY } from '../../../api/manifests/docker-flags.ts'
import type { DocumentReader } from '../../../api/manifests/document-reader.ts'
import { isMap, type Json, type JsonMap, mapOf } from '../../../api/manifests/json.ts'
import { sandboxPath } from '../../../api/manifests/sandbox.ts'
import { invalid } from '../../../diagnostics/errors.ts'

/**
 * Parses a secret's source. `db/password` is the key `password` of the secret `db`. `password` alone is a secret with a
 * single value.
 */
export const secretAt = (source: string): { readonly config: string; readonly key: string } => {
  const [config = '', ...key] = source.replace(/^\/+/, '').split('/')
  return { config, key: key.join('.') || CONTENT_KEY }
}

export const sourceOfSecret = (app: DocumentReader, name: string): string => {
  const secrets = app.map('secrets')
  if (secrets.has(name)) return secrets.map(name).text('source')
  throw invalid(`the secret "${name}" is used, but not defined in secrets`)
}

/** The name of a secret in a generated document, where no client has chosen one. */
export const nameOfSecret = (config: string, key = CONTENT_KEY): string => `${config}.${key}`

const secretsOf = (container: ContainerSpec): readonly (readonly [config: string, key: string])[] => [
  ...(container.envFrom ?? []).flatMap(source =>
    'config' in source && source.name !== undefined
      ? [[source.config, source.key ?? source.name] as const]
      : [],
  ),
  ...(container.mounts ?? []).flatMap(({ source, subPath = CONTENT_KEY }) =>
    'config' in source ? [[source.config, subPath] as const] : [],
  ),
  ...(container.registryCredentials ?? []).map(config => [config, CONTENT_KEY] as const),
]

export const writeSecrets = (container: ContainerSpec): JsonMap =>
  Object.fromEntries(
    secretsOf(container).map(([config, key]) => [
      nameOfSecret(config, key),
      { source: key === CONTENT_KEY ? config : `${config}/${key}` },
    ]),
  )

export const readVolumes = (
  app: DocumentReader,
  hasImage: boolean,
  hasDownloads: boolean,
): readonly Mount[] => {
  const volumes = app.map('container').maps('volumes')
  const persistent = volumes
    .filter(each => each.has('persistent'))
    .map(each => each.text('containerPath', ''))
  return volumes.map((volume): Mount => {
    const relative = volume.text('containerPath', '')
    if (volume.has('secret')) {
      const { config, key } = secretAt(sourceOfSecret(app, volume.text('secret')))
      return { path: sandboxPath(relative, hasImage), source: { config, kind: 'secret' }, subPath: key }
    }
    if (relative === '') throw invalid('a volume needs a containerPath')
    const path = sandboxPath(relative, hasImage)
    const access = volume.text('mode', 'RW').toUpperCase() === 'RO' ? { readOnly: true as const } : {}
    if (volume.has('external'))
      return { path, source: { volume: volume.map('external').text('name') }, ...access }
    if (volume.has('persistent'))
      return { path, source: { volume: volumeNameOf(relative), perSlot: true }, ...access }
    const hostPath = volume.text('hostPath', '')
    if (hostPath.startsWith('/')) return { path, source: { hostPath, create: 'directory' }, ...access }
    if (persistent.includes(hostPath) && hostPath !== '')
      return { path, source: { volume: volumeNameOf(hostPath), perSlot: true }, ...access }
    if (hostPath !== '' && hasImage && hasDownloads) {
      const subPath = hostPath
        .split('/')
        .filter(part => part !== '' && part !== '.')
        .join('/')
      return {
        path,
        source: { emptyDir: DOWNLOADS_EMPTY_DIR },
        ...(subPath === '' ? {} : { subPath }),
        ...access,
      }
    }
    if (hostPath !== '')
      throw invalid({
        message: `the hostPath "${hostPath}" of the volume ${relative} is neither an absolute path nor that of a persistent volume`,
        try: 'begin it with /; only an app with an image and fetch mounts files of $MESOS_SANDBOX',
      })
    throw invalid(
      `the volume ${relative} needs one of hostPath (a path that begins with /), persistent, external and secret`,
    )
  })
}

/** Derives the name of a persistent volume from its path. Each slot (instance) gets its own volume under this name. */
const volumeNameOf = (path: string): string =>
  path.replace(/^\/+|(?<!\/)\/+$/g, '').replace(/[^A-Za-z0-9_.-]+/g, '-') || 'data'

const shortPath = (path: string): string =>
  path.startsWith(`${DOWNLOADS_FOLDER}/`) ? path.slice(DOWNLOADS_FOLDER.length + 1) : path

/**
 * A persistent volume is named after one of its mount paths. For a mount at another path, returns that first path,
 * which the document uses as `hostPath`. Otherwise null.
 */
const pathOfVolume = ({ path, source }: Mount, mounts: readonly Mount[]): string | null => {
  if (!('volume' in source) || volumeNameOf(shortPath(path)) === source.volume) return null
  const first = mounts.find(
    each =>
      'volume' in each.source &&
      each.source.perSlot === true &&
      each.source.volume === source.volume &&
      volumeNameOf(shortPath(each.path)) === source.volume,
  )
  const found = first === undefined ? null : shortPath(first.path)
  return found?.startsWith('/') ? null : found
}

export const writeVolumes = (mounts: readonly Mount[] = []): readonly JsonMap[] =>
  mounts.flatMap((mount): readonly JsonMap[] => {
    const { path, source, readOnly, subPath } = mount
    const containerPath = shortPath(path)
    const common = readOnly ? { containerPath, mode: 'RO' } : { containerPath }
    if ('hostPath' in source) return [{ ...common, hostPath: source.hostPath }]
    if ('config' in source) return [{ containerPath, secret: nameOfSecret(source.config, subPath) }]
    if ('emptyDir' in source && source.emptyDir === DOWNLOADS_EMPTY_DIR)
      return [{ ...common, hostPath: subPath ?? '.' }]
    if (!('volume' in source)) return []
    if (!source.perSlot) return [{ ...common, external: { name: source.volume } }]
    const hostPath = pathOfVolume(mount, mounts)
    return [hostPath === null ? { ...common, persistent: {} } : { ...common, hostPath }]
  })

const secretNamesIn = (value: Json): readonly string[] => {
  if (Array.isArray(value)) return (value as readonly Json[]).flatMap(secretNamesIn)
  if (!isMap(value)) return []
  const { secret } = value
  return [...(typeof secret === 'string' ? [secret] : []), ...Object.values(value).flatMap(secretNamesIn)]
}

/**
 * Repairs a merged document. Fields that other clients have added refer to secrets and volumes by their names in
 * `written`, the document generated from the spec. Copies the missing definitions from there.
 */
export const repairRefs = (merged: Json, written: Json): Json => {
  if (!isMap(merged) || !isMap(written)) return merged
  const { volumes = [], containers } = merged
  const listed = Array.isArray(volumes) ? (volumes as readonly Json[]) : []
  const mounted = new Set(
    (Array.isArray(containers) ? (containers as readonly Json[]) : []).flatMap(container =>
      ((mapOf(container).volumeMounts as readonly Json[] | undefined) ?? []).map(mount => mapOf(mount).name),
    ),
  )
  const known = new Set(listed.map(volume => mapOf(volume).name))
  const more = ((written.volumes as readonly Json[] | undefined) ?? []).filter(volume => {
    const { name } = mapOf(volume)
    return mounted.has(name) && !known.has(name)
  })
  const repaired: JsonMap = more.length === 0 ? merged : { ...merged, volumes: [...listed, ...more] }
  const secrets = mapOf(repaired.secrets)
  const missing = secretNamesIn(repaired).filter(name => secrets[name] === undefined)
  const found = missing.flatMap(name => {
    const secret = mapOf(written.secrets)[name]
    return secret === undefined ? [] : [[name, secret] as const]
  })
  return found.length === 0
    ? repaired
    : { ...repaired, secrets: { ...secrets, ...Object.fromEntries(found) } }
}
