/** `docker image prune` and `docker builder prune`, on all nodes. */

import { type ImageDocument, isDangling, mergedImages } from '../../../api/operations/images/documents.ts'
import { imagesIn, localEngine, queryOf } from '../../../api/operations/images/engines.ts'
import { json, type Reply } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { hasCode } from '../../../diagnostics/errors.ts'
import { callEngine, replyOf } from '../engine/proxy.ts'
import { queryAll } from '../engine/query.ts'
import type { DockerDeps } from '../protocol/deps.ts'
import { flagIn, readFilters } from '../protocol/filters.ts'
import { imageFilter, PRUNE_FILTERS } from './filters.ts'
import { type Removed, removeFrom } from './remove.ts'
import { isNeeded } from './users.ts'

/**
 * Removes dangling (untagged) images. With `dangling=false`, also removes tagged images that no container or workload
 * needs.
 */
export const pruneImages = async (deps: DockerDeps, request: ApiRequest): Promise<Reply> => {
  const filters = readFilters(request, PRUNE_FILTERS)
  const isOnlyDangling = flagIn(filters, 'dangling') ?? true
  const matches = await imageFilter(deps, request, filters)
  const parameters = { all: ['1'], digests: ['1'] }
  const replies = await queryAll(deps, request, { method: 'GET', path: '/images/json', parameters })
  const { gateway, operations } = deps
  const state = gateway.state()
  const lists = replies.map(imagesIn)
  const known = new Map(lists.flat().map(image => [image.Id, image]))
  // Copies have no `ParentId`, so prefer the original.
  for (const image of lists.flat()) if (image.ParentId) known.set(image.Id, image)
  const parents = new Set([...known.values()].map(({ ParentId }) => ParentId))
  const named = new Set([...known.values()].filter(image => !isDangling(state, image)).map(({ Id }) => Id))
  const isUnneeded = (image: ImageDocument): boolean =>
    matches(image) &&
    !parents.has(image.Id) &&
    !(isOnlyDangling && named.has(image.Id)) &&
    !isNeeded(state, image)
  const removed: Removed[] = []
  let SpaceReclaimed = 0
  for (const image of mergedImages(state, lists).filter(isUnneeded)) {
    try {
      const gone = await removeFrom(deps, request, replies, { image, name: null })
      await operations.images.forget.run(request, image.RepoTags ?? [])
      SpaceReclaimed += freedBytes(image, gone, known)
      removed.push(...gone)
    } catch (thrown) {
      // A conflict means that a container outside Tutti uses the image.
      if (!hasCode(thrown, 'E_CONFLICT')) throw thrown
    }
  }
  return json({ ImagesDeleted: removed.length === 0 ? null : removed, SpaceReclaimed })
}

/** Returns the bytes freed, excluding the layers of a parent image that remains. */
const freedBytes = (
  image: ImageDocument,
  gone: readonly Removed[],
  known: ReadonlyMap<string, ImageDocument>,
): number => {
  const deleted = new Set(gone.map(({ Deleted }) => Deleted))
  if (!deleted.has(image.Id)) return 0
  let base = known.get(image.Id)
  while (base !== undefined && deleted.has(base.Id)) base = known.get(base.ParentId ?? '')
  return (image.Size ?? 0) - (base?.Size ?? 0)
}

export const pruneBuilds = async (deps: DockerDeps, request: ApiRequest): Promise<Reply> => {
  const path = '/build/prune'
  if (request.isForwarded) {
    const whole = `${path}${queryOf(request.parameters)}`
    return replyOf(await callEngine(localEngine(deps, 'docker builder prune'), request, { path: whole }))
  }
  const replies = await queryAll(deps, request, { method: 'POST', path, parameters: request.parameters })
  const results = replies.flatMap(({ status, document }) =>
    status === 200
      ? [document as { readonly CachesDeleted?: readonly string[] | null; readonly SpaceReclaimed?: number }]
      : [],
  )
  return json({
    CachesDeleted: results.flatMap(({ CachesDeleted }) => CachesDeleted ?? []),
    SpaceReclaimed: results.reduce((sum, { SpaceReclaimed = 0 }) => sum + SpaceReclaimed, 0),
  })
}
