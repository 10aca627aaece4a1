/** Pins image names to digests in a spec, so that all nodes run the same image for as long as the name is unchanged. */
import type { ContainerSpec, State, WorkloadSpec } from '../../../../scheduler/index.ts'
import { imageNamed, isBuilt } from '../../../images/names.ts'
import type { ApiDeps } from '../../deps.ts'
import { type AvailabilityDeps, checkImagesExist, isAvailable } from './availability.ts'

type Digests = Awaited<ReturnType<NonNullable<ApiDeps['findDigests']>>> & {
  /** New digests for rebuilt images, by image name. They replace the digests in the current spec. */
  readonly rebuilt?: ReadonlyMap<string, string>
}

type DigestDeps = AvailabilityDeps & Pick<ApiDeps, 'findDigests'>

/** The result when no lookup was needed or possible. */
export const NO_DIGESTS: Digests = { found: new Map(), unknown: new Map() }

/**
 * Whether Tutti pins the container's image. It does not if the name contains a digest, or if there is a pull policy,
 * which pulls at each start or uses each node's local image.
 */
const isPinned = ({ image, pullPolicy }: ContainerSpec): boolean =>
  image !== null && pullPolicy === undefined && !image.includes('@')

const withDigestsBy = (
  spec: WorkloadSpec,
  digestOf: (container: ContainerSpec) => string | null | undefined,
): WorkloadSpec => {
  let isChanged = false
  const containers = spec.pod.containers.map(container => {
    const digest = digestOf(container) ?? undefined
    if (digest === container.imageDigest) return container
    isChanged = true
    const { imageDigest: _, ...rest } = container
    return digest === undefined ? rest : { ...rest, imageDigest: digest }
  })
  return isChanged ? { ...spec, pod: { ...spec.pod, containers } } : spec
}

/**
 * Returns the digest that the client requests. Ignores a leftover digest from a client that read the spec and changed
 * only the image or pull policy.
 */
const clientDigest = (desired: ContainerSpec, current: WorkloadSpec | null): string | undefined => {
  const isLeftOver = current?.pod.containers.some(
    ({ image, pullPolicy, imageDigest }) =>
      imageDigest === desired.imageDigest && (image !== desired.image || pullPolicy !== desired.pullPolicy),
  )
  return isLeftOver === true ? undefined : desired.imageDigest
}

export const withoutDigests = (spec: WorkloadSpec): WorkloadSpec => withDigestsBy(spec, () => null)

/**
 * Pins the images of a spec. An image in the current spec keeps its digest, or stays unpinned: only a new name or a
 * restart resolves one.
 */
export const withDigests = (
  desired: WorkloadSpec,
  current: WorkloadSpec | null,
  { found, rebuilt }: Digests,
): WorkloadSpec => {
  const known = new Map(
    current?.pod.containers.filter(isPinned).map(({ image, imageDigest }) => [image, imageDigest]),
  )
  return withDigestsBy(desired, container => {
    const { image } = container
    const digest = clientDigest(container, current)
    if (digest !== undefined || image === null || !isPinned(container)) return digest
    return rebuilt?.get(image) ?? (known.has(image) ? known.get(image) : found.get(image))
  })
}

/** Replaces the spec's digests with newly resolved ones, for a restart. */
export const withNewDigests = (spec: WorkloadSpec, { found }: Digests): WorkloadSpec =>
  withDigestsBy(spec, ({ image, imageDigest }) =>
    image !== null && found.has(image) ? found.get(image) : imageDigest,
  )

/**
 * Resolves the images that the current spec does not have. Throws E_CONFLICT for a cluster-built image that no node
 * has.
 */
export const resolveDigests = async (
  deps: DigestDeps,
  desired: WorkloadSpec,
  current: WorkloadSpec | null,
  state: State,
): Promise<Digests> => {
  const found = await findNewDigests(deps, desired, current, state)
  const digests = { ...found, rebuilt: await findRebuilt(deps, current, state) }
  await checkImagesExist(deps, current, withDigests(desired, current, digests))
  return digests
}

/** Finds pinned images that were lost and then rebuilt, and so have a new ID. */
const findRebuilt = async (
  deps: DigestDeps,
  current: WorkloadSpec | null,
  state: State,
): Promise<ReadonlyMap<string, string>> => {
  const rebuilt = new Map<string, string>()
  for (const { image, imageDigest } of current?.pod.containers ?? []) {
    const named = image === null ? null : imageNamed(state, image)
    if (image === null || named === null || imageDigest === undefined || named.id === imageDigest) continue
    if (!isBuilt(state, image, imageDigest) || (await isAvailable(deps, image, imageDigest))) continue
    rebuilt.set(image, named.digest ?? named.id)
  }
  return rebuilt
}

const findNewDigests = async (
  { findDigests }: Pick<ApiDeps, 'findDigests'>,
  desired: WorkloadSpec,
  current: WorkloadSpec | null,
  state: State,
): Promise<Digests> => {
  const known = new Set(current?.pod.containers.filter(isPinned).map(({ image }) => image))
  const unknown = desired.pod.containers.filter(
    each => isPinned(each) && !known.has(each.image) && clientDigest(each, current) === undefined,
  )
  if (unknown.length === 0) return NO_DIGESTS
  const built = builtAmong(unknown, state)
  const others = unknown.filter(({ image }) => !built.has(image ?? ''))
  if (others.length === 0 || findDigests === undefined) return { ...NO_DIGESTS, found: built }
  const digests = await findDigests(desired.name, others)
  return { ...digests, found: new Map([...digests.found, ...built]) }
}

/** Returns the IDs of images that were built in the cluster. They have no registry digest, so they are pinned by ID. */
const builtAmong = (containers: readonly ContainerSpec[], state: State): ReadonlyMap<string, string> =>
  new Map(
    containers.flatMap(({ image }) => {
      const named = image === null ? null : imageNamed(state, image)
      return image === null || named === null || named.digest !== null ? [] : [[image, named.id]]
    }),
  )

/**
 * Returns a warning for each unpinned image, whose version may differ between nodes. A single-node cluster gets none.
 */
export const unpinnedNotes = ({ unknown }: Digests, { nodes }: State): readonly string[] => {
  const isAlone = [...nodes.values()].filter(({ state }) => state !== 'left').length < 2
  return isAlone
    ? []
    : [...unknown].map(
        ([image, why]) => `the digest of ${image} is unknown, so nodes may run different versions: ${why}`,
      )
}
