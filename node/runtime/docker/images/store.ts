/**
 * Makes an image be there: from another node that has it, else from its registry. With a digest it is that very image. Without one, a tag may
 * be given to another image in the registry, so it is asked for again when a new revision of a workload begins here.
 */
import { Failure } from '../../../diagnostics/errors.ts'
import type { Engine } from '../../engine/client.ts'
import type { ImageNeighbours, ImageStore } from '../../image-store.ts'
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
import { shareQueries } from '../../single-flight.ts'
import { saveImage } from './archive.ts'
import { listBuilds, pruneBuildCache, removeBuild, tagCopy } from './builds.ts'
import {
  askRegistry,
  enginePlatform,
  findImage,
  type PresentImage,
  platformOf,
  removeImage,
} from './calls.ts'
import { causeOf, isRefusal, notCopied, notPulled } from './failures.ts'
import { createImageFetcher, type ImageMemory, type ImageOptions, type WantedImage } from './fetch.ts'
import type { PullOptions } from './pull.ts'

/** Oldest first, they are forgotten: then the registry is asked once more than needed. */
const ASKED_MAX = 1_000

export type Images = ImageStore & {
  /** Returns a few words when the registry may have a newer image. Throws E_IMAGE_MISSING with the engine's reason, E_RUNTIME_UNAVAILABLE, or the signal's own reason. */
  ensure(wanted: WantedImage, options: ImageOptions): Promise<string | undefined>
  /** What the engine is told to run. */
  referenceOf(wanted: Pick<WantedImage, 'image' | 'imageDigest'>): Promise<string>
}

/** `kept`: what the node remembers of its images. */
export const createImages = (
  engine: Engine,
  { records, wallMs }: ImageMemory = { records: openImageRecords(null), wallMs: Date.now },
): Images => {
  const asked = new Set<string>()
  let neighbours: ImageNeighbours | null = null
  const { isBuilt, takeCopy, fetch } = createImageFetcher(engine, { records, wallMs }, () => neighbours)

  const note = (question: string): void => {
    asked.add(question)
    for (const oldest of asked) if (asked.size > ASKED_MAX) asked.delete(oldest)
  }

  /**
   * A copy from another node has its digest only in the records or in its tag, and an image of no registry goes by its id. Pods that start
   * together ask for the same image.
   */
  const locate = shareQueries(async (name): Promise<{ reference: string; present: PresentImage } | null> => {
    const present = await findImage(engine, name)
    if (present !== null) return { reference: name, present }
    const digest = digestIn(name)
    for (const other of new Set([records.get(name)?.id, digest, digest && copyNameOf(digest)])) {
      const copied = other ? await findImage(engine, other) : null
      if (other && copied !== null) return { reference: copied.Id ?? other, present: copied }
    }
    return null
  })

  /** `docker image prune` removes what has no tag: the copies of earlier versions, and images whose name has moved on. */
  const protect = async ({ Id, RepoTags }: PresentImage, id: string | undefined): Promise<void> => {
    if (Id !== undefined && id !== undefined && (RepoTags ?? []).length === 0) await tagCopy(engine, Id, id)
  }

  /** Of an image that was built for several kinds of processors, the one for this engine. Throws E_IMAGE_MISSING without one. */
  const forThisEngine = async <Wanted extends Pick<WantedImage, 'image' | 'imageDigest'>>(
    wanted: Wanted,
  ): Promise<Wanted> => {
    const { image, imageDigest } = wanted
    const variants = imageDigest === undefined ? null : neighbours?.variantsOf(image, imageDigest)
    if (!variants) return wanted
    const platform = await enginePlatform(engine)
    const own = variants[platform]
    if (own !== undefined) return { ...wanted, imageDigest: own }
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
      const place = digestIn(name) === null ? null : await locate(name)
      return place?.reference ?? name
    },
    async ensure(given, options) {
      const wanted = await forThisEngine(given)
      const { image, imageDigest, pullPolicy } = wanted
      const name = exactName(image, imageDigest)
      const present = (await locate(name))?.present ?? null
      const { revision } = options
      const question = `${revision} ${name}`
      const isAskedNow = pullPolicy === 'always' || (revision !== null && !asked.has(question))
      if (pullPolicy === 'never' && present === null) throw notPulled(name)
      if (isBuilt(given)) {
        // A registry must neither learn a private name nor answer for it.
        if (present !== null) await protect(present, imageDigest)
        else if ((await takeCopy(wanted, options, true)) !== 'taken') throw notCopied(image)
        return undefined
      }
      if (present !== null && (pullPolicy === 'never' || !isAskedNow || !mayMove(name, present))) {
        await records.used(name, wallMs())
        return undefined
      }
      try {
        await fetch(wanted, options, present)
      } catch (thrown) {
        const isOptional = present !== null && pullPolicy !== 'always'
        if (!isOptional || !(thrown instanceof Failure) || thrown.code !== 'E_IMAGE_MISSING') throw thrown
        note(question)
        return `may run an older image: ${thrown.facts.cause}`
      }
      note(question)
      return undefined
    },
    async digestOf(image, { registryConfigs, signal }) {
      if (isClusterName(image)) return null
      const present = await findImage(engine, image)
      if (present !== null && !mayMove(image, present)) return null
      const found = await findAuth(image, process.env, registryConfigs)
      try {
        const ask = (auth: PullOptions['auth']) => askRegistry(engine, image, auth, signal)
        return await withEachAuth(found, ask, thrown => !signal.aborted && isRefusal(thrown))
      } catch (thrown) {
        const latest = records.all().findLast(({ name }) => name.startsWith(`${image}@`))
        const here = digestFor(image, present?.RepoDigests ?? []) ?? digestIn(latest?.name ?? '')
        if (here !== null) return here
        throw new Failure('E_IMAGE_MISSING', causeOf(thrown, found), { facts: { image }, cause: thrown })
      }
    },
    async find(image, digest) {
      const present = (await locate(exactName(image, digest ?? undefined)))?.present ?? {}
      const { Id, Size = 0 } = present
      return Id === undefined ? null : { id: Id, bytes: Size, platform: platformOf(present) }
    },
    async *save(image, digest, signal) {
      const place = await locate(exactName(image, digest ?? undefined))
      if (place === null) throw new Failure('E_NOT_FOUND', `there is no image ${image} on this node`)
      // The engine writes the archive to its disk first.
      await neighbours?.makeRoom({ isFull: false, imageBytes: place.present.Size ?? 0 })
      // With its name, if that is all that it has.
      yield* saveImage(engine, digest === null ? image : (place.present.Id ?? place.reference), signal)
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
        // Somebody has given it another name since.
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
    makeRoom: async need => (await neighbours?.makeRoom(need)) ?? false,
    measureDisk: async () => (await neighbours?.measureDisk()) ?? null,
    connect(given) {
      neighbours = given
    },
  }
}

/** Throws E_IMAGE_MISSING for a container without an image. */
export const wantedImage = ({ spec, key, registryConfigs }: ContainerRun): WantedImage => {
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
    why: 'this node runs containers of images (docker runtime), not commands of the host',
    try: 'name an image: tutti run --name NAME IMAGE',
  })
}

/** One that was built or loaded here is of no registry, and a digest names the same image for ever. */
const mayMove = (image: string, { RepoDigests }: PresentImage): boolean =>
  !image.includes('@') && isFromRegistry(image, RepoDigests ?? [])
