/**
 * The Docker Engine API, including swarm mode. Unmodified Docker clients can connect to any node, and see the whole
 * cluster as one engine.
 *
 * Containers, tasks, networks and volumes are views that are derived from the replicated state, so all nodes agree on
 * them. `docker create` and `docker service create` translate their body into a workload and store the body too, so
 * that `inspect` returns what the client sent. A container from `docker create` is called a plain container. Requests
 * that need a real engine (images, builds, files) are proxied to the engine of the right node.
 *
 * From the bottom up: `protocol/` has the wire conventions, `model/` derives containers from pods, and `engine/` calls
 * the engines. Each other folder serves one group of routes.
 */
import type { Dialect } from '../../api/dialect.ts'
import type { Route, RouteTable } from '../../api/requests/route.ts'
import { lifecycleRoutes } from './containers/lifecycle/routes.ts'
import { containerRoutes, engineRoutes } from './containers/routes.ts'
import { eventRoutes } from './events/routes.ts'
import { imageRoutes } from './images/routes.ts'
import { networkRoutes } from './networks/routes.ts'
import { BODIES } from './protocol/body-fields.ts'
import type { DockerDeps } from './protocol/deps.ts'
import { dockerError } from './protocol/errors.ts'
import { caseNormalizer } from './protocol/field-case.ts'
import { checkVersion } from './protocol/versions.ts'
import { archiveRoutes } from './sessions/routes-archive.ts'
import { attachRoutes } from './sessions/routes-attach.ts'
import { execRoutes } from './sessions/routes-exec.ts'
import { nodeRoutes } from './swarm/cluster/node-routes.ts'
import { swarmClusterRoutes } from './swarm/cluster/swarm-routes.ts'
import { fileRoutes } from './swarm/files/routes.ts'
import { swarmRoutes } from './swarm/routes.ts'
import { serviceRoutes } from './swarm/services/routes.ts'
import { OBJECT_ROUTES, systemRoutes } from './system/routes.ts'
import { volumeRoutes } from './volumes/routes.ts'

/** Clients may prefix each path with their API version, as in `/v1.41/info`. */
const VERSION_PREFIX = '/v:apiVersion(^\\d+\\.\\d+$)'

/** The first segments of all Docker API paths, including those without a route here. */
const PATH_ROOTS =
  '_ping auth build commit configs containers distribution events exec images info networks nodes plugins secrets services session swarm system tasks version volumes'
const OWN_PATH = new RegExp(`^(/v\\d+\\.\\d+)?/(${PATH_ROOTS.replaceAll(' ', '|')})(/|$)`)

export const dockerDialect = (deps: DockerDeps): Dialect => ({
  name: 'docker',
  owns: ({ path }) => OWN_PATH.test(path),
  errorReply: (failure, _request, status) => dockerError(failure, status),
  mount(routes) {
    const all = [
      ...systemRoutes(deps),
      ...containerRoutes(deps),
      ...eventRoutes(deps),
      ...execRoutes(deps),
      ...attachRoutes(deps),
      ...archiveRoutes(deps),
      ...swarmRoutes(deps),
      ...engineRoutes(deps),
      ...lifecycleRoutes(deps),
      ...imageRoutes(deps),
      ...networkRoutes(deps),
      ...volumeRoutes(deps),
      ...serviceRoutes(deps),
      ...nodeRoutes(deps),
      ...swarmClusterRoutes(deps),
      ...fileRoutes(deps),
      ...OBJECT_ROUTES,
    ]
    for (const route of all.map(withDocumentedNames)) {
      addWithNamespace(routes, route)
      addWithNamespace(routes, { ...route, path: `${VERSION_PREFIX}${route.path}` })
    }
  },
})

/** Normalizes the case of the body's field names before the route's handler reads them. */
const withDocumentedNames = (route: Route): Route => {
  const names = route.method === 'POST' ? BODIES[route.path] : undefined
  if (names === undefined) return route
  const spell = caseNormalizer(names)
  return {
    ...route,
    handler: (request, params) =>
      route.handler({ ...request, body: async () => spell(await request.body()) }, params),
  }
}

/** Also registers the route with a namespace segment, because clients do not escape the slash in `prod/web.1`. */
const addWithNamespace = (routes: RouteTable, route: Route): void => {
  const handler: Route['handler'] = (request, { namespace, name = '', id = '' }) => {
    checkVersion(request)
    return route.handler(request, { id, name: namespace === undefined ? name : `${namespace}/${name}` })
  }
  routes.add({ ...route, handler })
  if (route.path.includes('/:name'))
    routes.add({ ...route, path: route.path.replace('/:name', '/:namespace/:name'), handler })
}
