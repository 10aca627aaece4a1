/**
 * Tutti's own HTTP API, which the CLI and the dashboard use. `schema/` defines its JSON types, and `endpoints/` lists
 * all routes. A handler in `routes/` parses the request, calls an operation of node/api/operations/ or reads the local
 * replica, and renders the result with `views/`. `sessions/` has the routes for exec, attach and other streams to
 * containers. `workload-file.ts` and `manifest/` parse workload files, for both this API and the CLI.
 */
import type { Dialect, DialectDeps } from '../../api/dialect.ts'
import { withinNamespace } from '../../api/requests/access.ts'
import type { Handler } from '../../api/requests/route.ts'
import { accessRoutes } from './routes/access.ts'
import { chaosRoutes } from './routes/chaos.ts'
import { configRoutes } from './routes/configs.ts'
import { nativeError } from './routes/envelope.ts'
import { imageRoutes } from './routes/images.ts'
import { liveRoutes } from './routes/live.ts'
import { machineRoutes } from './routes/machines.ts'
import { nameRoutes } from './routes/names.ts'
import { nodeRoutes } from './routes/nodes.ts'
import { readRoutes } from './routes/read.ts'
import { recoveryRoutes } from './routes/recovery.ts'
import { referenceRoutes } from './routes/references.ts'
import { scheduleRoutes } from './routes/schedules.ts'
import { serviceRoutes } from './routes/services.ts'
import { shareRoutes } from './routes/shares.ts'
import { siteRoutes } from './routes/sites.ts'
import { statsRoutes } from './routes/stats.ts'
import { streamRoutes } from './routes/streams.ts'
import { tokenRoutes } from './routes/tokens.ts'
import { updateRoutes } from './routes/updates.ts'
import { usageHistoryRoutes } from './routes/usage-history.ts'
import { volumeBackupRoutes } from './routes/volume-backups.ts'
import { volumeRoutes } from './routes/volumes.ts'
import { workloadFile, workloadRoutes } from './routes/workloads.ts'
import { sessionRoutes } from './sessions/exec.ts'
import { fileRoutes } from './sessions/files.ts'
import { forwardRoutes } from './sessions/forward.ts'
import { oneOffRoutes } from './sessions/one-off.ts'
import { terminalRoutes } from './sessions/terminal.ts'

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
      ...volumeBackupRoutes(deps),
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
      ...usageHistoryRoutes(deps),
      ...referenceRoutes(),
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
