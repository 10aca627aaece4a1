/**
 * Completes a build, pull, push or load: registers the image names in the cluster before the client sees the end of the
 * engine's response.
 */

import { hashText, type Node, type NodeId } from '../../../../scheduler/index.ts'
import { type ImageDocument, withClusterId } from '../../../api/operations/images/documents.ts'
import { engineNodes, localEngine } from '../../../api/operations/images/engines.ts'
import type { Reply } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { messageOf } from '../../../diagnostics/errors.ts'
import { familiarName, type NamedImage } from '../../../images/names.ts'
import type { EngineResponse } from '../../../runtime/engine-proxy.ts'
import { digestFor } from '../../../runtime/images/name.ts'
import { replyOf } from '../engine/proxy.ts'
import { queryNode, thisNode } from '../engine/query.ts'
import type { Act, DockerDeps } from '../protocol/deps.ts'
import { errorLine, type ProgressLine, seeLines } from './json-stream.ts'

/**
 * Streams the response and calls `see` for each line. Then calls `finish`, unless the engine reported an error. An
 * error from `finish` becomes the last line.
 */
export const withFinish = (
  reply: EngineResponse,
  see: (line: ProgressLine) => void,
  finish: () => Promise<unknown>,
): Reply => {
  if (reply.status !== 200) return replyOf(reply)
  let hasFailed = false
  const lines = seeLines(reply.body, line => {
    if (line.error !== undefined || line.errorDetail !== undefined) hasFailed = true
    see(line)
  })
  const body = async function* (): AsyncGenerator<Uint8Array> {
    yield* lines
    if (hasFailed) return
    try {
      await finish()
    } catch (thrown) {
      yield errorLine(messageOf(thrown))
    }
  }
  return { ...replyOf(reply), body: body() }
}

/** `isInRegistry` is set if the image was just pulled or pushed under these names. */
type Origin = Pick<NamedImage, 'variants'> & { readonly isInRegistry?: boolean }

/**
 * Registers the names cluster-wide: on all nodes, each name now resolves to the image that it has in this node's
 * engine.
 */
export const saveNames: Act<[readonly string[], Origin?], readonly NamedImage[]> = async (
  deps,
  request,
  names,
  { isInRegistry = false, ...variants } = {},
) => {
  localEngine(deps, 'naming an image')
  const self = thisNode(deps)
  const images: NamedImage[] = []
  for (const name of new Set(names.map(familiarName))) {
    const { status, document } = await queryNode(deps, request, self, {
      method: 'GET',
      path: `/images/${name}/json`,
    })
    if (status !== 200) continue
    const { Id: id, RepoDigests } = withClusterId(document as ImageDocument)
    const shown = digestFor(name, RepoDigests ?? [])
    // containerd's image store reports every named image's ID as a digest, even if no registry has the image.
    const digest = isInRegistry || shown !== (document as ImageDocument).Id ? shown : null
    images.push({ name, id, digest, keepers: digest === null ? chooseHolders(deps, name) : [], ...variants })
  }
  await deps.operations.images.name.run(request, images)
  return images
}

/**
 * Chooses the nodes that store the image: this node and one other, preferably in another zone. Rendezvous hashing by
 * name spreads the copies.
 */
const chooseHolders = (deps: DockerDeps, name: string): readonly NodeId[] => {
  const self = thisNode(deps)
  const rank = ({ id, labels }: Node): number =>
    (labels.zone === self.labels.zone ? 1 : 0) + hashText(`${name} ${id}`, 0) / 2 ** 32
  const others = engineNodes(deps).filter(({ id }) => id !== self.id)
  const [second] = others.sort((a, b) => rank(a) - rank(b))
  return [self.id, ...(second === undefined ? [] : [second.id])]
}

type ImageAction = 'create' | 'delete' | 'import' | 'load' | 'pull' | 'push' | 'save' | 'tag' | 'untag'

/** Records an image event in the audit trail. `id` is empty if only the name is known. */
export const recordImage = async (
  { operations }: DockerDeps,
  request: ApiRequest,
  action: ImageAction,
  { name = '', id = '' }: { readonly name?: string; readonly id?: string },
): Promise<void> => operations.images.record.run(request, { action, name: name || id, id })
