/** `docker build --network NAME` with a network of the cluster. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { closeAll } from '../../../../harness/api/api-cluster.ts'
import { spec } from '../../../../harness/api/world.ts'
import { type DockerHouse, dockerHouse } from '../house.ts'

test.after.each(closeAll)

/** What the engine is asked for a build in the network. */
const buildIn = async (one: DockerHouse, network: string): Promise<URLSearchParams> => {
  const answer = await one.call(`/v1.44/build?networkmode=${network}`, { method: 'POST', body: '' })
  assert.is(answer.status, 200, answer.text)
  return new URLSearchParams(one.asked.find(({ path }) => path.startsWith('/build'))?.path.split('?')[1])
}

test('a build reaches the containers of its network by their names and aliases', async () => {
  const one = await dockerHouse()
  await one.call('/networks/create', { method: 'POST', body: { Name: 'shop' } })
  const { pod } = spec('db')
  one.world.apply(spec('db', { pod: { ...pod, networks: [{ name: 'shop', aliases: ['store'] }] } }))
  one.world.settle()
  const [id] = [...one.world.log.state.pods.keys()]
  one.world.report({ id: id!, address: '10.80.1.2' })
  const asked = await buildIn(one, 'shop')
  assert.is(asked.get('networkmode'), 'default')
  assert.equal(asked.getAll('extrahosts'), ['db.1:10.80.1.2', 'store:10.80.1.2'])
})

test('a network that the engine has for its pods is the one of the build', async () => {
  const one = await dockerHouse()
  await one.call('/networks/create', { method: 'POST', body: { Name: 'in-engine' } })
  assert.is((await buildIn(one, 'in-engine')).get('networkmode'), 'tutti-c1-in-engine')
})

test('networks of the engine are passed on, and unknown ones are refused', async () => {
  const one = await dockerHouse()
  assert.is((await buildIn(one, 'none')).get('networkmode'), 'none')
  const answer = await one.call('/build?networkmode=nosuch', { method: 'POST', body: '' })
  assert.equal([answer.status, answer.json()], [404, { message: 'network nosuch not found' }])
})

test.run()
