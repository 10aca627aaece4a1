/** Images as all nodes see them: the names that engines show, corrected by those that the cluster knows. Pure. */
import type { State } from '../../../../scheduler/index.ts'
import { familiarName, imageNamed, type NamedImage, namedImages } from '../../../images/names.ts'
import { clusterIdOf, digestFor, isCopyName } from '../../../runtime/images/name.ts'
import { visibleLabels } from './own-labels.ts'

type Labels = Readonly<Record<string, string>>

/** The fields of an engine's documents that are read here. It has more, which stay as they are. */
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
  /** What its containers begin with. Only `docker image inspect` shows it. */
  readonly Config?: { readonly Labels?: Labels | null } | null
}

type Objects = Pick<State, 'objects'>

/** Engines write it for images without a name. */
export const NO_TAG = '<none>:<none>'
export const NO_DIGEST = '<none>@<none>'
/** What Tutti itself keeps in engines. */
const OWN_REPOSITORY = /^tutti\/pod:/

const isOf = ({ Id, RepoDigests }: ImageDocument, { id, digest }: NamedImage): boolean =>
  Id === id || (digest !== null && (RepoDigests ?? []).some(each => each.endsWith(`@${digest}`)))

/** An engine's image as the cluster knows it: a copy has the ID of its original, and its tag is not shown. */
export const withClusterId = <Document extends ImageDocument>(image: Document): Document => {
  const { Id, RepoTags, RepoDigests } = image
  if (!RepoTags?.some(isCopyName)) return image
  const shown = (names: ImageDocument['RepoTags']): readonly string[] =>
    (names ?? []).filter(name => !isCopyName(name))
  return {
    ...image,
    Id: clusterIdOf(Id, RepoTags),
    RepoTags: shown(RepoTags),
    RepoDigests: shown(RepoDigests),
  }
}

const withoutNone = (names: ImageDocument['RepoTags']): readonly string[] =>
  (names ?? []).filter(name => name !== NO_TAG && name !== NO_DIGEST)

/** Those that its engine shows, right or not. */
export const namesIn = ({ RepoTags }: ImageDocument): readonly string[] => withoutNone(RepoTags)

/** Without names that mean another image by now, and with those that its engine doesn't know. */
const tagsOf = (state: Objects, image: ImageDocument, named: readonly NamedImage[]): readonly string[] => {
  const shown = namesIn(image).filter(tag => {
    const meant = imageNamed(state, tag)
    return meant === null || isOf(image, meant)
  })
  const given = named.filter(each => isOf(image, each)).map(({ name }) => name)
  return [...new Set([...shown, ...given])].sort()
}

export const isOwnImage = ({ RepoTags }: ImageDocument): boolean =>
  (RepoTags ?? []).some(tag => OWN_REPOSITORY.test(tag))

/** One image as `inspect` shows it. */
export const inspectedImage = <Document extends ImageDocument>(
  state: Objects,
  image: Document,
): Document => ({
  ...image,
  RepoTags: tagsOf(state, image, namedImages(state)),
  ...(image.Config ? { Config: { ...image.Config, Labels: visibleLabels(image.Config.Labels) } } : {}),
})

/**
 * Each image once, however many nodes have it. The newest comes first. Of a name that nobody has given through the cluster, engines may have
 * several images. It means that of the first list.
 */
export const mergedImages = (
  state: Objects,
  lists: readonly (readonly ImageDocument[])[],
): readonly ImageDocument[] => {
  const merged = new Map<string, ImageDocument>()
  const named = namedImages(state)
  const meant = new Map<string, string>()
  for (const image of lists.flat().map(withClusterId)) {
    if (isOwnImage(image)) continue
    const known = merged.get(image.Id)
    const digests = [...withoutNone(known?.RepoDigests), ...withoutNone(image.RepoDigests)]
    const own = tagsOf(state, image, named).filter(tag => (meant.get(tag) ?? image.Id) === image.Id)
    for (const tag of own) meant.set(tag, image.Id)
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

/** What makes all nodes run this very image: its digest in the registry of the name, or else its id. */
export const pinOf = (state: Objects, name: string, image: ImageDocument): string => {
  const named = imageNamed(state, name)
  // containerd's image store shows a digest for a built image, too.
  const digest = named !== null && isOf(image, named) ? (named.digest ?? named.id) : null
  return digest ?? digestFor(familiarName(name), image.RepoDigests ?? []) ?? image.Id
}

/** No name leads to it. Another image that has the same name on another node is no reason to lose it. */
export const isDangling = (state: Objects, image: ImageDocument): boolean =>
  tagsOf(state, image, namedImages(state)).length === 0
