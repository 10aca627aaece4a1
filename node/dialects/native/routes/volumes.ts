/** Routes for volumes. */

import type { DialectDeps } from '../../../api/dialect.ts'
import type { DocumentReader } from '../../../api/manifests/document-reader.ts'
import { isMap, type JsonMap } from '../../../api/manifests/json.ts'
import { viewInputOf } from '../../../api/operations/view-input.ts'
import { json } from '../../../api/requests/reply.ts'
import { queryFlag, readFields } from '../../../api/requests/request.ts'
import type { Route } from '../../../api/requests/route.ts'
import { invalidField } from '../../../diagnostics/errors.ts'
import type { VolumeView } from '../schema/api.ts'
import { protectionViewOf } from '../views/volumes.ts'
import { route } from './endpoint.ts'
import { callOf, listOf, written } from './envelope.ts'

const readPolicy = (fields: DocumentReader): JsonMap => {
  const policy = fields.value('policy') ?? {}
  if (!isMap(policy)) throw invalidField('policy', 'policy must be a map, such as { "backup": "daily" }')
  return policy
}

export const volumeRoutes = (deps: DialectDeps): readonly Route[] => {
  const { volumes } = deps.operations
  return [
    route('GET', '/volumes', volumes.list.access, async request => {
      const rows = await volumes.list.run(callOf(request), undefined)
      const input = viewInputOf(deps)
      const nameOf = (id: string | null | undefined): string | null =>
        id == null ? null : (input.state.nodes.get(id as never)?.name ?? id)
      const views = rows.map(
        ({ spec, status, bytes, users }): VolumeView => ({
          name: spec.name,
          node: nameOf(spec.node),
          movingTo: nameOf(spec.movingTo ?? status?.move?.to),
          shared: spec.shared === true,
          bytes,
          users,
          ...protectionViewOf(input, { spec, status }),
        }),
      )
      return json(listOf(input, views))
    }),
    route('POST', '/volumes', volumes.create.access, async request => {
      const fields = await readFields(request, ['name', 'node', 'shared', 'policy'])
      const input = {
        name: fields.text('name'),
        on: fields.textOrNull('node'),
        isShared: fields.flag('shared'),
        policy: readPolicy(fields),
      }
      if (input.name === '') throw invalidField('name', 'name must be the name of the volume')
      return written(await volumes.create.run(callOf(request), input))
    }),
    route('POST', '/volumes/:name/policy', volumes.setPolicy.access, async (request, { name = '' }) => {
      const fields = readPolicy(await readFields(request, ['policy']))
      return written(await volumes.setPolicy.run(callOf(request), { name, fields }))
    }),
    route('POST', '/volumes/:name/move', volumes.move.access, async (request, { name = '' }) => {
      const fields = await readFields(request, ['to', 'force'])
      const input = { name, to: fields.text('to'), isForced: fields.flag('force') }
      return written(await volumes.move.run(callOf(request), input))
    }),
    route('GET', '/volumes/:name/move', volumes.readMove.access, async (request, { name = '' }) =>
      json({ name, ...(await volumes.readMove.run(callOf(request), { name })) }),
    ),
    route('GET', '/set-aside', volumes.listSetAside.access, async request => {
      const rows = await volumes.listSetAside.run(callOf(request), undefined)
      const views = rows.map(({ atMs, ...row }) => ({ ...row, at: new Date(atMs).toISOString() }))
      return json(listOf(viewInputOf(deps), views))
    }),
    route(
      'DELETE',
      '/volumes/:name/set-aside/:node/:label',
      volumes.removeSetAside.access,
      async (request, { name = '', node = '', label = '' }) =>
        written(await volumes.removeSetAside.run(callOf(request), { name, on: node, label })),
    ),
    route('DELETE', '/volumes/:name', volumes.remove.access, async (request, { name = '' }) =>
      written(await volumes.remove.run(callOf(request), { name, isForced: queryFlag(request, 'force') })),
    ),
  ]
}
