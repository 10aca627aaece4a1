/** Docker's API, so that its unmodified clients show the pods of the whole cluster from any node. */
import type { Dialect } from '../../api/dialect.ts'
import type { Route, RouteTable } from '../../api/requests/route.ts'
import { BODIES } from './bodies/names.ts'
import { respell } from './bodies/spelling.ts'
import { lifecycleRoutes } from './containers/lifecycle/routes.ts'
import { containerRoutes, engineRoutes } from './containers/routes.ts'
import type { DockerDeps } from './deps.ts'
import { dockerError } from './errors.ts'
import { eventRoutes } from './events/routes.ts'
import { imageRoutes } from './images/routes.ts'
import { networkRoutes } from './networks/routes.ts'
import { OBJECT_ROUTES, systemRoutes } from './routes-system.ts'
import { archiveRoutes } from './sessions/routes-archive.ts'
import { attachRoutes } from './sessions/routes-attach.ts'
import { execRoutes } from './sessions/routes-exec.ts'
import { nodeRoutes } from './swarm/cluster/node-routes.ts'
import { swarmClusterRoutes } from './swarm/cluster/swarm-routes.ts'
import { fileRoutes } from './swarm/files/routes.ts'
import { swarmRoutes } from './swarm/routes.ts'
import { serviceRoutes } from './swarm/services/routes.ts'
import { checkVersion } from './versions.ts'
import { volumeRoutes } from './volumes/routes.ts'

/** Clients put the version that they speak before each path, `/v1.41/info`, or leave it out. */
const VERSION_PREFIX = '/v:apiVersion(^\\d+\\.\\d+$)'

/** The first part of every path of Docker's, whether it has a route here or not. */
const FOLDERS =
  '_ping auth build commit configs containers distribution events exec images info networks nodes plugins secrets services session swarm system tasks version volumes'
const OWN_PATH = new RegExp(`^(/v\\d+\\.\\d+)?/(${FOLDERS.replaceAll(' ', '|')})(/|$)`)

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

/** The fields of the body have their documented names for the route, however the client writes them. */
const withDocumentedNames = (route: Route): Route => {
  const names = route.method === 'POST' ? BODIES[route.path] : undefined
  if (names === undefined) return route
  const spell = respell(names)
  return {
    ...route,
    handler: (request, params) =>
      route.handler({ ...request, body: async () => spell(await request.body()) }, params),
  }
}

/** Clients leave the slash of `prod/web.1` as it is. */
const addWithNamespace = (routes: RouteTable, route: Route): void => {
  const handler: Route['handler'] = (request, { namespace, name = '', id = '' }) => {
    checkVersion(request)
    return route.handler(request, { id, name: namespace === undefined ? name : `${namespace}/${name}` })
  }
  routes.add({ ...route, handler })
  if (route.path.includes('/:name'))
    routes.add({ ...route, path: route.path.replace('/:name', '/:namespace/:name'), handler })
}
