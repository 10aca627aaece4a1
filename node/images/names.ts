/**
 * Cluster-wide image tags. Each tag that a client has given to an image is an object in the replicated state, so that
 * all nodes resolve it to the same image, whatever their engines have under that tag. This file is pure.
 */
import { hash } from 'node:crypto'
import {
  type ClusterObject,
  type ContainerSpec,
  defineKind,
  type NodeId,
  type ObjectSpec,
  objectKey,
  type State,
  versionBefore,
} from '../../scheduler/index.ts'
import { digestIn, isClusterName, repositoryOf, tagOf } from '../runtime/images/name.ts'

export type NamedImage = {
  /** The tag in Docker's familiar form: `app:1`, `ghcr.io/team/app:1`. */
  readonly name: string
  /** The image ID (`sha256:…`) that engines use. */
  readonly id: string
  /** The registry digest (`sha256:…`). Null if no registry is known to have the image. */
  readonly digest: string | null
  /** The nodes that hold a replica of the image for as long as it has this tag. Empty if a registry has it. */
  readonly keepers: readonly NodeId[]
  /** The image IDs of a multi-platform image, by platform such as `linux/arm64`. Absent for a single-platform image. */
  readonly variants?: Readonly<Record<string, string>>
}

/**
 * Resolves the containers' image tags within a short deadline. `found` maps a tag to its digest, or to null if the
 * image is from no registry. `unknown` maps the other tags to the reason why they could not be resolved.
 */
export type FindDigests = (
  workload: string,
  containers: readonly ContainerSpec[],
) => Promise<{
  readonly found: ReadonlyMap<string, string | null>
  readonly unknown: ReadonlyMap<string, string>
}>

type Objects = Pick<State, 'objects'>

const IMAGE_KIND = defineKind('image')
const LABELS = { id: 'id', digest: 'digest', keepers: 'keepers', variants: 'variants' } as const

/** Returns Docker's familiar form: `app:latest` for `docker.io/library/app`. */
export const familiarName = (image: string): string =>
  `${repositoryOf(image).replace(/^docker\.io\/(library\/)?/, '')}:${tagOf(image)}`

/** Escapes slashes, because the part of an object name before a slash is its namespace. */
const objectName = (image: string): string => familiarName(image).replaceAll('/', '@')

export const specOfName = ({ name, id, digest, keepers, variants }: NamedImage): ObjectSpec => ({
  type: 'stored',
  kind: IMAGE_KIND.name,
  name: objectName(name),
  labels: {
    [LABELS.id]: id,
    ...(digest === null ? {} : { [LABELS.digest]: digest }),
    ...(keepers.length === 0 ? {} : { [LABELS.keepers]: keepers.join(' ') }),
    ...(variants === undefined ? {} : { [LABELS.variants]: new URLSearchParams(variants).toString() }),
  },
})

export const keyOfName = (image: string): string => IMAGE_KIND.key(objectName(image))

const parseTagObject = ({ spec }: ClusterObject): NamedImage | null => {
  const {
    [LABELS.id]: id,
    [LABELS.digest]: digest = null,
    [LABELS.keepers]: keepers = '',
    [LABELS.variants]: variants,
  } = spec.labels ?? {}
  if (id === undefined) return null
  const nodes = keepers.split(' ').filter(node => node !== '')
  return {
    name: spec.name.replaceAll('@', '/'),
    id,
    digest,
    keepers: nodes as NodeId[],
    ...(variants === undefined ? {} : { variants: Object.fromEntries(new URLSearchParams(variants)) }),
  }
}

/** Looks up a tag. Null if no client has set it, or if the reference contains a digest. */
export const imageNamed = ({ objects }: Objects, image: string): NamedImage | null => {
  const row = image.includes('@') ? undefined : objects.get(keyOfName(image))
  return row === undefined ? null : parseTagObject(row)
}

export const namedImages = (state: Objects): readonly NamedImage[] =>
  IMAGE_KIND.list(state).flatMap(row => parseTagObject(row) ?? [])

/** Returns the image's ID and those of its platform variants. */
export const idsOfName = ({ id, variants = {} }: NamedImage): readonly string[] => [
  id,
  ...Object.values(variants),
]

const PREVIOUS_PREFIX = 'former@'

/**
 * Builds a tombstone, which records that the tag once referred to this built image while a workload version still pins
 * it. It has no `id` label, so no version of Tutti mistakes it for a tag.
 */
export const tombstoneSpec = (image: string, id: string): ObjectSpec => ({
  type: 'stored',
  kind: IMAGE_KIND.name,
  name: `${PREVIOUS_PREFIX}${hash('sha256', `${familiarName(image)} ${id}`)}`,
})

export const tombstoneKey = (image: string, id: string): string => objectKey(tombstoneSpec(image, id))

export const listTombstones = (state: Objects): readonly string[] =>
  IMAGE_KIND.list(state).flatMap(({ spec }) =>
    spec.name.startsWith(PREVIOUS_PREFIX) && !spec.name.includes(':') ? objectKey(spec) : [],
  )

/**
 * Whether the image was built or loaded in the cluster, so that no registry has it. `id` is the image ID or digest that
 * a container pins.
 */
export const isBuilt = (state: Objects, image: string, id: string | undefined): boolean => {
  if (isClusterName(image)) return true
  if (id === undefined) return false
  const named = imageNamed(state, image)
  if (named?.digest === id) return false
  return (named !== null && idsOfName(named).includes(id)) || state.objects.has(tombstoneKey(image, id))
}

export type ImageUse = {
  readonly workload: string
  readonly image: string
  readonly imageDigest: string | undefined
  /** The IDs and digests under which engines may have the image. */
  readonly ids: readonly string[]
  /** `current` includes a version that a rollout is still replacing. `rollback` is the default target of a rollback. */
  readonly role: 'current' | 'rollback' | 'older'
}

/** Lists one use for each container of each version of each workload. */
export const listImageUses = (state: Pick<State, 'objects' | 'workloads'>): readonly ImageUse[] => {
  const idsOf = (image: string, pinned: string | null): readonly string[] => {
    const named = imageNamed(state, image)
    const ids = named === null ? [] : [...idsOfName(named), ...(named.digest === null ? [] : [named.digest])]
    return pinned === null || ids.includes(pinned) ? ids : [pinned]
  }
  return [...state.workloads.values()].flatMap(row => {
    const target = versionBefore(row)
    const usesOf = (containers: readonly ContainerSpec[], role: ImageUse['role']): readonly ImageUse[] =>
      containers.flatMap(({ image, imageDigest }) =>
        image === null
          ? []
          : {
              workload: row.spec.name,
              image,
              imageDigest,
              ids: idsOf(image, imageDigest ?? digestIn(image)),
              role,
            },
      )
    return [
      ...[row.spec, ...row.past].flatMap(({ pod }) => usesOf(pod.containers, 'current')),
      ...(row.versions ?? []).flatMap(each =>
        usesOf(each.spec.pod.containers, each === target ? 'rollback' : 'older'),
      ),
    ]
  })
}

/** Whether a use refers to this local image. `names` are the image's tags and its `name@digest` references. */
export const isMeantBy = (
  { image, ids }: ImageUse,
  { id, names }: { readonly id: string; readonly names: readonly string[] },
): boolean =>
  ids.length === 0
    ? names.includes(familiarName(image))
    : ids.includes(id) || names.some(name => ids.includes(digestIn(name) ?? ''))
