/** Routes for volumes. */

import { redactOptions } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import type { DocumentReader } from '../../../api/manifests/document-reader.ts'
import { isMap, type JsonMap } from '../../../api/manifests/json.ts'
import { viewInputOf } from '../../../api/operations/view-input.ts'
import { pluginOf } from '../../../api/operations/volumes/drivers.ts'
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
  const { volumes, volumePromotions: promotions } = deps.operations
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
          ...((spec.driver ?? spec.options) === undefined
            ? {}
            : { driver: spec.driver ?? 'local', options: redactOptions(spec.driver, spec.options ?? {}) }),
          ...(spec.exclusive ? { exclusive: true } : {}),
          bytes,
          users,
          ...protectionViewOf(input, { spec, status }),
        }),
      )
      return json(listOf(input, views))
    }),
    route('POST', '/volumes', volumes.create.access, async request => {
      const fields = await readFields(request, [
        'name',
        'node',
        'shared',
        'policy',
        'driver',
        'options',
        'exclusive',
      ])
      const input = {
        name: fields.text('name'),
        on: fields.textOrNull('node'),
        isShared: fields.flag('shared'),
        policy: readPolicy(fields),
      }
      if (input.name === '') throw invalidField('name', 'name must be the name of the volume')
      const storage = {
        driver: fields.text('driver', ''),
        options: fields.textMap('options'),
        isExclusive: fields.flag('exclusive'),
      }
      if (pluginOf(storage.driver) !== undefined || Object.keys(storage.options).length > 0) {
        if (Object.keys(input.policy).length > 0)
          throw invalidField(
            'policy',
            'only a volume on the disk of a node can have backups or standby copies',
          )
        return written(await volumes.declare.run(callOf(request), { ...input, ...storage }))
      }
      if (storage.isExclusive) throw invalidField('exclusive', 'exclusive requires a driver or options')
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
    route('GET', '/volumes/:name/promote', promotions.preview.access, async (request, { name = '' }) => {
      const preview = await promotions.preview.run(callOf(request), { name, to: request.query.to ?? null })
      const { group, from, node, copy, lossMs, fencingMs, obstacle, risk } = preview
      const view = {
        volumes: group.volumes.map(({ spec }) => spec.name),
        from,
        to: node.name,
        copyId: copy.id,
        asOf: new Date(copy.asOfMs).toISOString(),
        lossMs,
        fencingMs,
        obstacle,
        risk,
      }
      return json(listOf(viewInputOf(deps), [view]))
    }),
    route('POST', '/volumes/:name/promote', promotions.promote.access, async (request, { name = '' }) => {
      const fields = await readFields(request, ['to', 'copyId', 'force'])
      const choice = { name, to: fields.textOrNull('to'), copyId: fields.textOrNull('copyId') }
      return written(
        await promotions.promote.run(callOf(request), { ...choice, isForced: fields.flag('force') }),
      )
    }),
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
