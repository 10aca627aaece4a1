/**
 * The Mesos dialect: the scheduler, executor and operator APIs of Mesos v1, and the legacy HTTP endpoints.
 *
 * Every node acts as both master and agent. Offers and scheduler connections exist only in the Raft leader's memory, so
 * other nodes forward scheduler calls to the leader. A framework is a stored object with its own namespace. A task or
 * task group runs as a batch workload with one pod, unless it has a custom executor, which runs as one pod for all its
 * tasks. Status updates are derived from the replicated state, which also records acknowledgements, so a new leader can
 * resend whatever is unacknowledged.
 *
 * This file only recognizes Mesos requests. The routes are loaded on first use, to keep an idle node small.
 */
import type { Dialect, DialectDeps } from '../../api/dialect.ts'
import type { RequestHead, Route } from '../../api/requests/route.ts'
import { authenticateExecutor } from './executor/tokens.ts'

/** The paths of the v1 APIs. Those below `executor/` are internal calls between nodes. */
const CALLS = /^\/api\/v1(?:\/(?:scheduler|operator|executor(?:\/[a-z-]+)?))?$/
/**
 * The legacy endpoints for operators and their tools. `/containers` must match exactly, because the Docker API has
 * paths below it.
 */
const DOCUMENTS =
  /^\/(?:(?:master|slave\(1\))\/.+|(?:state|state-summary|slaves|frameworks|roles|weights|monitor\/statistics)(?:\.json)?|quota(?:\/.+)?|files\/(?:browse|read|download)(?:\.json)?|health|metrics\/snapshot|containers)$/

/**
 * The Docker and Kubernetes APIs also serve `/version`. A known Python client for Mesos is recognized by its missing
 * User-Agent.
 */
const isVersionRequest = ({ path, headers }: RequestHead): boolean =>
  path === '/version' && headers['user-agent'] === undefined && headers['accept-encoding'] === 'identity'

/** HTTP statuses of transient errors (timeouts and rate limiting), for which a retry may succeed. */
const TRANSIENT: ReadonlySet<number> = new Set([408, 429, 504])

/** The Docker API also serves `/tasks`, but with different query parameters. */
const isTasksRequest = ({ path, query }: RequestHead): boolean =>
  path === '/tasks.json' ||
  (path === '/tasks' && ['order', 'limit', 'offset', 'task_id', 'framework_id'].some(name => name in query))

export const mesosDialect = (deps: DialectDeps): Dialect => ({
  name: 'mesos',
  owns: request =>
    (request.method === 'POST' && CALLS.test(request.path)) ||
    DOCUMENTS.test(request.path) ||
    isVersionRequest(request) ||
    isTasksRequest(request),
  authenticate: proof => authenticateExecutor(deps.gateway.state(), proof),
  mount() {},
  async *lateRoutes(): AsyncGenerator<Route> {
    const { allRoutes } = await import('./routes.ts')
    yield* allRoutes(deps)
  },
  /**
   * Errors are plain text, because clients display the body verbatim. Transient errors become 503, because some clients
   * exit on any other status.
   */
  errorReply: ({ message, why, hint, code }, _request, status) => ({
    status: code === 'E_INVALID' ? 400 : TRANSIENT.has(status) ? 503 : status,
    headers: { 'content-type': 'text/plain; charset=utf-8' },
    body: [message, why, hint].filter(Boolean).join(': '),
  }),
})
