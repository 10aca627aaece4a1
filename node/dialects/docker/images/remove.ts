/** `docker rmi`: removes an image from all nodes that have it. */

import type { Node } from '../../../../scheduler/index.ts'
import { type ImageDocument, mergedImages, namesIn } from '../../../api/operations/images/documents.ts'
import {
  engineError,
  imagesIn,
  localEngine,
  type NodeResponse,
  queryOf,
} from '../../../api/operations/images/engines.ts'
import { checkOwnNames } from '../../../api/operations/images/ownership.ts'
import { json, type Reply } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { conflict, Failure } from '../../../diagnostics/errors.ts'
import { familiarName, namedImages } from '../../../images/names.ts'
import { copyNameOf, isCopyName, isOfNamespace } from '../../../runtime/images/name.ts'
import { callEngine, replyOf } from '../engine/proxy.ts'
import { queryAll, queryNode } from '../engine/query.ts'
import { isShownByDefault, stateOf } from '../model/state.ts'
import type { Act, DockerDeps } from '../protocol/deps.ts'
import { boolOf } from '../protocol/parameters.ts'
import { checkReference, getImage } from './find.ts'
import { recordImage } from './finish.ts'
import { containersWith, isNeeded } from './users.ts'

export type Removed = { readonly Untagged?: string; readonly Deleted?: string }

const ID_DIGITS_SHOWN = 12
const REMOVAL_MS_MAX = 5_000
const REMOVAL_CHECK_MS = 250

const shortId = ({ Id }: ImageDocument): string => Id.replace('sha256:', '').slice(0, ID_DIGITS_SHOWN)

export const removeImage = async (deps: DockerDeps, request: ApiRequest, name: string): Promise<Reply> => {
  checkReference(name)
  const copied = isCopyName(name)
    ? namedImages(deps.gateway.state()).filter(({ id }) => copyNameOf(id) === name)
    : []
  const { namespace } = request.caller
  if (!copied.some(each => namespace !== null && isOfNamespace(each.name, namespace)))
    checkOwnNames(request.caller, [name])
  // The forwarding node coordinates the removal, so this node removes the image only from its own engine.
  if (request.isForwarded) {
    const path = `/images/${name}${queryOf(request.parameters)}`
    return replyOf(await callEngine(localEngine(deps, 'docker rmi'), request, { path }))
  }
  const { image } = await getImage(deps, request, name)
  const query = { method: 'GET', path: '/images/json', parameters: { all: ['1'], digests: ['1'] } }
  const replies = await queryAll(deps, request, query)
  const state = deps.gateway.state()
  const known = mergedImages(state, replies.map(imagesIn)).find(({ Id }) => Id === image.Id) ?? image
  const tags = namesIn(known)
  const tag = tags.find(each => each === familiarName(name)) ?? null
  // A namespace-scoped caller must not remove an image by ID, which would also remove other namespaces' tags.
  if (tag === null) checkOwnNames(request.caller, [known.Id])
  const isLast = tag === null || tags.length === 1
  // Tutti's CLI sets `unneeded` when it removes old builds.
  if (boolOf(request, 'unneeded') && isNeeded(state, known))
    throw conflict(`conflict: a workload needs ${name}`)
  if (isLast) checkUnused(deps, request, known, tag)
  const removed = await removeFrom(deps, request, replies, { image: known, name: isLast ? null : tag })
  await deps.operations.images.forget.run(request, isLast ? tags : [tag])
  return json(removed)
}

