/** `docker images`: the images of all nodes as one filtered list. */
import type { ImageDocument } from '../../../api/operations/images/documents.ts'
import { json, type Reply } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { clientFields } from '../engine/query.ts'
import { allContainers } from '../model/containers.ts'
import type { DockerDeps } from '../protocol/deps.ts'
import { flagIn, readFilters } from '../protocol/filters.ts'
import { boolOf } from '../protocol/parameters.ts'
import { clientApiOf } from '../protocol/versions.ts'
import { listedImage } from './by-version.ts'
import { imageFilter, isDangling, LIST_FILTERS } from './filters.ts'
import { containersWith } from './users.ts'

export const listImages = async (deps: DockerDeps, request: ApiRequest): Promise<Reply> => {
  const filters = readFilters(request, LIST_FILTERS)
  const dangling = flagIn(filters, 'dangling')
  const matches = await imageFilter(deps, request, filters)
  const images = await allImages(deps, request, filters.get('reference'))
  const parents = new Set(images.map(({ ParentId }) => ParentId))
  const isListed = (image: ImageDocument): boolean =>
    matches(image) &&
    (dangling === null || dangling === isDangling(image)) &&
    !(dangling === true && parents.has(image.Id))
  const client = clientApiOf(request)
  const state = deps.gateway.state()
  const containers = client.isBelow('1.51') ? null : allContainers(state)
  const countOf = (image: ImageDocument): number =>
    containers === null ? -1 : containersWith(state, image, containers).length
  return json(
    images.filter(isListed).map(image => listedImage({ ...image, Containers: countOf(image) }, client)),
  )
}

/** Lists each image once. A forwarded request lists only this node's images. */
export const allImages = async (
  deps: DockerDeps,
  request: ApiRequest,
  references: readonly string[] = [],
): Promise<readonly ImageDocument[]> => {
  // docker-compose passes the repository in the legacy `filter` parameter.
  const { filter = '' } = request.query
  const reference = [...references, ...(filter === '' ? [] : [filter])]
  const parameters = {
    all: [boolOf(request, 'all') ? '1' : '0'],
    digests: ['1'],
    ...(boolOf(request, 'shared-size') ? { 'shared-size': ['1'] } : {}),
    ...(boolOf(request, 'manifests') ? { manifests: ['1'] } : {}),
    ...(reference.length === 0 ? {} : { filters: [JSON.stringify({ reference })] }),
  }
  return deps.operations.images.list.run(request, {
    parameters,
    isOfThisNode: request.isForwarded,
    ...clientFields(request),
  })
}
