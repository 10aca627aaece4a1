/** Mesos' v1 API: every node is a master. Frameworks get offers, and their tasks are pods. */
import type { Dialect, DialectDeps } from '../../api/dialect.ts'
import type { RequestHead, Route } from '../../api/requests/route.ts'
import { authenticateExecutor } from './executor/tokens.ts'

/** Nodes ask each other about executors below `executor/`. */
const CALLS = /^\/api\/v1(?:\/(?:scheduler|operator|executor(?:\/[a-z-]+)?))?$/
/** What operators and their tools ask. Docker has paths below `/containers/`. */
const DOCUMENTS =
  /^\/(?:(?:master|slave\(1\))\/.+|(?:state|state-summary|slaves|frameworks|roles|weights|monitor\/statistics)(?:\.json)?|quota(?:\/.+)?|files\/(?:browse|read|download)(?:\.json)?|health|metrics\/snapshot|containers)$/

/** Docker and Kubernetes have the same path. A known client of Mesos, in Python, sends no name. */
const asksForVersion = ({ path, headers }: RequestHead): boolean =>
  path === '/version' && headers['user-agent'] === undefined && headers['accept-encoding'] === 'identity'

/** Too late, too busy: the next attempt may succeed. */
const PASSING: ReadonlySet<number> = new Set([408, 429, 504])

/** Docker has the same list, with other parameters. */
const asksForTasks = ({ path, query }: RequestHead): boolean =>
  path === '/tasks.json' ||
  (path === '/tasks' && ['order', 'limit', 'offset', 'task_id', 'framework_id'].some(name => name in query))

export const mesosDialect = (deps: DialectDeps): Dialect => ({
  name: 'mesos',
  owns: request =>
    (request.method === 'POST' && CALLS.test(request.path)) ||
    DOCUMENTS.test(request.path) ||
    asksForVersion(request) ||
    asksForTasks(request),
  authenticate: proof => authenticateExecutor(deps.gateway.state(), proof),
  mount() {},
  async *lateRoutes(): AsyncGenerator<Route> {
    const { allRoutes } = await import('./routes.ts')
    yield* allRoutes(deps)
  },
  /** Clients show the body as it is, and some end at other statuses than 503. */
  errorReply: ({ message, why, hint, code }, _request, status) => ({
    status: code === 'E_INVALID' ? 400 : PASSING.has(status) ? 503 : status,
    headers: { 'content-type': 'text/plain; charset=utf-8' },
    body: [message, why, hint].filter(Boolean).join(': '),
  }),
})
