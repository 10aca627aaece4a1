/** `docker build` on one node. Image names in the Dockerfile resolve to the images of the whole cluster. */

import { platformOf } from '../../../../api/manifests/architectures.ts'
import { engineNodes, localEngine, queryOf } from '../../../../api/operations/images/engines.ts'
import { CLUSTER_OPERATOR } from '../../../../api/operations/operation.ts'
import { checkCaller } from '../../../../api/requests/access.ts'
import { json, type Reply } from '../../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../../api/requests/request.ts'
import type { RouteResult } from '../../../../api/requests/route.ts'
import { Failure, hasCode, messageOf } from '../../../../diagnostics/errors.ts'
import type { NamedImage } from '../../../../images/names.ts'
import type { BuildSession, EngineResponse } from '../../../../runtime/engine-proxy.ts'
import { namespacePrefixOf } from '../../../../runtime/images/name.ts'
import { callEngine } from '../../engine/proxy.ts'
import type { DockerNetwork } from '../../networks/networks.ts'
import type { Act, DockerDeps } from '../../protocol/deps.ts'
import { serveOn } from '../../protocol/forward.ts'
import { ensureImage } from '../ensure-image.ts'
import { checkReference, getImage } from '../find.ts'
import { recordImage, saveNames, withFinish } from '../finish.ts'
import { buildSession } from './buildkit.ts'
import { withDockerfile } from './context.ts'
import { imagesIn } from './dockerfile.ts'
import { type BuildLine, reviewLines, traceIn } from './output.ts'
import { argumentsIn, builderNode, buildNetwork, networkParameters } from './place.ts'
import type { BuildersView } from './schema.ts'
import { pruneEvicted, watchSpace } from './space.ts'
import { spoolContext } from './spool.ts'
import {
  checkTenantDockerfile,
  checkTenantRequest,
  checkTenantTrace,
  TENANT_LIST_BYTES_MAX,
  takeBuildSlot,
  tenantParameters,
} from './tenant.ts'

/** Network modes that join the network of the host or of another container. */
const OPEN_NETWORK = /^(host$|container:)/

type Build = {
  readonly names: readonly string[]
  /** Images that were built earlier from the same context, for other platforms. */
  readonly others: readonly string[]
  readonly values: Readonly<Record<string, string | null>>
  readonly network: DockerNetwork | null
  /** Releases the build's session, files and concurrency slot. */
  readonly held: DisposableStack
}

/**
 * Lists the nodes that can build. Namespace-scoped callers cannot list nodes, but need to know the target platforms.
 */
export const listBuilders = (deps: DockerDeps, { caller: { namespace } }: ApiRequest): Reply =>
  json({
    prefix: namespace === null ? '' : namespacePrefixOf(namespace),
    nodes: engineNodes(deps).map(node => ({ name: node.name, platform: platformOf(node) })),
  } satisfies BuildersView)

export const buildImage = async (deps: DockerDeps, request: ApiRequest): Promise<RouteResult> => {
  const { caller, parameters, signal } = request
  const given = argumentsIn(request)
  const { namespace } = caller
  const { values } = given
  if (namespace !== null) checkTenantRequest(deps.gateway.state(), request, { namespace, values })
  for (const mode of parameters.networkmode ?? [])
    if (OPEN_NETWORK.test(mode))
      checkCaller(caller, `build in the network "${mode}"`, { ...CLUSTER_OPERATOR, grant: 'host-mounts' })
  const network = buildNetwork(deps, request)
  const names = (parameters.t ?? []).filter(name => name !== '')
  const { variant: others = [] } = parameters
  for (const name of [...names, ...others]) checkReference(name)
  return serveOn(deps, request, await builderNode(deps, request, given), async () => {
    const held = new DisposableStack()
    try {
      const reply = await buildHere(deps, request, { names, others, values, network, held })
      signal.throwIfAborted()
      signal.addEventListener('abort', () => held.dispose(), { once: true })
      return reply
    } catch (thrown) {
      held.dispose()
      throw thrown
    }
  })
}

