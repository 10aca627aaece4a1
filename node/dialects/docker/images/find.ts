/** Finds an image by name or ID on any node. */

import type { Node } from '../../../../scheduler/index.ts'
import {
  type ImageDocument,
  inspectedImage,
  isOwnImage,
  pinOf,
  withClusterId,
} from '../../../api/operations/images/documents.ts'
import { engineError, engineNodes, type NodeResponse } from '../../../api/operations/images/engines.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { Failure, invalid, notFound } from '../../../diagnostics/errors.ts'
import { imageNamed, type NamedImage } from '../../../images/names.ts'
import { copyNameOf, isOfOtherNamespace, tagOf } from '../../../runtime/images/name.ts'
import { queryNode } from '../engine/query.ts'
import type { DockerDeps } from '../protocol/deps.ts'
import { saveNames } from './finish.ts'

export type FoundImage = {
  /** A node that has the image. */
  readonly node: Node
  /** The result of `docker image inspect`. */
  readonly image: ImageDocument
  /** The image's ID in that node's engine. A copy may have a different ID than its original. */
  readonly localId: string
  /**
   * The value for a container's `imageDigest`. It makes every node run exactly this image, whatever the name means
   * locally.
   */
  readonly pin: string
}

/** Matches names, digests and IDs, but nothing that could traverse to another engine path. */
const REFERENCE = /^\w[\w.-]*(:\w[\w.-]*)?(\/\w[\w.-]*)*(:\w[\w.-]*)?(@\w+:[0-9a-f]+)?$/

/** Throws E_INVALID with Docker's wording. */
export const checkReference = (reference: string): string => {
  if (REFERENCE.test(reference)) return reference
  throw invalid('invalid reference format')
}

/**
 * Returns the references to try. Engines match the part after `@` only against registry digests, so it is also tried as
 * an image ID.
 */
const candidatesFor = (name: string, named: NamedImage | null): readonly string[] => {
  if (named !== null) return [named.id, ...(named.digest === null ? [] : [`${name}@${named.digest}`])]
  const [, id] = /@(sha256:[0-9a-f]{64})$/.exec(name) ?? []
  return id === undefined ? [name] : [name, id]
}

/**
 * Returns null if no node has the image. Queries this node first, and the others only on a miss. A forwarded request
 * searches only this node, unless `isAnywhere` is set.
 */
export const findImage = async (
  deps: DockerDeps,
  request: ApiRequest,
  given: string,
  { isAnywhere = !request.isForwarded }: { readonly isAnywhere?: boolean } = {},
): Promise<FoundImage | null> => {
  const name = checkReference(given)
  const { namespace } = request.caller
  if (namespace !== null && isOfOtherNamespace(name, namespace)) return null
  const state = deps.gateway.state()
  const nodes = engineNodes(deps)
  const isHere = ({ id }: Node): boolean => id === deps.node.id
  const others = isAnywhere ? nodes.filter(node => !isHere(node)) : []
  const here = nodes.find(isHere)
  const inspect = (reference: string, node: Node): Promise<NodeResponse> =>
    queryNode(deps, request, node, { method: 'GET', path: `/images/${reference}/json` })
  const named = imageNamed(state, name)
  if (here !== undefined && named?.keepers[0] === here.id) {
    // The image was built on this node, and may have been rebuilt directly on the engine since.
    const found = foundIn(await inspect(name, here))
    if (found !== null && found.image.Id !== named.id) {
      if (request.method !== 'GET') await saveNames(deps, request, [name])
      return { ...found, pin: pinOf(state, name, found.image) }
    }
  }
  for (const reference of candidatesFor(name, named)) {
    const query = (node: Node): Promise<NodeResponse> => inspect(reference, node)
    const isId = here !== undefined && reference.startsWith('sha256:')
    const found =
      (here === undefined ? null : foundIn(await query(here))) ??
      (isId ? foundIn(await inspect(copyNameOf(reference), here)) : null) ??
      (await firstOf(others.map(node => query(node).then(foundIn))))
    if (found === null) continue
    const image = inspectedImage(state, found.image)
    return { ...found, image, pin: pinOf(state, name, found.image) }
  }
  return null
}

const foundIn = (reply: NodeResponse): Omit<FoundImage, 'pin'> | null => {
  const { node, status, document } = reply
  if (status === 200) {
    const image = document as ImageDocument
    return isOwnImage(image) ? null : { node, image: withClusterId(image), localId: image.Id }
  }
  if (status === 404) return null
  throw new Failure(status === 400 ? 'E_INVALID' : 'E_RUNTIME_UNAVAILABLE', engineError(reply))
}

/** Resolves to the first non-null result. A failed query counts as a miss. */
const firstOf = async <Found>(queries: readonly Promise<Found | null>[]): Promise<Found | null> => {
  const { promise: first, resolve } = Promise.withResolvers<Found | null>()
  const all = queries.map(each =>
    each.then(
      found => void (found !== null && resolve(found)),
      () => undefined,
    ),
  )
  void Promise.all(all).then(() => resolve(null))
  return first
}

/** Throws E_NOT_FOUND, upon which clients pull the image or try another object type. */
export const getImage = async (
  deps: DockerDeps,
  request: ApiRequest,
  name: string,
  options?: Parameters<typeof findImage>[3],
): Promise<FoundImage> => {
  const found = await findImage(deps, request, name, options)
  if (found !== null) return found
  throw notFound(`No such image: ${isTagged(name) ? name : `${name}:${tagOf(name)}`}`)
}

const isTagged = (name: string): boolean => name.includes('@') || /:[^:/]*$/.test(name)
