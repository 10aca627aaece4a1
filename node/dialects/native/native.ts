/**
 * Tutti's own HTTP API, which the CLI and the dashboard use. `schema/` defines its JSON types, and schema/api.ts lists
 * all routes. A handler in `routes/` parses the request, calls an operation of node/api/operations/ or reads the local
 * replica, and renders the result with `views/`. `sessions/` has the routes for exec, attach and other streams to
 * containers. `workload-file.ts` and `manifest/` parse workload files, for both this API and the CLI.
 */
import type { Dialect, DialectDeps } from '../../api/dialect.ts'
import { withinNamespace } from '../../api/requests/access.ts'
import type { Handler } from '../../api/requests/route.ts'
import { chaosRoutes } from './chaos/routes.ts'
import { imageRoutes } from './images/routes.ts'
import { liveRoutes } from './live/routes.ts'
import { machineRoutes } from './machines/routes.ts'
import { nameRoutes } from './names/routes.ts'
import { accessRoutes } from './routes-access.ts'
import { configRoutes } from './routes-configs.ts'
import { nodeRoutes } from './routes-nodes.ts'
import { readRoutes } from './routes-read.ts'
import { recoveryRoutes } from './routes-recovery.ts'
import { streamRoutes } from './routes-streams.ts'
import { tokenRoutes } from './routes-tokens.ts'
import { volumeRoutes } from './routes-volumes.ts'
import { workloadFile, workloadRoutes } from './routes-workloads.ts'
import { scheduleRoutes } from './schedules/routes.ts'
import { serviceRoutes } from './services/routes.ts'
import { sessionRoutes } from './sessions/routes.ts'
import { fileRoutes } from './sessions/routes-files.ts'
import { forwardRoutes } from './sessions/routes-forward.ts'
import { oneOffRoutes } from './sessions/routes-one-off.ts'
import { terminalRoutes } from './sessions/routes-terminal.ts'
import { shareRoutes } from './shares/routes.ts'
import { siteRoutes } from './sites/routes.ts'
import { statsRoutes } from './stats/routes.ts'
import { updateRoutes } from './updates/routes.ts'
import { nativeError } from './write.ts'

export const PREFIX = '/tutti/v1'

export const nativeDialect = (deps: DialectDeps): Dialect => ({
  name: 'native',
  freshness: 'client',
  owns: ({ path }) => path.startsWith('/tutti/'),
  errorReply: (failure, _request, status) => nativeError(failure, status),
  preload: () => void workloadFile(),
  mount(routes) {
    const { gateway, operations } = deps
    const all = [
      ...readRoutes(deps),
      ...streamRoutes(deps),
      ...workloadRoutes(operations, gateway),
      ...updateRoutes(deps),
      ...scheduleRoutes(deps),
      ...nodeRoutes(deps),
      ...tokenRoutes(operations),
      ...configRoutes(deps),
      ...volumeRoutes(deps),
      ...imageRoutes(deps),
      ...serviceRoutes(deps),
      ...shareRoutes(deps),
      ...machineRoutes(deps),
      ...siteRoutes(deps),
      ...nameRoutes(deps),
      ...recoveryRoutes(deps),
      ...accessRoutes(deps),
      ...sessionRoutes(deps),
      ...fileRoutes(deps),
      ...forwardRoutes(deps),
      ...oneOffRoutes(deps),
      ...terminalRoutes(deps),
      ...liveRoutes(deps),
      ...chaosRoutes(operations),
      ...statsRoutes(deps),
    ]
    for (const { path, access, handler, method } of all) {
      const named: Handler = (request, params) =>
        handler(
          request,
          access.scope === 'namespace' ? withinNamespace(params, request, gateway.state()) : params,
        )
      routes.add({ method, path: `${PREFIX}${path}`, access, handler: named })
    }
  },
})
