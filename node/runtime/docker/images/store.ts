/**
 * The docker runtime's image store. It fetches a missing image from another node, or else from the registry. A digest
 * pins the exact image. A tag can move in the registry, so it is pulled again when a new workload revision first starts
 * on this node.
 */
import { Failure } from '../../../diagnostics/errors.ts'
import type { Engine } from '../../engine/client.ts'
import type { ImagePeers, ImageStore } from '../../image-store.ts'
import { findAuth, withEachAuth } from '../../images/credentials.ts'
import {
  copyNameOf,
  digestFor,
  digestIn,
  exactName,
  isClusterName,
  isFromRegistry,
} from '../../images/name.ts'
import { openImageRecords } from '../../images/records.ts'
import type { ContainerRun } from '../../runtime.ts'
import { singleFlight } from '../../single-flight.ts'
import { saveImage } from './archive.ts'
import { listBuilds, pruneBuildCache, removeBuild, tagCopy } from './builds.ts'
import { enginePlatform, fetchDigest, findImage, type LocalImage, platformOf, removeImage } from './calls.ts'
import { causeOf, isRefusal, notCopied, notPulled } from './failures.ts'
import { createImageFetcher, type ImageMemory, type ImageOptions, type ImageSpec } from './fetch.ts'
import type { PullOptions } from './pull.ts'

/** The number of remembered (revision, image) checks. Evicting the oldest costs at most one extra registry request. */
const CHECKED_MAX = 1_000

export type Images = ImageStore & {
  /**
   * Makes the image available. Returns a warning if the registry may have a newer image. Throws E_IMAGE_MISSING with
   * the engine's reason, E_RUNTIME_UNAVAILABLE, or the signal's reason.
   */
  ensure(request: ImageSpec, options: ImageOptions): Promise<string | undefined>
  /** The image reference to create the container with. */
  referenceOf(request: Pick<ImageSpec, 'image' | 'imageDigest'>): Promise<string>
}

