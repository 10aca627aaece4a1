/**
 * Fetches an image into this engine, by a copy from another node or a pull from its registry. Each is the fallback for
 * the other.
 */
import type { ContainerSpec } from '../../../../scheduler/index.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import { type Engine, EngineRefusal } from '../../engine/client.ts'
import type { ImagePeers, RegistryConfig } from '../../image-store.ts'
import { findAuth, withEachAuth } from '../../images/credentials.ts'
import { digestFor, digestIn, exactName, isClusterName } from '../../images/name.ts'
import type { ImageRecords } from '../../images/records.ts'
import { tagCopy } from './builds.ts'
import { findImage, type LocalImage, listImages } from './calls.ts'
import { type CopyOptions, createCopies } from './copies.ts'
import { isDiskFull, isRefusal, missing } from './failures.ts'
import { IDLE_MS_MAX, type PullOptions, pullImage } from './pull.ts'

/**
 * The timeout for the registry's first response when the node has a fallback. Rescheduled pods must not wait long for a
 * registry.
 */
const REFRESH_TIMEOUT_MS = 10_000

export type ImageSpec = Pick<ContainerSpec, 'pullPolicy' | 'imageDigest'> & {
  readonly image: string
  /** If absent, only this machine's credentials are used. */
  readonly registryConfigs?: readonly RegistryConfig[]
}

export type ImageOptions = {
  readonly signal: AbortSignal
  progress(text: string): void
  /**
   * The workload revision that is starting on this node. A new revision pulls its tag again. If null, only a missing
   * image is pulled.
   */
  readonly revision: string | null
}

export type ImageMemory = { readonly records: ImageRecords; wallMs(): number }

/** `getPeers` returns null until the store is connected to the cluster. */
export const createImageFetcher = (
  engine: Engine,
  { records, wallMs }: ImageMemory,
  getPeers: () => ImagePeers | null,
) => {
  const copy = createCopies(engine)

  const isBuilt = ({ image, imageDigest }: Pick<ImageSpec, 'image' | 'imageDigest'>): boolean =>
    isClusterName(image) || getPeers()?.isBuilt(image, imageDigest) === true

  const pull = async (name: string, options: PullOptions): Promise<void> => {
    const before = new Set((await listImages(engine)).map(({ Id }) => Id))
    try {
      await pullImage(engine, name, options)
    } catch (thrown) {
      const hasFreed = isDiskFull(thrown) && (await getPeers()?.freeSpace({ isFull: true }))
      if (hasFreed !== true) throw thrown
      await pullImage(engine, name, options)
    }
    // A truncated pull stream looks like success, so this checks that the image exists.
    const id = (await findImage(engine, name))?.Id
    if (id === undefined) throw new EngineRefusal(500, 'the pull ended without the image')
    // An image that existed before the pull is not Tutti's, so it is not recorded for garbage collection.
    if (!before.has(id)) await records.add({ name, id, usedAtMs: wallMs() })
  }

  const takeCopy = async (
    request: ImageSpec,
    options: Omit<ImageOptions, 'revision'> & Pick<CopyOptions, 'isForOthers'>,
    waits: boolean,
  ) => {
    const peers = getPeers()
    if (peers === null) return 'none'
    const { image, imageDigest } = request
    const digest = imageDigest ?? digestIn(image)
    if (waits) options.progress(`waiting for a copy of ${image} from another node`)
    const copied = await copy(peers, { image, digest }, { ...options, waits })
    if (copied.type !== 'taken') return copied.type
    const isTagged = isBuilt(request) || (options.isForOthers && copied.id !== digest)
    if (isTagged && digest !== null) await tagCopy(engine, copied.id, digest)
    else await records.add({ name: exactName(image, imageDigest), id: copied.id, usedAtMs: wallMs() })
    return copied.type
  }

  const fetch = async (
    request: ImageSpec,
    options: ImageOptions,
    local: LocalImage | null,
  ): Promise<void> => {
    const { image, imageDigest, pullPolicy, registryConfigs } = request
    const name = exactName(image, imageDigest)
    await getPeers()?.freeSpace({ isFull: false })
    const isCopied = local === null && pullPolicy !== 'always'
    // An update prefers the registry, which sends only the changed layers. Another node would send all layers.
    const isUpdate = isCopied && imageDigest !== undefined && (await hasOtherVersion(engine, image))
    const copied = isCopied && !isUpdate ? await takeCopy(request, options, false) : 'none'
    if (copied === 'taken') return
    options.progress(`pulling ${image}`)
    const found = await findAuth(name, process.env, registryConfigs)
    try {
      const pullWith = (auth: PullOptions['auth']): Promise<void> =>
        pull(name, {
          signal: options.signal,
          progress: text => options.progress(`pulling ${image}: ${text}`),
          auth,
          timeoutMs: local === null && !isUpdate ? IDLE_MS_MAX : REFRESH_TIMEOUT_MS,
        })
      await withEachAuth(found, pullWith, isRefusal)
    } catch (thrown) {
      options.signal.throwIfAborted()
      const mayBeCopied = isUpdate || copied === 'busy'
      if (mayBeCopied && (await takeCopy(request, options, true)) === 'taken') return
      if (thrown instanceof Failure) throw thrown
      throw missing(image, local, thrown, found)
    }
  }

  return { isBuilt, takeCopy, fetch }
}

const hasOtherVersion = async (engine: Engine, image: string): Promise<boolean> =>
  (await listImages(engine)).some(({ RepoDigests }) => digestFor(image, RepoDigests ?? []) !== null)
