/**
 * The fleet API, which runs systemd units on a cluster.
 *
 * A service unit is stored as a document on a workload, and units/ translates the document into the workload's spec. A
 * plain `docker run` becomes a container. Any other command runs on the node, inside a generated shell script that does
 * systemd's part, so nodes need no systemd. Templates, timers and sockets run nothing themselves and are stored as
 * objects (passive-units.ts). Routes load on the first request.
 */
import type { Dialect, DialectDeps } from '../../api/dialect.ts'
import { json } from '../../api/requests/reply.ts'
import type { Route } from '../../api/requests/route.ts'

export const fleetDialect = (deps: DialectDeps): Dialect => ({
  name: 'fleet',
  owns: ({ path }) => path.startsWith('/fleet/'),
  mount() {},
  async *lateRoutes(): AsyncGenerator<Route> {
    const { fleetRoutes } = await import('./routes.ts')
    yield* fleetRoutes(deps)
  },
  errorReply({ message, why, hint, code }, _request, status) {
    // fleet clients expect status 400 for an invalid unit.
    const httpStatus = code === 'E_INVALID' ? 400 : status
    const text = [message, why, hint].filter(Boolean).join(': ')
    return json({ error: { code: httpStatus, message: text } }, httpStatus)
  },
})
