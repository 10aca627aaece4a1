/** All routes of the Marathon API. This module is loaded on the first request. */
import type { DialectDeps } from '../../../api/dialect.ts'
import type { Route } from '../../../api/requests/route.ts'
import { appRoutes } from './apps.ts'
import { deploymentRoutes } from './deployments.ts'
import { eventRoutes } from './events.ts'
import { groupRoutes } from './groups.ts'
import { infoRoutes } from './info.ts'
import { metricsRoute } from './metrics.ts'
import { podRoutes } from './pods.ts'
import { taskRoutes } from './tasks.ts'
import { unsupportedRoutes } from './unsupported.ts'

export const allRoutes = (deps: DialectDeps): readonly Route[] => [
  ...appRoutes(deps),
  ...taskRoutes(deps),
  ...podRoutes(deps),
  ...groupRoutes(deps),
  ...deploymentRoutes(deps),
  ...eventRoutes(deps),
  ...infoRoutes(deps),
  ...unsupportedRoutes(deps),
  metricsRoute(deps),
]
