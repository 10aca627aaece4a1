/** Replies that clients and their cleaning-up depend on: statuses and empty bodies. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { JsonMap } from '../../../../node/api/manifests/json.ts'
import { closeAll } from '../../../harness/api/api-cluster.ts'
import { spec } from '../../../harness/api/world.ts'
import { create, dockerHouse } from './house.ts'

test.after.each(closeAll)

test('docker swarm leave answers as an engine without a swarm, which clients pass over', async () => {
  const one = await dockerHouse()
  const answer = await one.call('/v1.44/swarm/leave?force=1', { method: 'POST' })
  assert.is(answer.status, 503)
  assert.match(answer.json<{ readonly message: string }>().message, 'tutti leave')
})

test('a detached exec has an empty reply', async () => {
  const one = await dockerHouse()
  one.world.apply(spec('web'))
  one.world.settle()
  const created = await one.call('/containers/web/exec', { method: 'POST', body: { Cmd: ['true'] } })
  assert.is(created.status, 201, created.text)
  const { Id } = created.json<{ readonly Id: string }>()
  const started = await one.call(`/exec/${Id}/start`, { method: 'POST', body: { Detach: true } })
  assert.equal([started.status, started.text], [200, ''])
})

test('pruned containers are counted with the space of their files', async () => {
  const one = await dockerHouse()
  const id = await create(one, 'old')
  const answer = await one.call('/containers/prune', { method: 'POST' })
  assert.equal(answer.json(), { ContainersDeleted: [id], SpaceReclaimed: 0 }, 'it has never been started')
})

test('docker update warns of what it changes, and not again of the rest', async () => {
  const one = await dockerHouse()
  await create(one, 'db', { Healthcheck: { Test: ['CMD', 'true'], StartInterval: 1e9 } })
  const update = async (body: object): Promise<unknown> =>
    (await one.call('/containers/db/update', { method: 'POST', body })).json<JsonMap>().Warnings
  assert.is(await update({ Memory: 64 * 2 ** 20 }), null)
})

test('a wish to be near a container that there is not is given up', async () => {
  const one = await dockerHouse()
  const placeFor = async (name: string, expression: string): Promise<object> => {
    await create(one, name, { Env: [`affinity:container${expression}`] })
    const { podAffinity = [], constraints } = one.world.log.state.workloads.get(name)!.spec.place
    return { podAffinity, constraints }
  }
  const anywhere = { podAffinity: [], constraints: [] }
  assert.equal(await placeFor('soft', '==~nosuch'), anywhere)
  assert.equal(await placeFor('away', '!=nosuch'), anywhere, 'every node is away from it')
  const refusal = await placeFor('hard', '==nosuch').catch(String)
  assert.match(String(refusal), 'No such container: nosuch')
})

test.run()
