/** Status codes and empty bodies that clients and their cleanup code depend on. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { JsonMap } from '../../../../node/api/manifests/json.ts'
import { closeAll } from '../../../harness/api/api-cluster.ts'
import { spec } from '../../../harness/api/world.ts'
import { create, startDockerCluster } from './cluster.ts'

test.after.each(closeAll)

test('docker swarm leave returns 503 like an engine outside a swarm, which clients ignore', async () => {
  const cluster = await startDockerCluster()
  const response = await cluster.call('/v1.44/swarm/leave?force=1', { method: 'POST' })
  assert.is(response.status, 503)
  assert.match(response.json<{ readonly message: string }>().message, 'tutti leave')
})

test('a detached exec has an empty response body', async () => {
  const cluster = await startDockerCluster()
  cluster.world.apply(spec('web'))
  cluster.world.settle()
  const created = await cluster.call('/containers/web/exec', { method: 'POST', body: { Cmd: ['true'] } })
  assert.is(created.status, 201, created.text)
  const { Id } = created.json<{ readonly Id: string }>()
  const started = await cluster.call(`/exec/${Id}/start`, { method: 'POST', body: { Detach: true } })
  assert.equal([started.status, started.text], [200, ''])
})

test('container prune reports the deleted containers and the reclaimed space', async () => {
  const cluster = await startDockerCluster()
  const id = await create(cluster, 'old')
  const response = await cluster.call('/containers/prune', { method: 'POST' })
  assert.equal(response.json(), { ContainersDeleted: [id], SpaceReclaimed: 0 }, 'it has never been started')
})

test('docker update does not repeat warnings about unchanged settings', async () => {
  const cluster = await startDockerCluster()
  await create(cluster, 'db', { Healthcheck: { Test: ['CMD', 'true'], StartInterval: 1e9 } })
  const update = async (body: object): Promise<unknown> =>
    (await cluster.call('/containers/db/update', { method: 'POST', body })).json<JsonMap>().Warnings
  assert.is(await update({ Memory: 64 * 2 ** 20 }), null)
})

test('an affinity to a nonexistent container is dropped if soft or negated, and rejected otherwise', async () => {
  const cluster = await startDockerCluster()
  const placeFor = async (name: string, expression: string): Promise<object> => {
    await create(cluster, name, { Env: [`affinity:container${expression}`] })
    const { podAffinity = [], constraints } = cluster.world.log.state.workloads.get(name)!.spec.place
    return { podAffinity, constraints }
  }
  const anywhere = { podAffinity: [], constraints: [] }
  assert.equal(await placeFor('soft', '==~nosuch'), anywhere)
  assert.equal(await placeFor('away', '!=nosuch'), anywhere, 'every node satisfies the anti-affinity')
  const refusal = await placeFor('hard', '==nosuch').catch(String)
  assert.match(String(refusal), 'No such container: nosuch')
})

test.run()
