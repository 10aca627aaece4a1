/** The API of Chronos, as version 3 has it: jobs are workloads with a schedule. */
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
