/**
 * All routes but those of the server itself. With them come the kinds, which are most of this API. They are loaded in parts, with pauses,
 * because the node has other work meanwhile.
 */
import type { Route } from '../../api/requests/route.ts'
import type { KubernetesDeps } from './core/deps.ts'
import { createYielder } from './core/yielder.ts'
import { collectGarbage } from './garbage-collector.ts'
import { allKinds } from './kinds/all.ts'

export const allRoutes = async function* (deps: KubernetesDeps): AsyncGenerator<Route> {
  const pace = createYielder(deps.clock)
  const { discoveryRoutes } = await import('./discovery/routes.ts')
  await pace()
  const { openapiRoutes } = await import('./openapi/routes.ts')
  await pace()
  const { kindRoutes } = await import('./requests/routes.ts')
  await pace()
  const kinds = await allKinds(deps, pace)
  collectGarbage(deps, kinds)
  const groups = [
    () => discoveryRoutes(kinds),
    () => openapiRoutes(deps, kinds),
    ...kinds.map(kind => () => kindRoutes(deps, kind, kinds)),
  ]
  for (const routes of groups)
    for (const route of routes()) {
      yield route
      await pace()
    }
}
