/** Writes into a spec which image each name means, so that all nodes run the same one for as long as the name stays. */
import type { ContainerSpec, State, WorkloadSpec } from '../../../../scheduler/index.ts'
import { imageNamed, isBuilt } from '../../../images/names.ts'
import type { ApiDeps } from '../../deps.ts'
import { type AvailabilityDeps, checkImagesExist, isAvailable } from './availability.ts'

type Digests = Awaited<ReturnType<NonNullable<ApiDeps['findDigests']>>> & {
  /** By image: what replaces the digest of the present spec. */
  readonly rebuilt?: ReadonlyMap<string, string>
}

type DigestDeps = AvailabilityDeps & Pick<ApiDeps, 'findDigests'>

/** Nothing was asked, or nobody can be. */
export const NO_DIGESTS: Digests = { found: new Map(), unknown: new Map() }

/** Not with a pull policy: it asks its registry at each start, or takes what each node has. A name may hold a digest itself. */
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

/** The digest that the client asks for. Who edits what it has read leaves the digest of the former image behind. */
const askedDigest = (asked: ContainerSpec, present: WorkloadSpec | null): string | undefined => {
  const isLeftOver = present?.pod.containers.some(
    ({ image, pullPolicy, imageDigest }) =>
      imageDigest === asked.imageDigest && (image !== asked.image || pullPolicy !== asked.pullPolicy),
  )
  return isLeftOver === true ? undefined : asked.imageDigest
}

export const withoutDigests = (spec: WorkloadSpec): WorkloadSpec => withDigestsBy(spec, () => null)

/** An image that the present spec names keeps its digest, or goes on without: only a new name, or a restart, asks for one. */
export const withDigests = (
  asked: WorkloadSpec,
  present: WorkloadSpec | null,
  { found, rebuilt }: Digests,
): WorkloadSpec => {
  const known = new Map(
    present?.pod.containers.filter(isPinned).map(({ image, imageDigest }) => [image, imageDigest]),
  )
  return withDigestsBy(asked, container => {
    const { image } = container
    const digest = askedDigest(container, present)
    if (digest !== undefined || image === null || !isPinned(container)) return digest
    return rebuilt?.get(image) ?? (known.has(image) ? known.get(image) : found.get(image))
  })
}

/** For a restart: what was found out replaces what the spec had. */
export const withNewDigests = (spec: WorkloadSpec, { found }: Digests): WorkloadSpec =>
  withDigestsBy(spec, ({ image, imageDigest }) =>
    image !== null && found.has(image) ? found.get(image) : imageDigest,
  )

/** Asks for the images that the present spec does not name. Throws E_CONFLICT for a built one that no node has. */
export const resolveDigests = async (
  deps: DigestDeps,
  asked: WorkloadSpec,
  present: WorkloadSpec | null,
  state: State,
): Promise<Digests> => {
  const found = await findNewDigests(deps, asked, present, state)
  const digests = { ...found, rebuilt: await findRebuilt(deps, present, state) }
  await checkImagesExist(deps, present, withDigests(asked, present, digests))
  return digests
}

/** A pinned image that has been lost and built again has another ID. */
const findRebuilt = async (
  deps: DigestDeps,
  present: WorkloadSpec | null,
  state: State,
): Promise<ReadonlyMap<string, string>> => {
  const rebuilt = new Map<string, string>()
  for (const { image, imageDigest } of present?.pod.containers ?? []) {
    const named = image === null ? null : imageNamed(state, image)
    if (image === null || named === null || imageDigest === undefined || named.id === imageDigest) continue
    if (!isBuilt(state, image, imageDigest) || (await isAvailable(deps, image, imageDigest))) continue
    rebuilt.set(image, named.digest ?? named.id)
  }
  return rebuilt
}

const findNewDigests = async (
  { findDigests }: Pick<ApiDeps, 'findDigests'>,
  asked: WorkloadSpec,
  present: WorkloadSpec | null,
  state: State,
): Promise<Digests> => {
  const known = new Set(present?.pod.containers.filter(isPinned).map(({ image }) => image))
  const unknown = asked.pod.containers.filter(
    each => isPinned(each) && !known.has(each.image) && askedDigest(each, present) === undefined,
  )
  if (unknown.length === 0) return NO_DIGESTS
  const built = builtAmong(unknown, state)
  const others = unknown.filter(({ image }) => !built.has(image ?? ''))
  if (others.length === 0 || findDigests === undefined) return { ...NO_DIGESTS, found: built }
  const digests = await findDigests(asked.name, others)
  return { ...digests, found: new Map([...digests.found, ...built]) }
}

/** What no registry has goes by its id. */
const builtAmong = (containers: readonly ContainerSpec[], state: State): ReadonlyMap<string, string> =>
  new Map(
    containers.flatMap(({ image }) => {
      const named = image === null ? null : imageNamed(state, image)
      return image === null || named === null || named.digest !== null ? [] : [[image, named.id]]
    }),
  )

/** For the client: images of which nodes may run different versions. A single node can't. */
export const unpinnedNotes = ({ unknown }: Digests, { nodes }: State): readonly string[] => {
  const isAlone = [...nodes.values()].filter(({ state }) => state !== 'left').length < 2
  return isAlone
    ? []
    : [...unknown].map(
        ([image, why]) => `the digest of ${image} is unknown, so nodes may run different versions: ${why}`,
      )
}
