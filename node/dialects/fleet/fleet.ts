/** The API of fleet: units of systemd are workloads. */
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
    // Clients know no other status for a wrong unit.
    const shown = code === 'E_INVALID' ? 400 : status
    return json({ error: { code: shown, message: [message, why, hint].filter(Boolean).join(': ') } }, shown)
  },
})
