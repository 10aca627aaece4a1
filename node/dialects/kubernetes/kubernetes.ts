/** Kubernetes' API, so that kubectl and the tools around it manage the workloads of the cluster on any node. */

import type { Dialect } from '../../api/dialect.ts'
import type { RequestHead } from '../../api/requests/route.ts'
import type { Failure } from '../../diagnostics/errors.ts'
import { accountAuthenticator } from './access/authenticate.ts'
import { refusalOf } from './access/forbidden.ts'
import { impersonator } from './access/impersonate.ts'
import { hasOwnRole } from './access/permissions.ts'
import type { KubernetesDeps } from './core/deps.ts'
import { kubernetesError, StatusFailure } from './core/errors.ts'
import { serverRoutes } from './discovery/server.ts'

/** Of clients that ask for `/version`, which Docker has, too. Kubernetes' clients want JSON. Of Docker's, only those in Java do. */
const isOwnClient = ({ accept = '', 'user-agent': agent = '' }: RequestHead['headers']): boolean =>
  /^application\/json\b/.test(accept) && !/docker|^tc-java|^Apache-HttpClient|^okhttp/i.test(agent)

const OWN_PATH = /^\/(api|apis|openapi|healthz|livez|readyz)(\/|$)/

/** The server refuses callers without the role before a route is asked. Only of tokens, their users can find out more. */
const inOwnWords = (failure: Failure, request: RequestHead): Failure => {
  const { caller } = failure.facts
  if (failure instanceof StatusFailure || failure.code !== 'E_FORBIDDEN' || typeof caller !== 'string')
    return failure
  return refusalOf(request, caller, hasOwnRole(caller) ? failure.why : '') ?? failure
}

export const kubernetesDialect = (deps: KubernetesDeps): Dialect => ({
  name: 'kubernetes',
  owns: ({ path, headers }) => OWN_PATH.test(path) || (path === '/version' && isOwnClient(headers)),
  authenticate: accountAuthenticator(() => deps.gateway.state(), deps.clock),
  impersonate: impersonator({ state: () => deps.gateway.state(), clock: deps.clock, note: deps.note }),
  errorReply: (failure, request, status) => kubernetesError(inOwnWords(failure, request), status),
  mount(routes) {
    for (const route of serverRoutes(deps)) routes.add(route)
  },
  async *lateRoutes() {
    const { allRoutes } = await import('./routes.ts')
    yield* allRoutes(deps)
  },
})
