/**
 * Makes an image be there: from another node that has it, else from its registry. With a digest it is that very image. Without one, a tag may
 * be given to another image in the registry, so it is asked for again when a new revision of a workload begins here.
 */
import type { ContainerSpec } from '../../../../scheduler/index.ts'
import { Failure, messageOf } from '../../../diagnostics/errors.ts'
import { type Engine, EngineRefusal } from '../../engine/client.ts'
import type { ImageNeighbours, ImageStore, RegistryConfig } from '../../image-store.ts'
import { type FoundAuth, findAuth, withEachAuth } from '../../images/credentials.ts'
import {
  copyNameOf,
  digestFor,
  digestIn,
  exactName,
  isClusterName,
  isFromRegistry,
} from '../../images/name.ts'
import { type ImageRecords, openImageRecords } from '../../images/records.ts'
import type { ContainerRun } from '../../runtime.ts'
import { shareQueries } from '../../single-flight.ts'
import { saveImage } from './archive.ts'
import { listBuilds, pruneBuildCache, removeBuild, tagCopy } from './builds.ts'
import {
  askRegistry,
  enginePlatform,
  findImage,
  listImages,
  type PresentImage,
  platformOf,
  removeImage,
} from './calls.ts'
import { type CopyOptions, createCopies } from './copies.ts'
import { type PullOptions, pullImage, SILENCE_MS_MAX } from './pull.ts'

/** For a registry's first answer when the node may do without: pods that move must not wait long for it. */
const REFRESH_ANSWER_MS_MAX = 10_000
/** Oldest first, they are forgotten: then the registry is asked once more than needed. */
const ASKED_MAX = 1_000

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

export type Images = ImageStore & {
  /** Returns a few words when the registry may have a newer image. Throws E_IMAGE_MISSING with the engine's reason, E_RUNTIME_UNAVAILABLE, or the signal's own reason. */
  ensure(wanted: WantedImage, options: ImageOptions): Promise<string | undefined>
  /** What the engine is told to run. */
  referenceOf(wanted: Pick<WantedImage, 'image' | 'imageDigest'>): Promise<string>
}

type ImageMemory = { readonly records: ImageRecords; wallMs(): number }

/** `kept`: what the node remembers of its images. */
export const createImages = (
  engine: Engine,
  { records, wallMs }: ImageMemory = { records: openImageRecords(null), wallMs: Date.now },
): Images => {
  const asked = new Set<string>()
  const copy = createCopies(engine)
  let neighbours: ImageNeighbours | null = null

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

  const isBuilt = ({ image, imageDigest }: Pick<WantedImage, 'image' | 'imageDigest'>): boolean =>
    isClusterName(image) || neighbours?.isBuilt(image, imageDigest) === true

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

  const pull = async (name: string, options: PullOptions): Promise<void> => {
    const before = new Set((await listImages(engine)).map(({ Id }) => Id))
    try {
      await pullImage(engine, name, options)
    } catch (thrown) {
      const hasRoom = isDiskFull(thrown) && (await neighbours?.makeRoom({ isFull: true }))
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
    await neighbours?.makeRoom({ isFull: false })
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

const hasOtherVersion = async (engine: Engine, image: string): Promise<boolean> =>
  (await listImages(engine)).some(({ RepoDigests }) => digestFor(image, RepoDigests ?? []) !== null)

/** One that was built or loaded here is of no registry, and a digest names the same image for ever. */
const mayMove = (image: string, { RepoDigests }: PresentImage): boolean =>
  !image.includes('@') && isFromRegistry(image, RepoDigests ?? [])

/** Of a registry that does not answer. */
const NO_ANSWER = 504

/** Other credentials may help. */
const isRefusal = (thrown: unknown): boolean =>
  !(thrown instanceof Failure) &&
  !isDiskFull(thrown) &&
  !(thrown instanceof EngineRefusal && thrown.status === NO_ANSWER)

const isDiskFull = (thrown: unknown): boolean => /no space left on device/i.test(messageOf(thrown))

const reasonOf = (thrown: unknown, { trouble }: FoundAuth): string =>
  trouble === null ? messageOf(thrown) : `${messageOf(thrown)} (asked without credentials: ${trouble})`

const CAUSE_CHARACTERS_MAX = 60

/** For the list of pods, where it stays for a while. Engines name the address and each layer first, and the cause last. */
const causeOf = (thrown: unknown, { trouble }: FoundAuth): string => {
  const cause = messageOf(thrown).trim().split(/:\s+/).at(-1) ?? ''
  const short = cause.length <= CAUSE_CHARACTERS_MAX ? cause : `${cause.slice(0, CAUSE_CHARACTERS_MAX - 1)}…`
  return trouble === null ? short : `${short} (no credentials)`
}

const missing = (image: string, present: PresentImage | null, thrown: unknown, found: FoundAuth): Failure => {
  const isNameInvalid = /invalid reference format|repository name must be/i.test(messageOf(thrown))
  const facts = { image, cause: causeOf(thrown, found), ...(isNameInvalid ? { isNameInvalid } : {}) }
  if (isDiskFull(thrown))
    return new Failure(
      'E_IMAGE_MISSING',
      {
        message: `The disk for images is full, so ${image} cannot be pulled.`,
        why: reasonOf(thrown, found),
        try: 'free some space on this node: docker system df, docker image prune',
      },
      { facts, cause: thrown },
    )
  return new Failure(
    'E_IMAGE_MISSING',
    {
      message:
        present === null
          ? `The image ${image} is not on this node and cannot be pulled.`
          : `The image ${image} cannot be pulled.`,
      why: reasonOf(thrown, found),
      try: 'check the name, log in as the user of the node: docker login, or load it there: docker load < image.tar',
    },
    { facts, cause: thrown },
  )
}

const notCopied = (image: string): Failure =>
  new Failure(
    'E_IMAGE_MISSING',
    {
      message: `The image ${image} was built in the cluster, and no node could send a copy.`,
      why: 'it has been removed, the nodes that have it do not answer, or the disk of this node is full',
      try: 'tutti images; build it again with tutti apply',
    },
    { facts: { image, cause: 'no node could send it' } },
  )

const notPulled = (image: string): Failure =>
  new Failure(
    'E_IMAGE_MISSING',
    {
      message: `The image ${image} is not on this node.`,
      why: 'its pull policy is "never"',
      try: 'load it there: docker load < image.tar, or leave the pull policy out',
    },
    { facts: { image, isNeverPulled: true } },
  )
