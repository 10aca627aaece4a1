/** A request to Marathon or Chronos changes what it names, and nothing else. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { allObjects } from '../../../../scheduler/state/object-table.ts'
import { closeAll } from '../../../harness/api/api-cluster.ts'
import { AT_MS, spec } from '../../../harness/api/world.ts'
import { expectStatus, startMarathon } from './marathon-api.ts'

const test = suite('scope of Marathon and Chronos writes')
test.after.each(closeAll)

const app = (id: string, fields: object = {}) => ({ id, cmd: 'sleep 99', ...fields })
const JOB = { command: 'true', schedule: 'R/2099-01-01T00:00:00Z/P1D' }
const SHOP = {
  apps: [app('web')],
  groups: [{ id: 'db', apps: [app('main')], groups: [{ id: 'old', apps: [app('copy')] }] }],
}

test('a group update keeps the apps or subgroups whose list is absent, at every level', async () => {
  const { put, names } = await startMarathon()
  const all = ['shop/db.main', 'shop/db.old.copy', 'shop/web']
  const cases: readonly (readonly [update: object, left: readonly string[]])[] = [
    [{ apps: [app('web', { mem: 9 })] }, all],
    [{ apps: [app('web')], groups: null }, all],
    [{ groups: [{ id: 'db' }] }, all],
    [{ groups: [{ id: 'db/old' }] }, all],
    [{ groups: [{ id: 'db', apps: [] }] }, ['shop/db.old.copy', 'shop/web']],
    [{ groups: [{ id: 'db', groups: [] }] }, ['shop/db.main', 'shop/web']],
    [{ apps: [] }, ['shop/db.main', 'shop/db.old.copy']],
    [{ groups: [] }, ['shop/web']],
  ]
  for (const [update, left] of cases) {
    await put('/v2/groups/shop', SHOP)
    await put('/v2/groups/shop', update)
    assert.equal(names(), left, JSON.stringify(update))
  }
})

test('a group update never removes the workloads of other clients', async () => {
  const { put, names, world } = await startMarathon()
  for (const name of ['native', 'shop/native']) world.apply(spec(name))
  await put('/v2/groups/shop', SHOP)
  await put('/v2/groups', { apps: [], groups: [] })
  assert.equal(names(), ['native', 'shop/native'])
})

test('the id in a group update selects the group, and must be within the request path', async () => {
  const { put, names, admin } = await startMarathon()
  await put('/v2/apps/top', app('top'))
  await put('/v2/groups', { id: '/shop', apps: [app('web')] })
  await put('/v2/groups/shop', { id: 'shop', apps: [app('web')] })
  for (const body of [{ id: '/other', apps: [] }, { groups: [{ id: '/other', apps: [app('a')] }] }])
    expectStatus(await admin('PUT', '/v2/groups/shop?force=true', body), 422)
  assert.equal(names(), ['shop/web', 'top'])
})

test('a group update by a namespace-scoped token keeps the apps that it lists by relative id', async () => {
  const { operator, names } = await startMarathon()
  const blue = await operator({ namespace: 'blue' })
  for (const mem of [8, 9])
    expectStatus(await blue('PUT', '/v2/groups?force=true', { apps: [app('web', { mem })], groups: [] }), 200)
  assert.equal(names(), ['blue/web'])
})

test('an id never resolves to another app, pod or job with the same workload name', async () => {
  const { put, admin, state } = await startMarathon()
  const pod = (id: string) => ({ id, containers: [{ name: 'one', image: { id: 'one:1' } }] })
  await put('/v2/apps/zz/b/c', app('/zz/b/c'))
  await put('/v2/apps/web', app('/web'))
  expectStatus(await admin('POST', '/v2/pods', pod('/zz/p/q')), 201)
  expectStatus(await admin('POST', '/v1/scheduler/iso8601', { ...JOB, name: 'a b' }), 204)
  expectStatus(await admin('POST', '/v1/scheduler/iso8601', { ...JOB, name: 'sums' }), 204)
  const before = [...state.workloads.values()]
  const other = { cmd: 'other' }
  for (const [method, path, body, status] of [
    ['PUT', '/v2/apps/zz/b.c', other, 409],
    ['PUT', '/v2/apps', [app('/zz/b.c')], 409],
    ['PUT', '/v2/apps', [app('/yy/b.c'), app('/yy/b/c')], 409],
    ['PUT', '/v2/groups/zz', { apps: [app('b.c')] }, 409],
    ['GET', '/v2/apps/zz/b.c', undefined, 404],
    ['DELETE', '/v2/apps/zz/b.c', undefined, 404],
    ['DELETE', '/v2/apps/default/web', undefined, 404],
    ['PUT', '/v2/apps/zz/p/q', other, 409],
    ['PUT', '/v2/apps/sums', other, 409],
    ['PUT', '/v2/pods/zz/p.q', pod('/zz/p.q'), 404],
    ['DELETE', '/v2/pods/zz/p.q', undefined, 404],
    ['POST', '/v1/scheduler/iso8601', { ...JOB, name: 'web' }, 409],
    ['DELETE', '/v1/scheduler/job/a%23b', undefined, 404],
  ] as const)
    assert.is((await admin(method, `${path}?force=true`, body)).status, status, `${method} ${path}`)
  assert.equal([...state.workloads.values()], before)
})

test('DELETE on the status or the versions of a pod does not delete the pod', async () => {
  const { admin, names } = await startMarathon()
  const pod = { id: '/pair', containers: [{ name: 'one', image: { id: 'one:1' } }] }
  expectStatus(await admin('POST', '/v2/pods', pod), 201)
  for (const part of ['::status', '::versions', '::versions/2026-01-01T00:00:00.000Z'])
    expectStatus(await admin('DELETE', `/v2/pods/pair${part}?force=true`), 404)
  assert.equal(names(), ['pair'])
})

test('task statistics count a task as healthy only if its health check passes', async () => {
  const { put, admin, world } = await startMarathon()
  await put('/v2/apps/web', app('/web', { instances: 2 }))
  world.settle()
  const { app: shown } = (await admin('GET', '/v2/apps/web?embed=app.taskStats')).json<{
    app: { taskStats: object }
  }>()
  const counts = { staged: 0, running: 2, healthy: 0, unhealthy: 0 }
  assert.equal(shown.taskStats, { totalSummary: { stats: { counts } } })
})

test('a namespace-scoped token updates and deletes its job by the original job name', async () => {
  const { operator, names } = await startMarathon()
  const blue = await operator({ namespace: 'blue' })
  for (const mem of [8, 9])
    expectStatus(await blue('POST', '/v1/scheduler/iso8601', { ...JOB, name: 'a b', mem }), 204)
  expectStatus(await blue('DELETE', '/v1/scheduler/job/a%20b'), 204)
  assert.equal(names(), [])
})

test('force succeeds when the overridden deployment finishes concurrently', async () => {
  const { put, admin, names, state, world, consensus } = await startMarathon()
  await put('/v2/apps/web', app('web'))
  const { submit } = consensus
  consensus.submit = (command, options) => {
    consensus.submit = submit
    const [key = ''] = [...allObjects(state).keys()].filter(each => each.startsWith('deployment/'))
    world.log.commit({ type: 'object/Remove', key, checkIndex: null, atMs: AT_MS })
    return submit(command, options)
  }
  expectStatus(await admin('DELETE', '/v2/apps/web?force=true'), 200)
  assert.equal(names(), [])
})

test('force overrides a deployment of any caller, and leaves other namespaces locked', async () => {
  const { put, admin, operator, names } = await startMarathon()
  const blue = await operator({ namespace: 'blue' })
  expectStatus(await blue('POST', '/v2/apps', app('/blue/one')), 201)
  expectStatus(await admin('DELETE', '/v2/apps/blue/one?force=true'), 200)
  await put('/v2/apps', [app('/blue/two'), app('/red/two')])
  expectStatus(await blue('DELETE', '/v2/apps/blue/two?force=true'), 200)
  assert.equal(names(), ['red/two'])
  expectStatus(await admin('DELETE', '/v2/apps/red/two'), 409)
  const { deploymentId } = (await put('/v2/apps/blue/three', app('three'))).json<{ deploymentId: string }>()
  expectStatus(await blue('DELETE', `/v2/deployments/${deploymentId}?force=true`), 202)
})

test('force resumes the apps that waited for their step of the overridden deployment', async () => {
  const { put, state } = await startMarathon()
  for (const mem of [8, 9])
    await put('/v2/groups/shop', { apps: [app('db', { mem }), app('web', { mem, dependencies: ['db'] })] })
  assert.ok(state.workloads.get('shop/web')?.isPaused, 'web waits for db')
  await put('/v2/apps/shop/db', { mem: 10 })
  assert.not.ok(state.workloads.get('shop/web')?.isPaused, 'web is resumed')
})

test.run()
