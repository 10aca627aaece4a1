/**
 * The API of Marathon 1.11.
 *
 * An app or pod is stored as a document on a workload, and is translated into the workload's spec (apps/, pods/ and
 * their common settings/). Tasks are Tutti pods, and groups are prefixes of app ids (views/, routes/). Writes run as
 * deployments, which change their workloads atomically and lock them, while the leader rolls them out in dependency
 * order (deployments/). Routes load on the first request, so that a node without Marathon clients does not pay for
 * them.
 */

import type { Dialect, DialectDeps } from '../../api/dialect.ts'
import type { JsonMap } from '../../api/manifests/json.ts'
import { InvalidDocument } from '../../api/manifests/shared-workload.ts'
import { json } from '../../api/requests/reply.ts'
import type { RequestHead, Route } from '../../api/requests/route.ts'
import type { Failure } from '../../diagnostics/errors.ts'

const PATHS = /^\/(?:v2\/|(?:ping|help|logging)$)/

/** Prometheus scrapes the same path, so only requests that accept nothing but JSON are Marathon's. */
const isMetricsRequest = ({ path, headers }: RequestHead): boolean =>
  path === '/metrics' && /^application\/json(?:;[^,]*)?$/.test(headers.accept ?? '')

export const marathonDialect = (deps: DialectDeps): Dialect => ({
  name: 'marathon',
  owns: request => PATHS.test(request.path) || isMetricsRequest(request),
  mount() {},
  async *lateRoutes(): AsyncGenerator<Route> {
    const { allRoutes } = await import('./routes/routes.ts')
    yield* allRoutes(deps)
  },
  errorReply(failure, _request, status) {
    const [body, httpStatus] = formatError(failure, status)
    return json(body, httpStatus)
  },
})

const formatError = (failure: Failure, status: number): readonly [JsonMap, number] => {
  const { message, why, hint, code, facts } = failure
  const { deployments } = facts
  if (typeof deployments === 'string')
    return [{ message, deployments: deployments.split(' ').map(id => ({ id })) }, status]
  if (code !== 'E_INVALID') return [{ message: [message, why, hint].filter(Boolean).join(': ') }, status]
  const errors = [[message, why, hint].filter(Boolean).join(': ')]
  const problems =
    failure instanceof InvalidDocument
      ? failure.problems.map(each => ({ path: `/${each.path.replaceAll('.', '/')}`, errors: [each.message] }))
      : [{ path: '/', errors }]
  return [{ message: `Object is not valid: ${errors[0]}`, details: problems }, 422]
}
