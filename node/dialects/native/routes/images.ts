/** The route that lists images. */
import type { DialectDeps } from '../../../api/dialect.ts'
import { viewInputOf } from '../../../api/operations/view-input.ts'
import { json } from '../../../api/requests/reply.ts'
import type { Route } from '../../../api/requests/route.ts'
import type { ImageView } from '../schema/images.ts'
import { route } from './endpoint.ts'
import { listOf } from './envelope.ts'

export const imageRoutes = (deps: DialectDeps): readonly Route[] => {
  const { inventory } = deps.operations.images
  return [
    route('GET', '/images', inventory.access, async request => {
      const entries = await inventory.run(request, undefined)
      const input = viewInputOf(deps)
      const views = entries.map(
        ({ name, createdAtMs, ...rest }): ImageView => ({
          name: name ?? rest.id,
          ...rest,
          createdAt: new Date(createdAtMs).toISOString(),
          ageMs: Math.max(0, input.nowMs - createdAtMs),
        }),
      )
      return json(listOf(input, views))
    }),
  ]
}
