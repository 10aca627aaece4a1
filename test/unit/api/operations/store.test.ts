/** The object store, as dialects use it. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { DialectFactory } from '../../../../node/api/dialect.ts'
import { OPERATOR, VIEWER } from '../../../../node/api/operations/operation.ts'
import { json } from '../../../../node/api/requests/reply.ts'
import { route } from '../../../../node/api/requests/route.ts'
import { DIALECTS } from '../../../../node/dialects/dialects.ts'
import type { KubernetesObject } from '../../../../node/dialects/kubernetes/core/object.ts'
import { defineKind } from '../../../../scheduler/index.ts'
import { allObjects } from '../../../../scheduler/state/object-table.ts'
import { type ApiCluster, bearer, closeAll, startApiCluster } from '../../../harness/api/api-cluster.ts'
import { ask } from '../../../harness/api/client.ts'
import { addWidget, REQUESTS, startWithWidgets } from '../../../harness/api/many-objects.ts'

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
  const { local, remote, world, tokenFor } = await startApiCluster(['ash'], {}, [...DIALECTS, shipsDialect])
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

/** Counts reads of the existing rows of a kind, and scans of the whole table. */
const countReadsOf = (cluster: ApiCluster, kind: string): (() => number) => {
  const table = allObjects(cluster.world.log.state)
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
    if (key.startsWith(`${kind}/`))
      for (const field of ['spec', 'owner', 'isRemoved', 'manifests', 'createdIndex']) countReads(row, field)
  for (const method of ['keys', 'values', 'entries', 'forEach', Symbol.iterator]) countReads(table, method)
  return () => readCount
}

test('requests read no object of another kind, and never scan the table', async () => {
  const cluster = await startWithWidgets(50)
  // The first use of an index builds it.
  for (const round of [0, 1]) for (const request of Object.values(REQUESTS)) await request(cluster, round)
  const readCount = countReadsOf(cluster, 'widgets')
  for (const [position, [name, request]] of Object.entries(REQUESTS).entries()) {
    addWidget(cluster, `more-${position}`)
    await request(cluster, 2)
    assert.is(readCount(), 0, name)
  }
})

test('a cascading delete reads no object but the owner and its dependents', async () => {
  const cluster = await startApiCluster()
  const core = '/api/v1/namespaces/default'
  const create = async (path: string, name: string, ownerReferences: readonly object[] = []) => {
    const { status, json } = await ask(cluster.local, path, {
      method: 'POST',
      body: { metadata: { name, ownerReferences } },
    })
    assert.is(status, 201, name)
    const { apiVersion, kind, metadata } = json() as KubernetesObject
    return { apiVersion, kind, name, uid: metadata.uid }
  }
  const cascade = async (): Promise<void> => {
    const owner = await create(`${core}/configmaps`, 'owner')
    await create(`${core}/secrets`, 'dependent', [owner])
    await ask(cluster.local, `${core}/configmaps/owner`, { method: 'DELETE' })
    assert.is((await ask(cluster.local, `${core}/secrets/dependent`)).status, 404)
  }
  const other = { apiVersion: 'example.com/v1', kind: 'Widget', name: 'other', uid: 'other' }
  for (let number = 0; number < 10; number++)
    await create('/apis/coordination.k8s.io/v1/namespaces/default/leases', `lease-${number}`, [other])
  // The first use of an index builds it.
  await cascade()
  const readCount = countReadsOf(cluster, 'leases')
  await cascade()
  assert.is(readCount(), 0)
})

test.run()
