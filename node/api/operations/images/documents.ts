/**
 * The cluster-wide view of images: merges what the engines list, and corrects their tags with the image names in the
 * cluster state. Pure.
 */

import type { State } from '../../../../scheduler/index.ts'
import { familiarName, imageNamed, type NamedImage, namedImages } from '../../../images/names.ts'
import { clusterIdOf, digestFor, isCopyName } from '../../../runtime/images/name.ts'
import { visibleLabels } from './own-labels.ts'

type Labels = Readonly<Record<string, string>>

/** The fields of an engine's image document that this file reads. Other fields are passed through. */
export type ImageDocument = {
  readonly Id: string
  readonly ParentId?: string
  readonly RepoTags?: readonly string[] | null
  readonly RepoDigests?: readonly string[] | null
  readonly Created?: number | string
  readonly Containers?: number
  readonly Size?: number
  readonly Os?: string
  readonly Architecture?: string
  readonly SharedSize?: number
  readonly Labels?: Labels | null
  /** The default configuration of the image's containers. Only `docker image inspect` shows it. */
  readonly Config?: { readonly Labels?: Labels | null } | null
}

type Objects = Pick<State, 'objects'>

/** The placeholders that engines list for an image without a name. */
export const NO_TAG = '<none>:<none>'
export const NO_DIGEST = '<none>@<none>'
/** Matches Tutti's internal images. */
const OWN_REPOSITORY = /^tutti\/pod:/

const matches = ({ Id, RepoDigests }: ImageDocument, { id, digest }: NamedImage): boolean =>
  Id === id || (digest !== null && (RepoDigests ?? []).some(each => each.endsWith(`@${digest}`)))

/** Maps an image that was copied from another node to the ID of its original, and hides the copy's internal tag. */
export const withClusterId = <Document extends ImageDocument>(image: Document): Document => {
  const { Id, RepoTags, RepoDigests } = image
  if (!RepoTags?.some(isCopyName)) return image
  const visible = (names: ImageDocument['RepoTags']): readonly string[] =>
    (names ?? []).filter(name => !isCopyName(name))
  return {
    ...image,
    Id: clusterIdOf(Id, RepoTags),
    RepoTags: visible(RepoTags),
    RepoDigests: visible(RepoDigests),
  }
}

const withoutNone = (names: ImageDocument['RepoTags']): readonly string[] =>
  (names ?? []).filter(name => name !== NO_TAG && name !== NO_DIGEST)

/** Returns the tags that the engine lists, which may be outdated. */
export const namesIn = ({ RepoTags }: ImageDocument): readonly string[] => withoutNone(RepoTags)

/**
 * Returns the image's tags: drops those that now refer to another image, and adds the cluster's names that the engine
 * lacks.
 */
const tagsOf = (state: Objects, image: ImageDocument, named: readonly NamedImage[]): readonly string[] => {
  const visible = namesIn(image).filter(tag => {
    const target = imageNamed(state, tag)
    return target === null || matches(image, target)
  })
  const given = named.filter(each => matches(image, each)).map(({ name }) => name)
  return [...new Set([...visible, ...given])].sort()
}

export const isOwnImage = ({ RepoTags }: ImageDocument): boolean =>
  (RepoTags ?? []).some(tag => OWN_REPOSITORY.test(tag))

/** Returns an image as `docker image inspect` shows it. */
export const inspectedImage = <Document extends ImageDocument>(
  state: Objects,
  image: Document,
): Document => ({
  ...image,
  RepoTags: tagsOf(state, image, namedImages(state)),
  ...(image.Config ? { Config: { ...image.Config, Labels: visibleLabels(image.Config.Labels) } } : {}),
})

/**
 * Merges the engines' lists into one without duplicates, newest first. A tag that was not set through the cluster may
 * refer to different images on different engines; the first list then wins.
 */
export const mergedImages = (
  state: Objects,
  lists: readonly (readonly ImageDocument[])[],
): readonly ImageDocument[] => {
  const merged = new Map<string, ImageDocument>()
  const named = namedImages(state)
  const target = new Map<string, string>()
  for (const image of lists.flat().map(withClusterId)) {
    if (isOwnImage(image)) continue
    const known = merged.get(image.Id)
    const digests = [...withoutNone(known?.RepoDigests), ...withoutNone(image.RepoDigests)]
    const own = tagsOf(state, image, named).filter(tag => (target.get(tag) ?? image.Id) === image.Id)
    for (const tag of own) target.set(tag, image.Id)
    const tags = [...(known?.RepoTags ?? []), ...own]
    const containers = [known?.Containers, image.Containers].filter(count => (count ?? -1) >= 0)
    merged.set(image.Id, {
      ...image,
      Labels: visibleLabels(image.Labels ?? null),
      RepoTags: [...new Set(tags)].sort(),
      RepoDigests: [...new Set(digests)].sort(),
      Containers:
        containers.length === 0 ? -1 : containers.reduce<number>((sum, count) => sum + (count ?? 0), 0),
    })
  }
  return [...merged.values()].sort((a, b) => Number(b.Created) - Number(a.Created))
}

/**
 * Returns the reference that makes all nodes run exactly this image: its digest in the name's registry, or else its ID.
 */
export const pinOf = (state: Objects, name: string, image: ImageDocument): string => {
  const named = imageNamed(state, name)
  // The cluster's record takes precedence, because containerd's image store also reports a digest for a locally built
  // image.
  const digest = named !== null && matches(image, named) ? (named.digest ?? named.id) : null
  return digest ?? digestFor(familiarName(name), image.RepoDigests ?? []) ?? image.Id
}

/**
 * Whether no tag refers to the image. An image does not become dangling because another node's engine uses its tag for
 * a different image.
 */
export const isDangling = (state: Objects, image: ImageDocument): boolean =>
  tagsOf(state, image, namedImages(state)).length === 0
