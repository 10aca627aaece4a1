/** The object store, as dialects use it. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { DialectFactory } from '../../../../node/api/dialect.ts'
import { OPERATOR, VIEWER } from '../../../../node/api/operations/operation.ts'
import { json } from '../../../../node/api/requests/reply.ts'
import { route } from '../../../../node/api/requests/route.ts'
import { DIALECTS } from '../../../../node/dialects/dialects.ts'
import { defineKind } from '../../../../scheduler/index.ts'
import { allObjects } from '../../../../scheduler/state/object-table.ts'
import { ask } from '../../../harness/api/client.ts'
import { bearer, closeAll, house } from '../../../harness/api/house.ts'
import { addWidget, houseWithWidgets, REQUESTS } from '../../../harness/api/many-objects.ts'

test.after(closeAll)

const BERTH_KIND = defineKind<{ readonly ship: string }>('berth', 'ships')

const shipsDialect: DialectFactory = ({ operations }) => ({
  name: 'ships',
  owns: ({ path }) => path.startsWith('/ships/'),
  errorReply: ({ message }, _request, status) => json({ message }, status),
  mount(routes) {
    const berths = operations.store(BERTH_KIND)
    routes.add(
      route('GET', '/ships/berths', VIEWER, request =>
        json(berths.list(request).map(row => BERTH_KIND.documentOf(row)?.ship)),
      ),
    )
    routes.add(
      route('PUT', '/ships/berths/:name/:ship', OPERATOR, async (request, { name = '', ship = '' }) =>
        json(await berths.put(request, { name, document: { ship } })),
      ),
    )
    routes.add(
      route('DELETE', '/ships/berths/:name', OPERATOR, async (request, { name = '' }) =>
        json(await berths.remove(request, name)),
      ),
    )
  },
})

test('a dialect stores a new kind by defining it, and tenants reach only their own objects', async () => {
  const { local, remote, world, tokenFor } = await house(['ash'], {}, [...DIALECTS, shipsDialect])
  const tenant = bearer(await tokenFor('operator', { namespace: 'shop' }))
  await ask(local, '/ships/berths/north/argo', { method: 'PUT' })
  await ask(remote, '/ships/berths/north/beagle', { method: 'PUT', ...tenant })
  assert.equal((await ask(local, '/ships/berths')).json(), ['argo', 'beagle'])
  assert.equal((await ask(remote, '/ships/berths', tenant)).json(), ['beagle'])
  const { state } = world.log
  assert.equal(BERTH_KIND.read(state, 'shop/north'), { ship: 'beagle' })
  assert.is(BERTH_KIND.read(state, 'north'), BERTH_KIND.read(state, 'north'), 'a document is parsed once')
  await ask(remote, '/ships/berths/north', { method: 'DELETE', ...tenant })
  assert.equal((await ask(local, '/ships/berths')).json(), ['argo'])
})

test('requests read no object of another kind, and never walk the table', async () => {
  const one = await houseWithWidgets(50)
  // The first use of an index builds it.
  for (const round of [0, 1]) for (const request of Object.values(REQUESTS)) await request(one, round)
  const table = allObjects(one.world.log.state)
  let readCount = 0
  const countReads = (target: object, field: PropertyKey): void => {
    const value: unknown = Reflect.get(target, field)
    const get = (): unknown => {
      readCount++
      return value
    }
    Object.defineProperty(target, field, { get })
  }
  for (const [key, row] of table)
    if (key.startsWith('widgets/'))
      for (const field of ['spec', 'owner', 'isRemoved', 'manifests', 'createdIndex']) countReads(row, field)
  for (const method of ['keys', 'values', 'entries', 'forEach', Symbol.iterator]) countReads(table, method)
  for (const [position, [name, request]] of Object.entries(REQUESTS).entries()) {
    addWidget(one, `more-${position}`)
    await request(one, 2)
    assert.is(readCount, 0, name)
  }
})

test.run()
