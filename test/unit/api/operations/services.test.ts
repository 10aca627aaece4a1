/** Services through the API: their backends, and external services. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { ServiceTargetView, ServiceView } from '../../../../node/dialects/native/schema/services.ts'
import { NETWORK_DEFAULT, type ServicePort } from '../../../../scheduler/index.ts'
import { type ApiCluster, bearer, closeAll, post, startApiCluster } from '../../../harness/api/api-cluster.ts'
import { ask } from '../../../harness/api/client.ts'
import { AT_MS, nodeFacts, spec } from '../../../harness/api/world.ts'

const test = suite('services')
test.after.each(closeAll)

const HTTP: ServicePort = { name: 'http', port: 80, targetPort: 80, protocol: 'tcp', nodePort: 8080 }

const startWithNetwork = async (): Promise<ApiCluster> => {
  const cluster = await startApiCluster(['ash', 'birch'])
  cluster.world.log.commit({ type: 'cluster/SetNetwork', network: NETWORK_DEFAULT, atMs: AT_MS })
  return cluster
}

const applyWeb = ({ world }: ApiCluster): void => {
  const plain = spec('web', { count: 2, service: { ports: [HTTP] } })
  const port = { name: 'http', container: 80, host: null, protocol: 'tcp' } as const
  const containers = [{ ...plain.pod.containers[0]!, ports: [port] }]
  world.apply({ ...plain, pod: { ...plain.pod, containers } })
  world.settle()
}

const listOf = async <Item>({ local }: ApiCluster, path: string): Promise<readonly Item[]> => {
  const response = await ask(local, `/tutti/v1/${path}`)
  assert.is(response.status, 200, response.text)
  return response.json<{ readonly items: readonly Item[] }>().items
}

test('a service lists its backends, with the reason for each one that is not ready', async () => {
  const cluster = await startWithNetwork()
  applyWeb(cluster)
  const [first] = [...cluster.world.log.state.pods.values()]
  cluster.world.report({ id: first!.id, health: 'unhealthy' })
  const [view] = await listOf<ServiceView>(cluster, 'services')
  assert.equal([view?.name, view?.ready, view?.wanted, view?.ports[0]?.nodePort], ['web', 1, 2, 8080])
  assert.is(view?.address, null, 'no node supports service addresses yet')
  const network = { pods: 'addresses', services: 'kernel' } as const
  cluster.world.log.commit({
    type: 'node/Update',
    node: { ...nodeFacts('birch', '127.0.0.2'), network },
    atMs: AT_MS,
  })
  assert.match((await listOf<ServiceView>(cluster, 'services'))[0]?.address ?? '', /^10\.84\./)
  const targets = await listOf<ServiceTargetView>(cluster, 'services/web')
  assert.equal(
    targets.map(({ name, isReady, reason }) => [name, isReady, reason]),
    [
      ['web.1', false, 'its health check fails'],
      ['web.2', true, null],
    ],
  )
  assert.match(targets[1]!.endpoints[0]!.address, /^127\.0\.0\.\d:20\d{3}$/, 'the pod has only a host port')
})

test('an external service is created and removed', async () => {
  const cluster = await startWithNetwork()
  const to = ['192.0.2.7:5432', '192.0.2.8:5432']
  const db = await post(cluster.local, '/services', { name: 'db', to, port: '15432:5432' })
  assert.match(db.text, 'service db created: it routes to 192.0.2.7:5432, 192.0.2.8:5432')
  assert.is((await post(cluster.local, '/services', { name: 'mail', alias: 'smtp.example.com' })).status, 200)
  const [first, second] = await listOf<ServiceView>(cluster, 'services')
  assert.equal([first?.outside, first?.ports[0]?.port, first?.ports[0]?.nodePort], [to, 5432, 15_432])
  assert.is(second?.alias, 'smtp.example.com')
  assert.is((await ask(cluster.local, '/tutti/v1/services/db', { method: 'DELETE' })).status, 200)
  assert.is((await listOf<ServiceView>(cluster, 'services')).length, 1)
})

test('an invalid external service is rejected with a hint', async () => {
  const cluster = await startWithNetwork()
  applyWeb(cluster)
  const refusalOf = async (input: object): Promise<string> =>
    (await post(cluster.local, '/services', { name: 'db', ...input })).error().message
  const to = ['192.0.2.7:80']
  assert.match(await refusalOf({ name: 'web', to }), 'there is a workload web already')
  assert.match(await refusalOf({}), 'either addresses or an alias')
  assert.match(await refusalOf({ to: ['db.example.com:5432'] }), 'for a hostname, use --alias')
  assert.match(await refusalOf({ to: ['192.0.2.7'] }), 'must be ADDRESS:PORT')
  assert.match(await refusalOf({ to, port: 'http' }), 'port must be a port')
  // The address of this test's own server.
  assert.match(await refusalOf({ to: [`127.0.0.1:${cluster.remote.port}`] }), 'is a loopback address')
  assert.match(await refusalOf({ to: ['10.84.1.1:80'] }), "the cluster's own network")
  const removal = await ask(cluster.local, '/tutti/v1/services/web', { method: 'DELETE' })
  assert.match(removal.text, 'tutti rm web')
})

test('a namespaced token creates and lists services only in its namespace', async () => {
  const cluster = await startWithNetwork()
  applyWeb(cluster)
  const shop = bearer(await cluster.tokenFor('operator', { namespace: 'shop' }))
  const body = { name: 'db', to: ['192.0.2.7:5432'] }
  assert.is((await ask(cluster.remote, '/tutti/v1/services', { ...shop, method: 'POST', body })).status, 200)
  const seen = await ask(cluster.remote, '/tutti/v1/services', shop)
  assert.equal(
    seen.json<{ readonly items: readonly ServiceView[] }>().items.map(({ name }) => name),
    ['shop/db'],
  )
  const other = bearer(await cluster.tokenFor('viewer', { namespace: 'test' }))
  for (const [name, status] of [
    ['shop%2Fdb', 403],
    ['db', 404],
  ] as const)
    assert.is((await ask(cluster.remote, `/tutti/v1/services/${name}`, other)).status, status)
})

test.run()
