/** Which containers and workloads need an image. Pure. */
import type { ContainerSpec, State } from '../../../../scheduler/index.ts'
import type { ImageDocument } from '../../../api/operations/images/documents.ts'
import { familiarName, isBuilt, listImageUses } from '../../../images/names.ts'
import { allContainers, type Container } from '../model/containers.ts'

const usesImage =
  ({ Id, RepoTags, RepoDigests }: ImageDocument) =>
  ({ image, imageDigest }: Pick<ContainerSpec, 'image' | 'imageDigest'>): boolean => {
    if (image === null) return false
    const digest = imageDigest ?? /@(.*)$/.exec(image)?.[1]
    if (digest === undefined) return (RepoTags ?? []).includes(familiarName(image))
    return digest === Id || (RepoDigests ?? []).some(each => each.endsWith(`@${digest}`))
  }

/**
 * `image` must have the tags and digests from all nodes. Pass `containers` to avoid recomputing them for each image of
 * a list.
 */
export const containersWith = (
  state: State,
  image: ImageDocument,
  containers: readonly Container[] = allContainers(state),
): readonly Container[] => {
  const isUser = usesImage(image)
  return containers.filter(({ spec }) => spec !== null && isUser(spec))
}

/**
 * Whether a container or workload needs the image. Includes workloads without pods, and their earlier versions if no
 * registry has the image.
 */
export const isNeeded = (state: State, image: ImageDocument): boolean => {
  const isUser = usesImage(image)
  const templates = [...state.workloads.values()].flatMap(({ spec, past }) => [spec, ...past])
  const isEarlier = listImageUses(state).some(
    use => use.ids.includes(image.Id) && isBuilt(state, use.image, use.imageDigest),
  )
  return (
    isEarlier ||
    templates.some(({ pod }) => pod.containers.some(isUser)) ||
    containersWith(state, image).length > 0
  )
}
