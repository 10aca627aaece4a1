/**
 * `docker cp` for a container that has never been started. No node has the container yet, so its files come from its
 * image. Copying into it commits a new image, which the container then starts from on any node. Copying into one of its
 * volumes creates the volume.
 */

import type { NodeId } from '../../../../scheduler/index.ts'
import { localEngine, queryOf, readText } from '../../../api/operations/images/engines.ts'
import { empty } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { conflict, type Failure } from '../../../diagnostics/errors.ts'
import { exactName } from '../../../runtime/images/name.ts'
import { replyOf } from '../engine/proxy.ts'
import { ensureImage } from '../images/ensure-image.ts'
import { getImage } from '../images/find.ts'
import type { Container } from '../model/containers.ts'
import type { Act, DockerDeps } from '../protocol/deps.ts'
import { serveOn } from '../protocol/forward.ts'
import { createTemporary, engineFailure, type TempContainer } from './temp-container.ts'
import { type EarlyVolume, ensureVolume, predictNode, volumeAt } from './unstarted-volumes.ts'

/** Handles any request to `/containers/NAME/archive`. */
export const archiveOfUnstarted: Act<[Container]> = async (deps, request, container) => {
  const { spec, name } = container
  if (spec === null || spec.image === null)
    throw conflict(`Container ${name} has no image, and no files before its first start`)
  const path = (request.query.path ?? '').replace(/(?<!\/)\/+$/, '')
  const volume = volumeAt(deps.gateway.state(), container, path)
  const from = exactName(spec.image, spec.imageDigest)
  const chosen = volume === null ? null : chooseNode(deps, request, container, volume)
  // The node that has the volume may lack the image.
  const options = chosen === null ? {} : { isAnywhere: true }
  const { node, image, localId } = await getImage(deps, request, from, options)
  const home: NodeId = chosen ?? node.id
  return serveOn(deps, request, home, async () => {
    const id = home === node.id ? localId : await ensureImage(deps, request, from)
    const engine = localEngine(deps, 'docker cp')
    const mounts = volume === null ? [] : [await prepareMount(deps, request, volume)]
    const stand = await createTemporary(engine, { image: id, config: image.Config, mounts }, request.signal)
    return copyArchive(deps, request, { container, stand, isInVolume: volume !== null })
  })
}

/**
 * Returns the volume's node, or the node where the container would be placed if this request creates the volume. Null
 * if any node with the image can serve the request.
 */
const chooseNode = (
  { gateway, clock, node }: DockerDeps,
  { method, isForwarded }: ApiRequest,
  { pod }: Container,
  { home }: EarlyVolume,
): NodeId | null => {
  if (home !== null || method !== 'PUT') return home
  // If the request was forwarded, the sender has already chosen this node.
  return isForwarded ? (node.id as NodeId) : predictNode(gateway.state(), pod.workload, clock.wallMs())
}

/**
 * To read a volume that does not exist yet, the temporary container mounts an anonymous volume, which the engine
 * likewise fills from the image.
 */
const prepareMount = async (deps: DockerDeps, request: ApiRequest, volume: EarlyVolume): Promise<object> => {
  const isNamed = request.method === 'PUT' || volume.home !== null
  const Source = isNamed
    ? { Source: await ensureVolume(deps, localEngine(deps, 'docker cp'), request, volume) }
    : {}
  return { Type: 'volume', Target: volume.path, ...Source }
}

type Copied = {
  readonly container: Container
  readonly stand: TempContainer
  /** Whether the path is in a volume, so that no image must be committed. */
  readonly isInVolume: boolean
}

const copyArchive: Act<[Copied]> = async (
  deps,
  request,
  { container: { name, pod, spec }, stand, isInVolume },
) => {
  const engine = localEngine(deps, 'docker cp')
  const { method, signal } = request
  const query = { method, path: `/containers/${stand.id}/archive${queryOf(request.parameters)}`, signal }
  const toFailure = (text: string): Failure => engineFailure(text, { id: stand.id, name })
  try {
    if (method !== 'PUT') {
      const reply = await engine.ask(query)
      if (reply.status !== 200) throw toFailure(await readText(reply.body))
      return { ...replyOf(reply), body: withCleanup(reply.body, stand.remove) }
    }
    const headers = { 'content-type': 'application/x-tar' }
    const reply = await engine.ask({ ...query, headers, body: request.bytes() })
    const replyText = await readText(reply.body)
    if (reply.status !== 200) throw toFailure(replyText)
    if (!isInVolume) {
      const committed = await engine.ask({
        method: 'POST',
        path: `/commit?container=${stand.id}&pause=0`,
        signal,
      })
      const text = await readText(committed.body)
      if (committed.status !== 201) throw toFailure(text)
      const { Id: digest } = JSON.parse(text) as { readonly Id: string }
      const change = { name: pod.workload, from: spec?.imageDigest, digest }
      await deps.operations.containers.setImage.run(request, change)
    }
    await stand.remove()
    return empty(200)
  } catch (thrown) {
    await stand.remove()
    throw thrown
  }
}

async function* withCleanup(
  bytes: AsyncIterable<Uint8Array>,
  end: () => Promise<void>,
): AsyncGenerator<Uint8Array> {
  try {
    yield* bytes
  } finally {
    await end()
  }
}
