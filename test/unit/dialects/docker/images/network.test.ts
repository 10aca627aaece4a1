/** `docker build --network NAME` with a cluster network. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { closeAll } from '../../../../harness/api/api-cluster.ts'
import { spec } from '../../../../harness/api/world.ts'
import { type DockerCluster, startDockerCluster } from '../cluster.ts'

test.after.each(closeAll)

/** Builds in the network, and returns the query that the engine received. */
const buildIn = async (cluster: DockerCluster, network: string): Promise<URLSearchParams> => {
  const response = await cluster.call(`/v1.44/build?networkmode=${network}`, { method: 'POST', body: '' })
  assert.is(response.status, 200, response.text)
  return new URLSearchParams(
    cluster.engineRequests.find(({ path }) => path.startsWith('/build'))?.path.split('?')[1],
  )
}

test('a build resolves the containers of its network by name and alias', async () => {
  const cluster = await startDockerCluster()
  await cluster.call('/networks/create', { method: 'POST', body: { Name: 'shop' } })
  const { pod } = spec('db')
  cluster.world.apply(spec('db', { pod: { ...pod, networks: [{ name: 'shop', aliases: ['store'] }] } }))
  cluster.world.settle()
  const [id] = [...cluster.world.log.state.pods.keys()]
  cluster.world.report({ id: id!, address: '10.80.1.2' })
  const query = await buildIn(cluster, 'shop')
  assert.is(query.get('networkmode'), 'default')
  assert.equal(query.getAll('extrahosts'), ['db.1:10.80.1.2', 'store:10.80.1.2'])
})

test("a build uses the engine's network for the cluster network, if one exists", async () => {
  const cluster = await startDockerCluster()
  await cluster.call('/networks/create', { method: 'POST', body: { Name: 'in-engine' } })
  assert.is((await buildIn(cluster, 'in-engine')).get('networkmode'), 'tutti-c1-in-engine')
})

test("the engine's built-in networks are passed through, and unknown ones are rejected", async () => {
  const cluster = await startDockerCluster()
  assert.is((await buildIn(cluster, 'none')).get('networkmode'), 'none')
  const response = await cluster.call('/build?networkmode=nosuch', { method: 'POST', body: '' })
  assert.equal([response.status, response.json()], [404, { message: 'network nosuch not found' }])
})

test.run()
