/** `docker push`: from a node that has the image, with the client's credentials. */

import { localEngine, queryOf } from '../../../api/operations/images/engines.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import type { RouteResult } from '../../../api/requests/route.ts'
import { familiarName } from '../../../images/names.ts'
import { repositoryOf } from '../../../runtime/images/name.ts'
import { callEngine } from '../engine/proxy.ts'
import { anyEngineNode } from '../engine/query.ts'
import type { Act, DockerDeps } from '../protocol/deps.ts'
import { serveOn } from '../protocol/forward.ts'
import { ensureImage } from './ensure-image.ts'
import { checkReference, findImage } from './find.ts'
import { recordImage, saveNames, withFinish } from './finish.ts'
import { errorLine, lineOf } from './json-stream.ts'
import { allImages } from './list.ts'

/** A colon before the last slash belongs to the port of a registry. */
const TAG = /:[^:/]+$/

/** The `tag` parameter overrides the tag in the name. */
export const pushImage = async (
  deps: DockerDeps,
  request: ApiRequest,
  name: string,
): Promise<RouteResult> => {
  checkReference(name)
  const { tag = '' } = request.query
  const own = TAG.exec(name)?.[0]
  const names =
    tag !== '' ? [`${name.replace(TAG, '')}:${tag}`] : own ? [name] : await listTags(deps, request, name)
  const [first = name] = names
  const found = await findImage(deps, request, first, { isAnywhere: true })
  if (names.length === 0 || found === null) return missing(name)
  // Several images may be on different nodes, so they are first copied to one node.
  const node = request.isForwarded || names.length > 1 ? anyEngineNode(deps, 'docker push') : found.node.id
  return serveOn(deps, request, node, async () => {
    for (const each of names) await ensureImage(deps, request, each)
    const path = `/images/${name}/push${queryOf(request.parameters)}`
    const reply = await callEngine(localEngine(deps, 'docker push'), request, { path })
    // After the push, the names are recorded as available in the registry.
    return withFinish(
      reply,
      () => undefined,
      async () => {
        for (const name of names) await recordImage(deps, request, 'push', { name: familiarName(name) })
        await saveNames(deps, request, names, { isInRegistry: true })
      },
    )
  })
}

/**
 * Reports a missing image inside a 200 response, as Docker does. The body is chunked, because docker-py streams lines
 * only from responses without a length.
 */
const missing = (name: string): RouteResult => ({
  status: 200,
  headers: { 'content-type': 'application/json' },
  body: linesOfMissing(name),
})

async function* linesOfMissing(name: string): AsyncGenerator<Uint8Array> {
  yield lineOf({ status: `The push refers to repository [${repositoryOf(name)}]` })
  yield errorLine(`An image does not exist locally with the tag: ${familiarName(name).replace(TAG, '')}`)
}

/** Lists the repository's tags, for `docker push --all-tags`. */
const listTags: Act<[repository: string], readonly string[]> = async (deps, request, repository) => {
  const images = await allImages(deps, { ...request, isForwarded: false, query: {} })
  const isIn = (name: string): boolean => repositoryOf(name) === repositoryOf(familiarName(repository))
  return images.flatMap(({ RepoTags }) => RepoTags ?? []).filter(isIn)
}
