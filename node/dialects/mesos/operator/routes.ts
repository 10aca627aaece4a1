/** The routes for operators and their tools: the v1 operator API (`POST /api/v1`) and the legacy endpoints. */
import type { DialectDeps } from '../../../api/dialect.ts'
import { CLUSTER_VIEWER } from '../../../api/operations/operation.ts'
import { type Route, route } from '../../../api/requests/route.ts'
import { executorTasks } from '../executor/tasks.ts'
import { readWhole } from '../messages/body.ts'
import { OPERATOR_BODY_MIB_MAX } from '../messages/limits.ts'
import { workloadTasks } from '../tasks/workloads.ts'
import { actionsOf } from './actions.ts'
import { callsOf } from './calls.ts'
import { createAskLeader } from './leader.ts'
import { changeRoutes } from './older/changes.ts'
import { olderRoutes } from './older/routes.ts'
import { createViewer } from './view.ts'

/** Mesos accepts any path below `/api/v1`, and a known client uses `/api/v1/operator`. */
const PATHS = ['/api/v1', '/master/api/v1', '/api/v1/operator']

export const operatorRoutes = (deps: DialectDeps): readonly Route[] => {
  const viewer = createViewer(deps, [workloadTasks(deps), executorTasks(deps)])
  const askLeader = createAskLeader(deps)
  const actions = actionsOf(deps, viewer)
  const calls = callsOf(deps, viewer, askLeader, actions)
  return [
    ...PATHS.map(path =>
      route('POST', path, CLUSTER_VIEWER, async request =>
        calls(request, await readWhole(request, OPERATOR_BODY_MIB_MAX)),
      ),
    ),
    ...olderRoutes(deps, viewer, askLeader),
    ...changeRoutes(actions, askLeader),
  ]
}
