/** The routes for operators and their tools: the v1 operator API (`POST /api/v1`) and the legacy endpoints. */
import type { DialectDeps } from '../../../api/dialect.ts'
import { CLUSTER_VIEWER } from '../../../api/operations/operation.ts'
import { type Route, route } from '../../../api/requests/route.ts'
import { executorTasks } from '../executor/tasks.ts'
import { readBody } from '../messages/body.ts'
import { OPERATOR_BODY_MIB_MAX } from '../messages/limits.ts'
import { workloadTasks } from '../tasks/workloads.ts'
import { createViewer } from '../views/cluster.ts'
import { createActions } from './actions.ts'
import { createCalls } from './calls.ts'
import { createOnLeader } from './leader.ts'
import { changeRoutes } from './legacy/changes.ts'
import { legacyRoutes } from './legacy/routes.ts'

/** Mesos accepts any path below `/api/v1`, and a known client uses `/api/v1/operator`. */
const PATHS = ['/api/v1', '/master/api/v1', '/api/v1/operator']

export const operatorRoutes = (deps: DialectDeps): readonly Route[] => {
  const viewer = createViewer(deps, [workloadTasks(deps), executorTasks(deps)])
  const onLeader = createOnLeader(deps)
  const actions = createActions(deps, viewer)
  const calls = createCalls(deps, viewer, onLeader, actions)
  return [
    ...PATHS.map(path =>
      route('POST', path, CLUSTER_VIEWER, async request =>
        calls(request, await readBody(request, OPERATOR_BODY_MIB_MAX)),
      ),
    ),
    ...legacyRoutes(deps, viewer, onLeader),
    ...changeRoutes(actions, onLeader),
  ]
}
