/**
 * `docker cp` with a container that has never been started. No node has it yet, so its image has its files. What is copied into it becomes
 * another image, with which the container starts wherever it is placed. What is copied into one of its volumes makes the volume.
 */
import type { NodeId } from '../../../../scheduler/index.ts'
import { localEngine, queryOf, readText } from '../../../api/operations/images/engines.ts'
import { empty } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { conflict, type Failure } from '../../../diagnostics/errors.ts'
import { exactName } from '../../../runtime/images/name.ts'
import type { Container } from '../containers/containers.ts'
import type { Act, DockerDeps } from '../deps.ts'
import { replyOf } from '../engine.ts'
import { bringHere } from '../images/bring.ts'
import { imageOf } from '../images/find.ts'
import { answerOn } from '../other-node.ts'
import { type EarlyVolume, firstNodeOf, makeHere, volumeAt } from './early-volumes.ts'
import { createStandIn, refusedBy, type StandIn } from './stand-in.ts'

/** For any request to `/containers/NAME/archive`. */
export const archiveOfUnstarted: Act<[Container]> = async (deps, request, container) => {
  const { spec, name } = container
  if (spec === null || spec.image === null)
    throw conflict(`Container ${name} has no image, and no files before its first start`)
  const volume = volumeAt(
    deps.gateway.state(),
    container,
    (request.query.path ?? '').replace(/(?<!\/)\/+$/, ''),
  )
  const from = exactName(spec.image, spec.imageDigest)
  const chosen = volume === null ? null : homeOf(deps, request, container, volume)
  // The node that has the volume may lack the image.
  const { node, image, localId } = await imageOf(
    deps,
    request,
    from,
    chosen === null ? {} : { isAnywhere: true },
  )
  const home: NodeId = chosen ?? node.id
  return answerOn(deps, request, home, async () => {
    const id = home === node.id ? localId : await bringHere(deps, request, from)
    const engine = localEngine(deps, 'docker cp')
    const mounts = volume === null ? [] : [await mountOf(deps, request, volume)]
    const stand = await createStandIn(engine, { image: id, config: image.Config, mounts }, request.signal)
    return archiveOf(deps, request, { container, stand, isKept: volume !== null })
  })
}

/** Where the container is to run, if the request makes the volume. Null: any node that has the image will do. */
const homeOf = (
  { gateway, clock, node }: DockerDeps,
  { method, isForwarded }: ApiRequest,
  { pod }: Container,
  { home }: EarlyVolume,
): NodeId | null => {
  if (home !== null || method !== 'PUT') return home
  // Another node has chosen this one.
  return isForwarded ? (node.id as NodeId) : firstNodeOf(gateway.state(), pod.workload, clock.wallMs())
}

/** A volume without any writes yet has the files of the image, as the one that the engine makes for the stand-in. */
const mountOf = async (deps: DockerDeps, request: ApiRequest, volume: EarlyVolume): Promise<object> => {
  const isMade = request.method === 'PUT' || volume.home !== null
  const Source = isMade
    ? { Source: await makeHere(deps, localEngine(deps, 'docker cp'), request, volume) }
    : {}
  return { Type: 'volume', Target: volume.path, ...Source }
}

type Copied = {
  readonly container: Container
  readonly stand: StandIn
  /** The files are in a volume, and need no image. */
  readonly isKept: boolean
}

const archiveOf: Act<[Copied]> = async (deps, request, { container: { name, pod, spec }, stand, isKept }) => {
  const engine = localEngine(deps, 'docker cp')
  const { method, signal } = request
  const asked = { method, path: `/containers/${stand.id}/archive${queryOf(request.parameters)}`, signal }
  const refused = (text: string): Failure => refusedBy(text, { id: stand.id, name })
  try {
    if (method !== 'PUT') {
      const answer = await engine.ask(asked)
      if (answer.status !== 200) throw refused(await readText(answer.body))
      return { ...replyOf(answer), body: until(answer.body, stand.remove) }
    }
    const headers = { 'content-type': 'application/x-tar' }
    const answer = await engine.ask({ ...asked, headers, body: request.bytes() })
    const said = await readText(answer.body)
    if (answer.status !== 200) throw refused(said)
    if (!isKept) {
      const made = await engine.ask({ method: 'POST', path: `/commit?container=${stand.id}&pause=0`, signal })
      const text = await readText(made.body)
      if (made.status !== 201) throw refused(text)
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

async function* until(
  bytes: AsyncIterable<Uint8Array>,
  end: () => Promise<void>,
): AsyncGenerator<Uint8Array> {
  try {
    yield* bytes
  } finally {
    await end()
  }
}
