/** Makes the engine of this node have what names of images mean in the cluster. */

import type { ImageDocument } from '../../../api/operations/images/documents.ts'
import { engineError } from '../../../api/operations/images/engines.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import { familiarName } from '../../../images/names.ts'
import type { Act, DockerDeps } from '../deps.ts'
import { askNode, thisNode } from './engines.ts'
import { imageOf } from './find.ts'

/** Clients shorten ids to any length. */
const isIdOf = ({ Id, RepoTags }: ImageDocument, name: string): boolean =>
  Id.replace('sha256:', '').startsWith(name.replace('sha256:', '')) &&
  !(RepoTags ?? []).includes(familiarName(name))

/** Takes a copy from another node if need be. Returns the ID in this node's engine. Throws E_NOT_FOUND. */
export const bringHere = async (deps: DockerDeps, request: ApiRequest, name: string): Promise<string> => {
  const { node, image, localId } = await imageOf(deps, request, name, { isAnywhere: true })
  const isHere = node.id === deps.node.id
  if (!isHere && (await deps.images?.copyHere(name, image.Id, request.signal)) !== true)
    throw new Failure('E_UNREACHABLE', {
      message: `image ${name} could not be copied to node ${deps.node.name}`,
      why: `node ${node.name}, which has it, stopped sending`,
      try: 'the same again',
    })
  const id = isHere ? localId : (await imageOf(deps, request, image.Id, { isAnywhere: false })).localId
  if (!name.includes('@') && !isIdOf(image, name)) await tagHere(deps, request, id, name)
  return id
}

/** The engine may have an older image under the name, or none. */
export const tagHere: Act<[localId: string, name: string], void> = async (deps, request, localId, name) => {
  const [, repo = '', tag = ''] = /^(.*):([^:/]*)$/.exec(familiarName(name)) ?? []
  const answer = await askNode(deps, request, thisNode(deps), {
    method: 'POST',
    path: `/images/${localId}/tag`,
    parameters: { repo: [repo], tag: [tag] },
  })
  if (answer.status === 201) return
  throw new Failure(answer.status === 400 ? 'E_INVALID' : 'E_RUNTIME_UNAVAILABLE', engineError(answer))
}
