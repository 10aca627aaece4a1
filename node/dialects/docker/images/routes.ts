/** The image routes, across all nodes: `docker images`, `docker pull`, `docker build` and related commands. */

import { DISK_PATH } from '../../../api/operations/images/disks.ts'
import type { ImageDocument } from '../../../api/operations/images/documents.ts'
import { localEngine, queryOf } from '../../../api/operations/images/engines.ts'
import { CLUSTER_OPERATOR, OPERATOR, VIEWER } from '../../../api/operations/operation.ts'
import { SESSION_ACCESS } from '../../../api/operations/sessions.ts'
import { checkCaller } from '../../../api/requests/access.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import type { Method, Route } from '../../../api/requests/route.ts'
import { notFound } from '../../../diagnostics/errors.ts'
import { familiarName, namedImages } from '../../../images/names.ts'
import { isClusterName, repositoryOf } from '../../../runtime/images/name.ts'
import { callEngine, replyOf } from '../engine/proxy.ts'
import { anyEngineNode, queryNode, thisNode } from '../engine/query.ts'
import type { DockerDeps } from '../protocol/deps.ts'
import { serveOn } from '../protocol/forward.ts'
import { buildImage, listBuilders } from './build/build.ts'
import { describeDisk } from './build/space.ts'
import { commitContainer } from './commit.ts'
import { recordImage, saveNames, withFinish } from './finish.ts'
import { listImages } from './list.ts'
import { pruneBuilds, pruneImages } from './prune.ts'
import { oneImageRoutes } from './routes-one.ts'
import { loadImages, saveImages } from './save.ts'

const VERSION = /^\/v\d+\.\d+(?=\/)/

/** Proxies a request that only queries a registry, so any engine can serve it. */
const queryRegistry = (deps: DockerDeps, request: ApiRequest, what: string) =>
  serveOn(deps, request, anyEngineNode(deps, what), async () => {
    const path = `${request.path.replace(VERSION, '')}${queryOf(request.parameters)}`
    const hasBody = request.method === 'POST'
    return replyOf(await callEngine(localEngine(deps, what), request, { path, hasBody }))
  })

export const imageRoutes = (deps: DockerDeps): readonly Route[] => {
  const route = (
    method: Method,
    path: string,
    access: Route['access'],
    handler: (deps: DockerDeps, request: ApiRequest) => ReturnType<Route['handler']>,
  ): Route => ({ method, path, access, handler: request => handler(deps, request) })
  return [
    route('GET', '/images/json', VIEWER, listImages),
    route('GET', '/images/get', CLUSTER_OPERATOR, (_deps, request) =>
      saveImages(deps, request, request.parameters.names ?? []),
    ),
    route('POST', '/images/load', CLUSTER_OPERATOR, loadImages),
    route('POST', '/images/prune', CLUSTER_OPERATOR, pruneImages),
    route('POST', '/build/prune', CLUSTER_OPERATOR, pruneBuilds),
    route('GET', '/images/search', VIEWER, (_deps, request) => queryRegistry(deps, request, 'docker search')),
    route('GET', '/distribution/*', VIEWER, (_deps, request) =>
      queryRegistry(deps, request, 'docker manifest inspect'),
    ),
    route('POST', '/auth', VIEWER, (_deps, request) => queryRegistry(deps, request, 'docker login')),
    route('POST', '/build', OPERATOR, buildImage),
    route('GET', '/build/nodes', OPERATOR, listBuilders),
    route('GET', DISK_PATH, VIEWER, describeDisk),
    route('POST', '/commit', SESSION_ACCESS.archive, commitContainer),
    route('POST', '/images/create', OPERATOR, createImage),
    ...oneImageRoutes(deps),
  ]
}

/** `docker pull` and `docker import`. One node gets the image, and the others later fetch it from that node or from the registry. */
const createImage = (deps: DockerDeps, request: ApiRequest): ReturnType<Route['handler']> => {
  const isImport = (request.query.fromSrc ?? '') !== ''
  const what = `docker ${isImport ? 'import' : 'pull'}`
  // An import can give any name to any content, so it requires cluster scope.
  if (isImport) checkCaller(request.caller, 'import images', CLUSTER_OPERATOR)
  else checkKeepsBuilt(deps, request)
  if (isClusterName(request.query.fromImage ?? ''))
    throw notFound(
      `${request.query.fromImage} is a name for images that are built in the cluster, and no registry has it`,
    )
  return serveOn(deps, request, anyEngineNode(deps, what), async () => {
    const path = `/images/create${queryOf(request.parameters)}`
    const reply = await callEngine(localEngine(deps, what), request, { path, hasBody: isImport })
    let imported = ''
    return withFinish(
      reply,
      ({ status = '' }) => {
        if (isImport && status.startsWith('sha256:')) imported = status
      },
      async () => {
        const names = await listNames(deps, request)
        await saveNames(deps, request, names, { isInRegistry: !isImport })
        if (isImport) return recordImage(deps, request, 'import', { id: imported })
        const { fromImage = '', tag = '' } = request.query
        const pulled = names.length > 0 ? names.map(familiarName) : [`${fromImage}${tag && `@${tag}`}`]
        for (const name of pulled) await recordImage(deps, request, 'pull', { name })
      },
    )
  })
}

/**
 * Image names are shared by all namespaces, so a namespace-scoped pull must not replace an image that was built in the
 * cluster. Throws E_FORBIDDEN.
 */
const checkKeepsBuilt = ({ gateway }: DockerDeps, { caller, query }: ApiRequest): void => {
  if (caller.namespace === null) return
  const repository = repositoryOf(query.fromImage ?? '')
  const built = namedImages(gateway.state()).filter(({ digest }) => digest === null)
  if (!built.some(({ name }) => repositoryOf(name) === repository)) return
  checkCaller(caller, `pull ${repository}, which has images that were built in the cluster`, CLUSTER_OPERATOR)
}

/** Returns the requested image names. Without a tag or digest, these are all tags of the repository. */
const listNames = async (deps: DockerDeps, request: ApiRequest): Promise<readonly string[]> => {
  const { fromImage = '', repo = '', tag = '' } = request.query
  if (fromImage === '') return repo === '' ? [] : [tag === '' ? repo : `${repo}:${tag}`]
  if (tag.includes(':') || fromImage.includes('@')) return []
  if (tag !== '') return [`${fromImage}:${tag}`]
  if (/:[^:/]*$/.test(fromImage)) return [fromImage]
  const reference = [familiarName(fromImage).replace(/:[^:/]*$/, '')]
  const parameters = { filters: [JSON.stringify({ reference })] }
  const { document } = await queryNode(deps, request, thisNode(deps), {
    method: 'GET',
    path: '/images/json',
    parameters,
  })
  return ((document ?? []) as readonly ImageDocument[]).flatMap(({ RepoTags }) => RepoTags ?? [])
}
