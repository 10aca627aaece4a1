/** The read-only legacy (pre-v1) endpoints, which monitoring tools still use. */
import type { DialectDeps } from '../../../../api/dialect.ts'
import type { Json, JsonMap } from '../../../../api/manifests/json.ts'
import { CLUSTER_VIEWER, VIEWER } from '../../../../api/operations/operation.ts'
import { checkCaller } from '../../../../api/requests/access.ts'
import { json } from '../../../../api/requests/reply.ts'
import { type ApiRequest, queryInteger } from '../../../../api/requests/request.ts'
import { type Route, route } from '../../../../api/requests/route.ts'
import { AGENT_STATE_PATH, executorOfCaller } from '../../executor/tokens.ts'
import type { Viewer } from '../../views/cluster.ts'
import type { TaskView } from '../../views/framework.ts'
import { leaderRow, ownRow, versionInfo } from '../../views/master.ts'
import type { OnLeader } from '../leader.ts'
import { scheduleOf, statusOf } from '../maintenance.ts'
import { readMetrics } from '../metrics.ts'
import { quotasOf, weightsOf } from '../shares.ts'
import { agentState, readContainers, stateForExecutor } from './agent.ts'
import { taskDocument } from './documents.ts'
import {
  agentsDocument,
  frameworksDocument,
  type Masters,
  rolesDocument,
  stateDocument,
  summaryDocument,
} from './state.ts'

/** The default page size of `/tasks`, as in Mesos. */
const TASKS_COUNT = 100
const COUNT_MAX = 1_000_000

/**
 * Returns all aliases of an endpoint. For `state`, they are `/state`, `/state.json`, `/master/state` and
 * `/master/state.json`.
 */
export const pathsOf = (name: string): readonly string[] =>
  ['', '/master'].flatMap(folder => [`${folder}/${name}`, `${folder}/${name}.json`])

/** The endpoints that report the resource usage of this node's containers. */
const STATISTICS = [
  ...['/containers', '/slave(1)/containers'],
  ...['/monitor/statistics', '/monitor/statistics.json'],
  ...['/slave(1)/monitor/statistics', '/slave(1)/monitor/statistics.json'],
]

const firstAtOf = ({ statuses }: TaskView): number => Number(statuses[0]?.timestamp ?? 0)

export const legacyRoutes = (deps: DialectDeps, viewer: Viewer, onLeader: OnLeader): readonly Route[] => {
  const { clock, node } = deps

  const masters = (): Masters => ({
    self: ownRow(deps),
    leader: leaderRow(deps),
    startedAtMs: clock.wallMs() - (clock.monotonicMs() - node.startedAtMs),
  })

  const tasks = (request: ApiRequest): JsonMap => {
    const { task_id, framework_id, order } = request.query
    const limits = { min: 0, max: COUNT_MAX }
    const first = queryInteger(request, 'offset', limits) ?? 0
    // A known client sends -1 to request all tasks.
    const count =
      request.query.limit === '-1' ? COUNT_MAX : (queryInteger(request, 'limit', limits) ?? TASKS_COUNT)
    const direction = order === 'asc' ? 1 : -1
    const { frameworks, completed } = viewer.withMarathon()
    const found = [...frameworks, ...completed]
      .filter(({ id }) => framework_id === undefined || id === framework_id)
      .flatMap(framework => framework.tasks)
      .filter(({ id }) => task_id === undefined || id === task_id)
      .sort((a, b) => direction * (firstAtOf(a) - firstAtOf(b)))
    return { tasks: found.slice(first, first + count).map(taskDocument) }
  }

  const documents: Readonly<Record<string, (request: ApiRequest) => JsonMap>> = {
    state: () => stateDocument(viewer.withMarathon(), masters()),
    'state-summary': () => summaryDocument(viewer.withMarathon(), masters()),
    slaves: ({ query: { slave_id } }) =>
      agentsDocument(viewer.cluster(), ({ id }) => slave_id === undefined || id === slave_id),
    frameworks: ({ query: { framework_id } }) =>
      frameworksDocument(
        viewer.withMarathon(),
        ({ id }) => framework_id === undefined || id === framework_id,
      ),
    roles: () => rolesDocument(viewer.cluster()),
    tasks,
  }

  const local: Readonly<Record<string, () => Json | Promise<Json>>> = {
    '/version': versionInfo,
    '/metrics/snapshot': () => readMetrics(deps, viewer),
    ...Object.fromEntries(
      ['', '/master'].flatMap(folder => [
        [`${folder}/weights`, () => weightsOf(deps.gateway.state())],
        [`${folder}/quota`, () => quotasOf(deps.gateway.state())],
      ]),
    ),
    '/master/maintenance/schedule': () => scheduleOf(deps.gateway.state()),
    '/master/maintenance/status': () => statusOf(deps.gateway.state()),
    '/slave(1)/state': () => agentState(deps, viewer.cluster(), masters().startedAtMs),
    '/slave(1)/state.json': () => agentState(deps, viewer.cluster(), masters().startedAtMs),
    ...Object.fromEntries(STATISTICS.map(path => [path, () => readContainers(deps, viewer.cluster())])),
  }

  /**
   * Serves a cluster document from the leader. An executor, whose token is valid for `/state`, gets its agent's state
   * instead.
   */
  const serve = (render: (request: ApiRequest) => JsonMap) => async (request: ApiRequest) => {
    if (executorOfCaller(request.caller) !== null) return json(stateForExecutor(deps))
    checkCaller(request.caller, 'read the state of the cluster', CLUSTER_VIEWER)
    return onLeader(request, () => json(render(request)))
  }

  const healthy = () => ({ status: 200, headers: {}, body: '' })
  return [
    ...Object.entries(documents).flatMap(([name, render]) =>
      pathsOf(name).map(path =>
        route('GET', path, path === AGENT_STATE_PATH ? VIEWER : CLUSTER_VIEWER, serve(render)),
      ),
    ),
    ...Object.entries(local).map(([path, render]) =>
      route('GET', path, CLUSTER_VIEWER, async () => json(await render())),
    ),
    // No redirect is needed, because every node acts as a master.
    route('GET', '/master/redirect', CLUSTER_VIEWER, healthy),
    ...['/health', '/master/health'].map(path =>
      route('GET', path, { role: 'viewer', scope: 'any' }, healthy),
    ),
  ]
}