/** Throws E_CONFLICT with Docker's wording if the image is in use. `name` is null if the client gave an ID. */
const checkUnused = (
  deps: DockerDeps,
  request: ApiRequest,
  image: ImageDocument,
  name: string | null,
): void => {
  const users = containersWith(deps.gateway.state(), image)
  const running = users.find(container => isShownByDefault(stateOf(container)))
  const user = running ?? users[0]
  const isForced = boolOf(request, 'force')
  const reject = (what: string): never => {
    throw conflict(`conflict: ${what}`)
  }
  if (name === null && (image.RepoTags ?? []).length > 1 && !isForced)
    reject(
      `unable to delete ${shortId(image)} (must be forced) - image is referenced in multiple repositories`,
    )
  if (user === undefined) return
  const id = user.id.slice(0, ID_DIGITS_SHOWN)
  if (name !== null && !isForced)
    reject(
      `unable to remove repository reference "${name}" (must force) - container ${id} is using its referenced image ${shortId(image)}`,
    )
  if (name === null && running !== undefined)
    reject(
      `unable to delete ${shortId(image)} (cannot be forced) - image is being used by running container ${id}`,
    )
  if (name === null && !isForced)
    reject(
      `unable to delete ${shortId(image)} (must be forced) - image is being used by stopped container ${id}`,
    )
}

/**
 * Retries on 409 for a limited time, because a node may still be removing the last container that used the image. A
 * conflict with a container outside Tutti persists.
 */
const retryConflict: Act<[() => Promise<NodeResponse>], NodeResponse> = async (
  { clock },
  { signal },
  send,
) => {
  const untilMs = clock.monotonicMs() + REMOVAL_MS_MAX
  for (;;) {
    const reply = await send()
    if (reply.status !== 409 || clock.monotonicMs() > untilMs || signal.aborted) return reply
    await new Promise<void>(done => clock.after(REMOVAL_CHECK_MS, done))
  }
}

type Removal = {
  /** The image with its tags from all nodes. */
  readonly image: ImageDocument
  /** The only tag to remove. Null removes all tags and the image. */
  readonly name: string | null
}

/**
 * Removes the image from the engines that have it. `replies` has their image lists. Throws if an engine rejects the
 * removal.
 */
export const removeFrom = async (
  deps: DockerDeps,
  request: ApiRequest,
  replies: readonly NodeResponse[],
  { image, name }: Removal,
): Promise<readonly Removed[]> => {
  const { force = [], noprune = [] } = request.parameters
  const addOtherTag = async (node: Node, { Id }: ImageDocument, name: string): Promise<void> => {
    const [, repo = '', tag = ''] = /^(.*):(.*)$/.exec(namesIn(image).find(each => each !== name) ?? '') ?? []
    const parameters = { repo: [repo], tag: [tag] }
    await queryNode(deps, request, node, { method: 'POST', path: `/images/${Id}/tag`, parameters })
  }
  const removeOn = async (reply: NodeResponse): Promise<readonly Removed[]> => {
    const held = imagesIn(reply).find(({ Id }) => Id === image.Id)
    if (held === undefined) return []
    const tags = namesIn(held)
    const references =
      name === null
        ? [...tags, copyNameOf(held.Id), ...(tags.length === 0 ? [held.Id] : [])]
        : tags.filter(tag => tag === name)
    // An engine deletes an image with its last local tag, so first add one of the image's other cluster tags.
    if (name !== null && references.length === tags.length) await addOtherTag(reply.node, image, name)
    const removed: Removed[] = []
    for (const reference of references) {
      const query = { method: 'DELETE', path: `/images/${reference}`, parameters: { force, noprune } }
      const result = await retryConflict(deps, request, () => queryNode(deps, request, reply.node, query))
      if (result.status === 200) removed.push(...(result.document as Removed[]))
      // Ignore 404: nodes may share an engine.
      else if (result.status !== 404)
        throw new Failure(result.status === 409 ? 'E_CONFLICT' : 'E_RUNTIME_UNAVAILABLE', engineError(result))
    }
    return removed
  }
  const removed = (await Promise.all(replies.map(removeOn))).flat()
  const untagged = name === null ? namesIn(image) : [name]
  const all = [
    ...untagged.map(Untagged => ({ Untagged })),
    ...removed.filter(({ Untagged = '' }) => !isCopyName(Untagged)),
  ]
  for (const _ of untagged) await recordImage(deps, request, 'untag', { id: image.Id })
  if (removed.some(({ Deleted }) => Deleted === image.Id))
    await recordImage(deps, request, 'delete', { id: image.Id })
  return [...new Map(all.map(each => [JSON.stringify(each), each])).values()]
}