/** `records` tracks the images that this node has fetched. */
export const createImages = (
  engine: Engine,
  { records, wallMs }: ImageMemory = { records: openImageRecords(null), wallMs: Date.now },
): Images => {
  const checked = new Set<string>()
  let peers: ImagePeers | null = null
  const { isBuilt, takeCopy, fetch } = createImageFetcher(engine, { records, wallMs }, () => peers)

  const markChecked = (checkKey: string): void => {
    checked.add(checkKey)
    for (const oldest of checked) if (checked.size > CHECKED_MAX) checked.delete(oldest)
  }

  /**
   * Finds a local image by name, then by ID. A copy from another node has its digest only in the records or in its copy
   * tag, and an image without a registry is known by its ID. Single-flight, because pods that start together look up
   * the same image.
   */
  const locate = singleFlight(async (name): Promise<{ reference: string; present: LocalImage } | null> => {
    const present = await findImage(engine, name)
    if (present !== null) return { reference: name, present }
    const digest = digestIn(name)
    for (const other of new Set([records.get(name)?.id, digest, digest && copyNameOf(digest)])) {
      const copied = other ? await findImage(engine, other) : null
      if (other && copied !== null) return { reference: copied.Id ?? other, present: copied }
    }
    return null
  })

  /**
   * Tags an untagged image, so that `docker image prune` keeps it. Copies made by earlier versions have no tag, nor do
   * images whose tag has moved.
   */
  const protect = async ({ Id, RepoTags }: LocalImage, id: string | undefined): Promise<void> => {
    if (Id !== undefined && id !== undefined && (RepoTags ?? []).length === 0) await tagCopy(engine, Id, id)
  }

  /** Selects this engine's variant of a multi-platform image. Throws E_IMAGE_MISSING if there is none. */
  const forThisEngine = async <Request extends Pick<ImageSpec, 'image' | 'imageDigest'>>(
    request: Request,
  ): Promise<Request> => {
    const { image, imageDigest } = request
    const variants = imageDigest === undefined ? null : peers?.variantsOf(image, imageDigest)
    if (!variants) return request
    const platform = await enginePlatform(engine)
    const own = variants[platform]
    if (own !== undefined) return { ...request, imageDigest: own }
    throw new Failure(
      'E_IMAGE_MISSING',
      {
        message: `The image ${image} was not built for ${platform}.`,
        why: `it was built for ${Object.keys(variants).join(' and ')}`,
        try: `build it for ${platform} too, or choose nodes: --constraint node.arch==amd64`,
      },
      { facts: { image, cause: `not built for ${platform}` } },
    )
  }

  return {
    referenceOf: async given => {
      const { image, imageDigest } = await forThisEngine(given)
      const name = exactName(image, imageDigest)
      const found = digestIn(name) === null ? null : await locate(name)
      return found?.reference ?? name
    },
    async ensure(given, options) {
      const request = await forThisEngine(given)
      const { image, imageDigest, pullPolicy } = request
      const name = exactName(image, imageDigest)
      const present = (await locate(name))?.present ?? null
      const { revision } = options
      const checkKey = `${revision} ${name}`
      const needsCheck = pullPolicy === 'always' || (revision !== null && !checked.has(checkKey))
      if (pullPolicy === 'never' && present === null) throw notPulled(name)
      if (isBuilt(given)) {
        // An image that was built in the cluster is never pulled: its private name must not leak to a registry, or be
        // resolved by one.
        if (present !== null) await protect(present, imageDigest)
        else if ((await takeCopy(request, options, true)) !== 'taken') throw notCopied(image)
        return undefined
      }
      if (present !== null && (pullPolicy === 'never' || !needsCheck || !mayMove(name, present))) {
        await records.used(name, wallMs())
        return undefined
      }
      try {
        await fetch(request, options, present)
      } catch (thrown) {
        const isOptional = present !== null && pullPolicy !== 'always'
        if (!isOptional || !(thrown instanceof Failure) || thrown.code !== 'E_IMAGE_MISSING') throw thrown
        markChecked(checkKey)
        return `may run an older image: ${thrown.facts.cause}`
      }
      markChecked(checkKey)
      return undefined
    },
    async digestOf(image, { registryConfigs, signal }) {
      if (isClusterName(image)) return null
      const present = await findImage(engine, image)
      if (present !== null && !mayMove(image, present)) return null
      const found = await findAuth(image, process.env, registryConfigs)
      try {
        const query = (auth: PullOptions['auth']) => fetchDigest(engine, image, auth, signal)
        return await withEachAuth(found, query, thrown => !signal.aborted && isRefusal(thrown))
      } catch (thrown) {
        const latest = records.all().findLast(({ name }) => name.startsWith(`${image}@`))
        const local = digestFor(image, present?.RepoDigests ?? []) ?? digestIn(latest?.name ?? '')
        if (local !== null) return local
        throw new Failure('E_IMAGE_MISSING', causeOf(thrown, found), { facts: { image }, cause: thrown })
      }
    },
    async find(image, digest) {
      const present = (await locate(exactName(image, digest ?? undefined)))?.present ?? {}
      const { Id, Size = 0 } = present
      return Id === undefined ? null : { id: Id, bytes: Size, platform: platformOf(present) }
    },
    async *save(image, digest, signal) {
      const found = await locate(exactName(image, digest ?? undefined))
      if (found === null) throw new Failure('E_NOT_FOUND', `there is no image ${image} on this node`)
      // The engine writes the archive to its disk first.
      await peers?.freeSpace({ isFull: false, imageBytes: found.present.Size ?? 0 })
      // Saves by name if there is no digest, so that the archive contains the name.
      yield* saveImage(engine, digest === null ? image : (found.present.Id ?? found.reference), signal)
    },
    async copyHere(image, id, signal) {
      const present = (await findImage(engine, id)) ?? (await findImage(engine, copyNameOf(id)))
      if (present !== null && isBuilt({ image, imageDigest: id })) await protect(present, id)
      if (present !== null) return true
      const options = { signal, progress: () => undefined, isForOthers: true } as const
      return (await takeCopy({ image, imageDigest: id }, options, true)) === 'taken'
    },
    async removeUnused({ isWanted, isEnough }) {
      const removed: string[] = []
      for (const { name, id } of records.all()) {
        if (isWanted(name)) continue
        if (await isEnough()) break
        const present = await findImage(engine, id)
        const ownTags = digestIn(name) === null ? 1 : 0
        // A user has added another tag since the pull.
        if (present !== null && (present.RepoTags ?? []).length > ownTags) continue
        if (present !== null && !(await removeImage(engine, id))) continue
        await records.remove(name)
        if (present !== null) removed.push(name)
      }
      return removed
    },
    builds: {
      list: () => listBuilds(engine),
      remove: build => removeBuild(engine, build),
      pruneCache: unusedForMs => pruneBuildCache(engine, unusedForMs),
    },
    freeSpace: async need => (await peers?.freeSpace(need)) ?? false,
    measureDisk: async () => (await peers?.measureDisk()) ?? null,
    connect(given) {
      peers = given
    },
  }
}

/** Throws E_IMAGE_MISSING for a container without an image. */
export const imageSpecOf = ({ spec, key, registryConfigs }: ContainerRun): ImageSpec => {
  const { image, imageDigest, pullPolicy } = spec
  if (image !== null && image !== '')
    return {
      image,
      ...(imageDigest === undefined ? {} : { imageDigest }),
      ...(pullPolicy === undefined ? {} : { pullPolicy }),
      ...(registryConfigs === undefined ? {} : { registryConfigs }),
    }
  throw new Failure('E_IMAGE_MISSING', {
    message: `The container ${key.container} of ${key.podName} names no image.`,
    why: 'this node runs images (docker runtime), not host commands',
    try: 'specify an image: tutti run --name NAME IMAGE',
  })
}

/**
 * Whether the name can resolve to a different image later. A locally built or loaded image has no registry, and a
 * digest is immutable.
 */
const mayMove = (image: string, { RepoDigests }: LocalImage): boolean =>
  !image.includes('@') && isFromRegistry(image, RepoDigests ?? [])
