/** Finds the image that a client names, on whichever node has it. */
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
import type { DockerDeps } from '../deps.ts'
import { askNode } from './engines.ts'
import { giveNames } from './finish.ts'

export type FoundImage = {
  /** One that has it. */
  readonly node: Node
  /** As `docker image inspect` shows it. */
  readonly image: ImageDocument
  /** What that node takes for the image. In the engine of this node, a copy may have another ID than its original. */
  readonly localId: string
  /** For `imageDigest` of a container: so every node runs this very image, whatever it has under the name. */
  readonly pin: string
}

/** Names, digests and ids, and nothing that would lead to another path of the engine. */
const REFERENCE = /^\w[\w.-]*(:\w[\w.-]*)?(\/\w[\w.-]*)*(:\w[\w.-]*)?(@\w+:[0-9a-f]+)?$/

/** Throws E_INVALID, in Docker's words. */
export const checkReference = (reference: string): string => {
  if (REFERENCE.test(reference)) return reference
  throw invalid('invalid reference format')
}

/** Engines look for the part behind the `@` among digests of registries only, and by an id for it. */
const questionsFor = (name: string, named: NamedImage | null): readonly string[] => {
  if (named !== null) return [named.id, ...(named.digest === null ? [] : [`${name}@${named.digest}`])]
  const [, id] = /@(sha256:[0-9a-f]{64})$/.exec(name) ?? []
  return id === undefined ? [name] : [name, id]
}

/**
 * Null: no node has it. This node is asked first, and the others only if it lacks the image. A request that another node passes on is about
 * this node's images, unless `isAnywhere`.
 */
export const findImage = async (
  deps: DockerDeps,
  request: ApiRequest,
  asked: string,
  { isAnywhere = !request.isForwarded }: { readonly isAnywhere?: boolean } = {},
): Promise<FoundImage | null> => {
  const name = checkReference(asked)
  const { namespace } = request.caller
  if (namespace !== null && isOfOtherNamespace(name, namespace)) return null
  const state = deps.gateway.state()
  const nodes = engineNodes(deps)
  const isHere = ({ id }: Node): boolean => id === deps.node.id
  const others = isAnywhere ? nodes.filter(node => !isHere(node)) : []
  const here = nodes.find(isHere)
  const askFor = (reference: string, node: Node): Promise<NodeResponse> =>
    askNode(deps, request, node, { method: 'GET', path: `/images/${reference}/json` })
  const named = imageNamed(state, name)
  if (here !== undefined && named?.keepers[0] === here.id) {
    // It was built here, and maybe again since, with the engine itself.
    const found = foundIn(await askFor(name, here))
    if (found !== null && found.image.Id !== named.id) {
      if (request.method !== 'GET') await giveNames(deps, request, [name])
      return { ...found, pin: pinOf(state, name, found.image) }
    }
  }
  for (const reference of questionsFor(name, named)) {
    const ask = (node: Node): Promise<NodeResponse> => askFor(reference, node)
    const isId = here !== undefined && reference.startsWith('sha256:')
    const found =
      (here === undefined ? null : foundIn(await ask(here))) ??
      (isId ? foundIn(await askFor(copyNameOf(reference), here)) : null) ??
      (await firstOf(others.map(node => ask(node).then(foundIn))))
    if (found === null) continue
    const image = inspectedImage(state, found.image)
    return { ...found, image, pin: pinOf(state, name, found.image) }
  }
  return null
}

const foundIn = (answer: NodeResponse): Omit<FoundImage, 'pin'> | null => {
  const { node, status, document } = answer
  if (status === 200) {
    const image = document as ImageDocument
    return isOwnImage(image) ? null : { node, image: withClusterId(image), localId: image.Id }
  }
  if (status === 404) return null
  throw new Failure(status === 400 ? 'E_INVALID' : 'E_RUNTIME_UNAVAILABLE', engineError(answer))
}

/** A node that does not answer has no image for now. */
const firstOf = async <Found>(asked: readonly Promise<Found | null>[]): Promise<Found | null> => {
  const { promise: first, resolve } = Promise.withResolvers<Found | null>()
  const all = asked.map(each =>
    each.then(
      found => void (found !== null && resolve(found)),
      () => undefined,
    ),
  )
  void Promise.all(all).then(() => resolve(null))
  return first
}

/** Throws E_NOT_FOUND: clients pull the image then, or look for an object of another kind. */
export const imageOf = async (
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
