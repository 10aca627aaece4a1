/** What operators of Mesos and their tools ask: `POST /api/v1` for all calls, and the older endpoints. */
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

/** The last one is what a known client asks. Mesos takes any path below the first. */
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
