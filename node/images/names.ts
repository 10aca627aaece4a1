/**
 * Which image a name means in the whole cluster. Each name that a client has given to an image is an object of the state, so that all nodes
 * agree, whatever their engines have under it. Pure.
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
  /** As engines show it: `app:1`, `ghcr.io/team/app:1`. */
  readonly name: string
  /** `sha256:…` of its content: how engines call it. */
  readonly id: string
  /** `sha256:…`: how its registry calls it. Null: no registry is known to have it. */
  readonly digest: string | null
  /** The nodes that keep it, for as long as it has the name. Empty: its registry does. */
  readonly keepers: readonly NodeId[]
  /** The same program for each kind of processor: ids by `linux/arm64`. Absent: there is only this one. */
  readonly variants?: Readonly<Record<string, string>>
}

/** Which images names mean now, within a short time. By image: its digest, null for one of no registry, or why it is unknown. */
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

/** As engines show it: `app:latest` for `docker.io/library/app`. */
export const shownName = (image: string): string =>
  `${repositoryOf(image).replace(/^docker\.io\/(library\/)?/, '')}:${tagOf(image)}`

/** A slash would make a namespace of what is before it. */
const objectName = (image: string): string => shownName(image).replaceAll('/', '@')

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

const namedOf = ({ spec }: ClusterObject): NamedImage | null => {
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

/** Null: no client has given the name, or it holds a digest itself. */
export const imageNamed = ({ objects }: Objects, image: string): NamedImage | null => {
  const row = image.includes('@') ? undefined : objects.get(keyOfName(image))
  return row === undefined ? null : namedOf(row)
}

export const namedImages = (state: Objects): readonly NamedImage[] =>
  IMAGE_KIND.list(state).flatMap(row => namedOf(row) ?? [])

/** With those for other platforms. */
export const idsOfName = ({ id, variants = {} }: NamedImage): readonly string[] => [
  id,
  ...Object.values(variants),
]

const FORMER = 'former@'

/**
 * A tombstone: the name once meant this built image, and a version of a workload still pins it. It has no label `id`, so it is no name, also
 * for earlier versions.
 */
export const specOfFormer = (image: string, id: string): ObjectSpec => ({
  type: 'stored',
  kind: IMAGE_KIND.name,
  name: `${FORMER}${hash('sha256', `${shownName(image)} ${id}`)}`,
})

export const keyOfFormer = (image: string, id: string): string => objectKey(specOfFormer(image, id))

export const listFormerKeys = (state: Objects): readonly string[] =>
  IMAGE_KIND.list(state).flatMap(({ spec }) =>
    spec.name.startsWith(FORMER) && !spec.name.includes(':') ? objectKey(spec) : [],
  )

/** Whether the image was built or loaded in the cluster, so that no registry has it. `id`: what a container pins. */
export const isBuilt = (state: Objects, image: string, id: string | undefined): boolean => {
  if (isClusterName(image)) return true
  if (id === undefined) return false
  const named = imageNamed(state, image)
  if (named?.digest === id) return false
  return (named !== null && idsOfName(named).includes(id)) || state.objects.has(keyOfFormer(image, id))
}

export type ImageUse = {
  readonly workload: string
  readonly image: string
  readonly imageDigest: string | undefined
  /** The IDs and digests that engines may have for it. */
  readonly ids: readonly string[]
  /** `current`: also a version that is being replaced. `rollback`: where a rollback without a version leads. */
  readonly role: 'current' | 'rollback' | 'older'
}

/** One for each container of each version of each workload. */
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

/** `names`: the tags of an image, and its names with a digest. */
export const isMeantBy = (
  { image, ids }: ImageUse,
  { id, names }: { readonly id: string; readonly names: readonly string[] },
): boolean =>
  ids.length === 0
    ? names.includes(shownName(image))
    : ids.includes(id) || names.some(name => ids.includes(digestIn(name) ?? ''))
