/** Answers of an engine that has made or fetched images: their names hold for the whole cluster before the client sees the end. */
import { hashText, type Node, type NodeId } from '../../../../scheduler/index.ts'
import { type ImageDocument, withClusterId } from '../../../api/operations/images/documents.ts'
import { engineNodes, localEngine } from '../../../api/operations/images/engines.ts'
import type { Reply } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { messageOf } from '../../../diagnostics/errors.ts'
import { familiarName, type NamedImage } from '../../../images/names.ts'
import type { EngineResponse } from '../../../runtime/engine-proxy.ts'
import { digestFor } from '../../../runtime/images/name.ts'
import type { Act, DockerDeps } from '../deps.ts'
import { replyOf } from '../engine.ts'
import { askNode, thisNode } from './engines.ts'
import { errorLine, type ProgressLine, seeLines } from './json-stream.ts'

/** Calls `finish` with all that the engine has said, unless that was an error. What `finish` throws becomes the last line. */
export const withFinish = (
  answer: EngineResponse,
  see: (line: ProgressLine) => void,
  finish: () => Promise<unknown>,
): Reply => {
  if (answer.status !== 200) return replyOf(answer)
  let hasFailed = false
  const lines = seeLines(answer.body, line => {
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
  return { ...replyOf(answer), body: body() }
}

/** `isInRegistry`: the image has just been pulled or pushed under these names. */
type Origin = Pick<NamedImage, 'variants'> & { readonly isInRegistry?: boolean }

/** What this node's engine has under the names is what they mean from now on, on all nodes. */
export const giveNames: Act<[readonly string[], Origin?], readonly NamedImage[]> = async (
  deps,
  request,
  names,
  { isInRegistry = false, ...variants } = {},
) => {
  localEngine(deps, 'naming an image')
  const self = thisNode(deps)
  const images: NamedImage[] = []
  for (const name of new Set(names.map(familiarName))) {
    const { status, document } = await askNode(deps, request, self, {
      method: 'GET',
      path: `/images/${name}/json`,
    })
    if (status !== 200) continue
    const { Id: id, RepoDigests } = withClusterId(document as ImageDocument)
    const shown = digestFor(name, RepoDigests ?? [])
    // containerd's image store shows the ID of each named image as a digest, whether or not a registry has it.
    const digest = isInRegistry || shown !== (document as ImageDocument).Id ? shown : null
    images.push({ name, id, digest, keepers: digest === null ? keepersOf(deps, name) : [], ...variants })
  }
  await deps.operations.images.name.run(request, images)
  return images
}

/** This node and another one, in another zone if there is one. Names choose different ones. */
const keepersOf = (deps: DockerDeps, name: string): readonly NodeId[] => {
  const self = thisNode(deps)
  const rank = ({ id, labels }: Node): number =>
    (labels.zone === self.labels.zone ? 1 : 0) + hashText(`${name} ${id}`, 0) / 2 ** 32
  const others = engineNodes(deps).filter(({ id }) => id !== self.id)
  const [second] = others.sort((a, b) => rank(a) - rank(b))
  return [self.id, ...(second === undefined ? [] : [second.id])]
}

type ImageAction = 'create' | 'delete' | 'import' | 'load' | 'pull' | 'push' | 'save' | 'tag' | 'untag'

/** `id`: empty where only the name is known. */
export const recordImage = async (
  { operations }: DockerDeps,
  request: ApiRequest,
  action: ImageAction,
  { name = '', id = '' }: { readonly name?: string; readonly id?: string },
): Promise<void> => operations.images.record.run(request, { action, name: name || id, id })
