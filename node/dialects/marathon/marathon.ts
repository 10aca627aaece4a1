/** Marathon's API, as version 1.11 has it: apps and groups are workloads. */

import type { Dialect, DialectDeps } from '../../api/dialect.ts'
import type { JsonMap } from '../../api/manifests/json.ts'
import { InvalidDocument } from '../../api/manifests/shared-workload.ts'
import { json } from '../../api/requests/reply.ts'
import type { RequestHead, Route } from '../../api/requests/route.ts'
import type { Failure } from '../../diagnostics/errors.ts'

const PATHS = /^\/(?:v2\/|(?:ping|help|logging)$)/

/** Prometheus has the same path, and asks for its own form. */
const asksForMetrics = ({ path, headers }: RequestHead): boolean =>
  path === '/metrics' && /^application\/json(?:;[^,]*)?$/.test(headers.accept ?? '')

export const marathonDialect = (deps: DialectDeps): Dialect => ({
  name: 'marathon',
  owns: request => PATHS.test(request.path) || asksForMetrics(request),
  mount() {},
  async *lateRoutes(): AsyncGenerator<Route> {
    const { allRoutes } = await import('./routes.ts')
    yield* allRoutes(deps)
  },
  errorReply(failure, _request, status) {
    const [body, shown] = bodyOf(failure, status)
    return json(body, shown)
  },
})

const bodyOf = (failure: Failure, status: number): readonly [JsonMap, number] => {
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
