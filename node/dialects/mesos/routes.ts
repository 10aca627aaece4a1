/** All routes of the Mesos dialect. `mesos.ts` loads this file on first use. */
import type { DialectDeps } from '../../api/dialect.ts'
import type { Route } from '../../api/requests/route.ts'
import { executorRoutes } from './executor/routes.ts'
import { fileRoutes } from './files/routes.ts'
import { operatorRoutes } from './operator/routes.ts'
import { schedulerRoutes } from './scheduler/routes.ts'

export const allRoutes = (deps: DialectDeps): readonly Route[] => [
  ...schedulerRoutes(deps),
  ...operatorRoutes(deps),
  ...executorRoutes(deps),
  ...fileRoutes(deps),
]
