/** Brings an image to this engine: as a copy from another node, or by a pull from its registry. Each is the fallback for the other. */
import type { ContainerSpec } from '../../../../scheduler/index.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import { type Engine, EngineRefusal } from '../../engine/client.ts'
import type { ImageNeighbours, RegistryConfig } from '../../image-store.ts'
import { findAuth, withEachAuth } from '../../images/credentials.ts'
import { digestFor, digestIn, exactName, isClusterName } from '../../images/name.ts'
import type { ImageRecords } from '../../images/records.ts'
import { tagCopy } from './builds.ts'
import { findImage, listImages, type PresentImage } from './calls.ts'
import { type CopyOptions, createCopies } from './copies.ts'
import { isDiskFull, isRefusal, missing } from './failures.ts'
import { type PullOptions, pullImage, SILENCE_MS_MAX } from './pull.ts'

/** For a registry's first answer when the node may do without: pods that move must not wait long for it. */
const REFRESH_ANSWER_MS_MAX = 10_000

export type WantedImage = Pick<ContainerSpec, 'pullPolicy' | 'imageDigest'> & {
  readonly image: string
  /** Absent: the credentials of this machine only. */
  readonly registryConfigs?: readonly RegistryConfig[]
}

export type ImageOptions = {
  readonly signal: AbortSignal
  progress(text: string): void
  /** Names what begins here now; null: only a missing image is pulled. */
  readonly revision: string | null
}

export type ImageMemory = { readonly records: ImageRecords; wallMs(): number }

/** `getNeighbours` returns null until the store is connected to the cluster. */
export const createImageFetcher = (
  engine: Engine,
  { records, wallMs }: ImageMemory,
  getNeighbours: () => ImageNeighbours | null,
) => {
  const copy = createCopies(engine)

  const isBuilt = ({ image, imageDigest }: Pick<WantedImage, 'image' | 'imageDigest'>): boolean =>
    isClusterName(image) || getNeighbours()?.isBuilt(image, imageDigest) === true

  const pull = async (name: string, options: PullOptions): Promise<void> => {
    const before = new Set((await listImages(engine)).map(({ Id }) => Id))
    try {
      await pullImage(engine, name, options)
    } catch (thrown) {
      const hasRoom = isDiskFull(thrown) && (await getNeighbours()?.makeRoom({ isFull: true }))
      if (hasRoom !== true) throw thrown
      await pullImage(engine, name, options)
    }
    // A stream that ends early looks like success; only the image itself proves it.
    const id = (await findImage(engine, name))?.Id
    if (id === undefined) throw new EngineRefusal(500, 'the pull ended without the image')
    // One that was here already is somebody else's.
    if (!before.has(id)) await records.add({ name, id, usedAtMs: wallMs() })
  }

  const takeCopy = async (
    wanted: WantedImage,
    options: Omit<ImageOptions, 'revision'> & Pick<CopyOptions, 'isForOthers'>,
    waits: boolean,
  ) => {
    const neighbours = getNeighbours()
    if (neighbours === null) return 'none'
    const { image, imageDigest } = wanted
    const digest = imageDigest ?? digestIn(image)
    if (waits) options.progress(`waiting for a copy of ${image} from another node`)
    const copied = await copy(neighbours, { image, digest }, { ...options, waits })
    if (copied.type !== 'taken') return copied.type
    const isTagged = isBuilt(wanted) || (options.isForOthers && copied.id !== digest)
    if (isTagged && digest !== null) await tagCopy(engine, copied.id, digest)
    else await records.add({ name: exactName(image, imageDigest), id: copied.id, usedAtMs: wallMs() })
    return copied.type
  }

  const fetch = async (
    wanted: WantedImage,
    options: ImageOptions,
    present: PresentImage | null,
  ): Promise<void> => {
    const { image, imageDigest, pullPolicy, registryConfigs } = wanted
    const name = exactName(image, imageDigest)
    await getNeighbours()?.makeRoom({ isFull: false })
    const isCopied = present === null && pullPolicy !== 'always'
    // A registry sends only the layers that differ, another node all.
    const isUpdate = isCopied && imageDigest !== undefined && (await hasOtherVersion(engine, image))
    const copied = isCopied && !isUpdate ? await takeCopy(wanted, options, false) : 'none'
    if (copied === 'taken') return
    options.progress(`pulling ${image}`)
    const found = await findAuth(name, process.env, registryConfigs)
    try {
      const pullWith = (auth: PullOptions['auth']): Promise<void> =>
        pull(name, {
          signal: options.signal,
          progress: text => options.progress(`pulling ${image}: ${text}`),
          auth,
          answerMsMax: present === null && !isUpdate ? SILENCE_MS_MAX : REFRESH_ANSWER_MS_MAX,
        })
      await withEachAuth(found, pullWith, isRefusal)
    } catch (thrown) {
      options.signal.throwIfAborted()
      const mayBeCopied = isUpdate || copied === 'busy'
      if (mayBeCopied && (await takeCopy(wanted, options, true)) === 'taken') return
      if (thrown instanceof Failure) throw thrown
      throw missing(image, present, thrown, found)
    }
  }

  return { isBuilt, takeCopy, fetch }
}

const hasOtherVersion = async (engine: Engine, image: string): Promise<boolean> =>
  (await listImages(engine)).some(({ RepoDigests }) => digestFor(image, RepoDigests ?? []) !== null)
