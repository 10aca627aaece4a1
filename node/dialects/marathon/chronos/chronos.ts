/**
 * The API of Chronos 3.
 *
 * A job is stored as a document on a batch workload with a schedule, which is either an ISO 8601 repeating interval or
 * a list of parent jobs. Tutti's own scheduler starts the runs. Jobs share their volume, download and constraint syntax
 * with Marathon (../settings/). Routes load on the first request.
 */
import type { Dialect, DialectDeps } from '../../../api/dialect.ts'
import { json } from '../../../api/requests/reply.ts'
import type { Route } from '../../../api/requests/route.ts'

const PATHS = /^\/(?:v1\/)?scheduler\/|^\/(?:leader|isMaster)$/

export const chronosDialect = (deps: DialectDeps): Dialect => ({
  name: 'chronos',
  owns: ({ path }) => PATHS.test(path),
  mount() {},
  async *lateRoutes(): AsyncGenerator<Route> {
    const { jobRoutes } = await import('./routes.ts')
    yield* jobRoutes(deps)
  },
  errorReply: ({ message, why, hint }, _request, status) =>
    json({ message: [message, why, hint].filter(Boolean).join(': ') }, status),
})