const buildHere: Act<[Build], Reply> = async (deps, request, build) => {
  const { names, others, held } = build
  const { namespace } = request.caller
  if (namespace !== null) held.defer(takeBuildSlot(deps, namespace))
  const space = await watchSpace(deps, names)
  held.defer(space.stop)
  const reply = await startBuild(deps, request, build)
  const review = async (line: BuildLine): Promise<Uint8Array | null> => {
    const trace = traceIn(line)
    if (namespace !== null && trace !== null) checkTenantTrace(trace)
    space.see(line, trace)
    const fullDisk = line.error === undefined ? null : await space.checkFailure()
    return fullDisk && Buffer.from(`${JSON.stringify({ ...line, fullDisk })}\r\n`)
  }
  const body = async function* (): AsyncGenerator<Uint8Array> {
    try {
      yield* reviewLines(reply.body, review)
    } finally {
      held.dispose()
    }
  }
  let built = ''
  return withFinish(
    { ...reply, body: body() },
    ({ aux }) => {
      built = aux?.ID ?? built
    },
    async () => {
      if (built !== '') await recordImage(deps, request, 'create', { id: built })
      const variants = await findVariants(deps, request, [built, ...others])
      for (const { name, id } of await saveNames(deps, request, names, variants))
        await recordImage(deps, request, 'tag', { name, id })
      // The build has succeeded even if this cleanup fails. The next build retries it.
      await pruneEvicted(deps, request, names).catch(thrown =>
        deps.log.warn('names of evicted images not removed', { error: messageOf(thrown) }),
      )
    },
  )
}

const startBuild: Act<[Build], EngineResponse> = async (deps, request, build) => {
  const { values, network, held } = build
  const { namespace } = request.caller
  const engine = localEngine(deps, 'docker build')
  const session = await buildSession(engine, request)
  held.defer(() => session?.close())
  const parameters = {
    ...(namespace === null
      ? { ...request.parameters, buildargs: [JSON.stringify(values)] }
      : tenantParameters(request, namespace, values)),
    ...(network === null ? {} : await networkParameters(deps, request, network)),
    ...(session === null ? {} : { session: [session.id] }),
    serve: [],
    omit: [],
  }
  if (session === null && namespace !== null)
    throw new Failure('E_FORBIDDEN', {
      message: `a token for one namespace may not build on node ${deps.node.name}`,
      why: 'its engine has no BuildKit, which isolates the builds of namespaces',
      try: 'a node with Docker',
    })
  // The node serves the files itself, because with an uploaded archive BuildKit also exposes the Dockerfile to COPY.
  // With containerd's image store, Docker 26 cannot read an archive at all.
  if (session !== null && (namespace !== null || request.query.serve === '1')) {
    await serveFiles(deps, request, session, build)
    const served = { ...parameters, remote: ['client-session'], dockerfile: ['Dockerfile'] }
    return callEngine(engine, request, { path: `/build${queryOf(served)}` })
  }
  let baseError: unknown = null
  const body = withDockerfile(request.bytes(), dockerfileOf(request), text =>
    ensureBases(deps, request, imagesIn(text ?? '', values)).catch(thrown => {
      baseError = thrown
      throw thrown
    }),
  )
  const { remote = '' } = request.query
  return callEngine(engine, request, {
    path: `/build${queryOf(parameters)}`,
    ...(remote === '' ? { body } : { hasBody: true }),
  }).catch(thrown => {
    throw baseError ?? thrown
  })
}

const dockerfileOf = ({ query }: ApiRequest): string => query.dockerfile || 'Dockerfile'

const serveFiles: Act<[BuildSession, Build], void> = async (deps, request, session, { values, held }) => {
  const { namespace } = request.caller
  const files = await spoolContext(request.bytes(), {
    directory: deps.node.dataDirectory,
    dockerfile: dockerfileOf(request),
    omitted: request.parameters.omit ?? [],
    listBytesMax: namespace === null ? Number.POSITIVE_INFINITY : TENANT_LIST_BYTES_MAX,
  })
  held.defer(files.close)
  const dockerfile = files.dockerfile.toString()
  if (namespace !== null) checkTenantDockerfile(dockerfile, namespace, values)
  await ensureBases(deps, request, imagesIn(dockerfile, values))
  session.serve(files)
}

/** Returns the image IDs by platform, for a multi-platform build. */
const findVariants: Act<[readonly string[]], Pick<NamedImage, 'variants'>> = async (
  deps,
  request,
  images,
) => {
  if (images.length < 2) return {}
  const variants: Record<string, string> = {}
  for (const name of images) {
    const { Os, Architecture, Id } = (await getImage(deps, request, name, { isAnywhere: true })).image
    variants[`${Os}/${Architecture}`] = Id
  }
  return { variants }
}

/** Copies the base images from other nodes. The engine pulls those that no node has. */
const ensureBases: Act<[readonly string[]], void> = async (deps, request, images) => {
  for (const image of images)
    await ensureImage(deps, request, image).catch(thrown => {
      if (!hasCode(thrown, 'E_NOT_FOUND', 'E_INVALID')) throw thrown
    })
}
