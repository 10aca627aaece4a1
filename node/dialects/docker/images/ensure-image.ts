/** Ensures that this node's engine has the image that a name resolves to in the cluster. */

import type { ImageDocument } from '../../../api/operations/images/documents.ts'
import { engineError } from '../../../api/operations/images/engines.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import { familiarName } from '../../../images/names.ts'
import { queryNode, thisNode } from '../engine/query.ts'
import type { Act, DockerDeps } from '../protocol/deps.ts'
import { getImage } from './find.ts'

/** Whether `name` is a prefix of the image's ID and not a tag. Clients shorten IDs to any length. */
const isIdOf = ({ Id, RepoTags }: ImageDocument, name: string): boolean =>
  Id.replace('sha256:', '').startsWith(name.replace('sha256:', '')) &&
  !(RepoTags ?? []).includes(familiarName(name))

/** Copies the image from another node if necessary. Returns its ID in this node's engine. Throws E_NOT_FOUND. */
export const ensureImage = async (deps: DockerDeps, request: ApiRequest, name: string): Promise<string> => {
  const { node, image, localId } = await getImage(deps, request, name, { isAnywhere: true })
  const isHere = node.id === deps.node.id
  if (!isHere && (await deps.images?.copyHere(name, image.Id, request.signal)) !== true)
    throw new Failure('E_UNREACHABLE', {
      message: `image ${name} could not be copied to node ${deps.node.name}`,
      why: `node ${node.name}, which has it, stopped sending`,
      try: 'again',
    })
  const id = isHere ? localId : (await getImage(deps, request, image.Id, { isAnywhere: false })).localId
  if (!name.includes('@') && !isIdOf(image, name)) await tagHere(deps, request, id, name)
  return id
}

/** Tags the image in this node's engine, where the name may be missing or point to an older image. */
export const tagHere: Act<[localId: string, name: string], void> = async (deps, request, localId, name) => {
  const [, repo = '', tag = ''] = /^(.*):([^:/]*)$/.exec(familiarName(name)) ?? []
  const reply = await queryNode(deps, request, thisNode(deps), {
    method: 'POST',
    path: `/images/${localId}/tag`,
    parameters: { repo: [repo], tag: [tag] },
  })
  if (reply.status === 201) return
  throw new Failure(reply.status === 400 ? 'E_INVALID' : 'E_RUNTIME_UNAVAILABLE', engineError(reply))
}
