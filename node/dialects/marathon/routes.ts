/** All routes of the Marathon API. This module is loaded on the first request. */
import type { DialectDeps } from '../../api/dialect.ts'
import type { Route } from '../../api/requests/route.ts'
import { appRoutes } from './apps/routes.ts'
import { deploymentRoutes } from './deployments/routes.ts'
import { eventRoutes } from './events/routes.ts'
import { groupRoutes } from './groups/routes.ts'
import { infoRoutes } from './info.ts'
import { metricsRoute } from './metrics.ts'
import { missingRoutes } from './missing.ts'
import { podRoutes } from './pods/routes.ts'
import { taskRoutes } from './tasks/routes.ts'

export const allRoutes = (deps: DialectDeps): readonly Route[] => [
  ...appRoutes(deps),
  ...taskRoutes(deps),
  ...podRoutes(deps),
  ...groupRoutes(deps),
  ...deploymentRoutes(deps),
  ...eventRoutes(deps),
  ...infoRoutes(deps),
  ...missingRoutes(deps),
  metricsRoute(deps),
]
