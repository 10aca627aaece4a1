/**
 * The Kubernetes API, served by every node, so that kubectl, Helm and client libraries can manage the cluster.
 *
 * There is no separate object store: a Deployment, Service or Secret is a view of the rows that Tutti's other APIs use
 * too. Each resource implements `Kind` (core/kind.ts) in kinds/. A write is translated into Tutti's operations, and the
 * client's document is stored with the row, so that reads return what was written. A resourceVersion is an index of the
 * Raft log, and watches replay the log's changes. requests/ implements the verbs once for all kinds, on top of body
 * decoding, validation, patches, server-side apply, admission and RBAC.
 *
 * Only this file's imports are loaded at startup. The kinds and their routes are loaded on first use (routes.ts).
 */

import type { Dialect } from '../../api/dialect.ts'
import type { RequestHead } from '../../api/requests/route.ts'
import type { Failure } from '../../diagnostics/errors.ts'
import { accountAuthenticator } from './access/authenticate.ts'
import { forbiddenRequest } from './access/forbidden.ts'
import { impersonator } from './access/impersonate.ts'
import { hasOwnRole } from './access/permissions.ts'
import { kubernetesError, StatusFailure } from './core/errors.ts'
import type { KubernetesDeps } from './core/kind.ts'
import { serverRoutes } from './discovery/server.ts'

/**
 * Whether a request for `/version`, a path that Docker's API has too, comes from a Kubernetes client. Those send
 * `Accept: application/json`. Among Docker's clients only the Java ones do, and their user agents identify them.
 */
const isOwnClient = ({ accept = '', 'user-agent': agent = '' }: RequestHead['headers']): boolean =>
  /^application\/json\b/.test(accept) && !/docker|^tc-java|^Apache-HttpClient|^okhttp/i.test(agent)

const OWN_PATH = /^\/(api|apis|openapi|healthz|livez|readyz)(\/|$)/

/**
 * Rewords a 403 as kube-apiserver would. The server denies a caller that lacks the role before any route runs. Only
 * callers with a Tutti role of their own also get the reason.
 */
const rewordForbidden = (failure: Failure, request: RequestHead): Failure => {
  const { caller } = failure.facts
  if (failure instanceof StatusFailure || failure.code !== 'E_FORBIDDEN' || typeof caller !== 'string')
    return failure
  return forbiddenRequest(request, caller, hasOwnRole(caller) ? failure.why : '') ?? failure
}

export const kubernetesDialect = (deps: KubernetesDeps): Dialect => ({
  name: 'kubernetes',
  owns: ({ path, headers }) => OWN_PATH.test(path) || (path === '/version' && isOwnClient(headers)),
  authenticate: accountAuthenticator(() => deps.gateway.state(), deps.clock),
  impersonate: impersonator({ state: () => deps.gateway.state(), clock: deps.clock, note: deps.note }),
  errorReply: (failure, request, status) => kubernetesError(rewordForbidden(failure, request), status),
  mount(routes) {
    for (const route of serverRoutes(deps)) routes.add(route)
  },
  async *lateRoutes() {
    const { allRoutes } = await import('./routes.ts')
    yield* allRoutes(deps)
  },
})
