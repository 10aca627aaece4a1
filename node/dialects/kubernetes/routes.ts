/**
 * Generates all routes except version and health. This loads the kinds, which are most of this API's code. Modules are
 * imported in steps, yielding in between, so that the node's other work is not delayed.
 */
import type { Route } from '../../api/requests/route.ts'
import type { KubernetesDeps } from './core/kind.ts'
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
