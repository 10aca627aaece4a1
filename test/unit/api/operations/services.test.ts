/** Services through the API: what is behind each, and names for what is outside the cluster. */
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

const houseWithNetwork = async (): Promise<ApiCluster> => {
  const made = await startApiCluster(['ash', 'birch'])
  made.world.log.commit({ type: 'cluster/SetNetwork', network: NETWORK_DEFAULT, atMs: AT_MS })
  return made
}

const applyWeb = ({ world }: ApiCluster): void => {
  const plain = spec('web', { count: 2, service: { ports: [HTTP] } })
  const port = { name: 'http', container: 80, host: null, protocol: 'tcp' } as const
  const containers = [{ ...plain.pod.containers[0]!, ports: [port] }]
  world.apply({ ...plain, pod: { ...plain.pod, containers } })
  world.settle()
}

const listOf = async <Item>({ local }: ApiCluster, path: string): Promise<readonly Item[]> => {
  const answer = await ask(local, `/tutti/v1/${path}`)
  assert.is(answer.status, 200, answer.text)
  return answer.json<{ readonly items: readonly Item[] }>().items
}

test('a service says which pods are behind it, and why another one is not', async () => {
  const made = await houseWithNetwork()
  applyWeb(made)
  const [first] = [...made.world.log.state.pods.values()]
  made.world.report({ id: first!.id, health: 'unhealthy' })
  const [view] = await listOf<ServiceView>(made, 'services')
  assert.equal([view?.name, view?.ready, view?.wanted, view?.ports[0]?.nodePort], ['web', 1, 2, 8080])
  assert.is(view?.address, null, 'no node has a network with such addresses')
  const network = { pods: 'addresses', services: 'kernel' } as const
  made.world.log.commit({
    type: 'node/Update',
    node: { ...nodeFacts('birch', '127.0.0.2'), network },
    atMs: AT_MS,
  })
  assert.match((await listOf<ServiceView>(made, 'services'))[0]?.address ?? '', /^10\.84\./)
  const targets = await listOf<ServiceTargetView>(made, 'services/web')
  assert.equal(
    targets.map(({ name, isReady, reason }) => [name, isReady, reason]),
    [
      ['web.1', false, 'its health check fails'],
      ['web.2', true, null],
    ],
  )
  assert.match(targets[1]!.endpoints[0]!.address, /^127\.0\.0\.\d:20\d{3}$/, 'it has only a port of its node')
})

test('a name for what is outside the cluster is created and removed', async () => {
  const made = await houseWithNetwork()
  const to = ['192.0.2.7:5432', '192.0.2.8:5432']
  const db = await post(made.local, '/services', { name: 'db', to, port: '15432:5432' })
  assert.match(db.text, 'service db created: it routes to 192.0.2.7:5432, 192.0.2.8:5432')
  assert.is((await post(made.local, '/services', { name: 'mail', alias: 'smtp.example.com' })).status, 200)
  const [first, second] = await listOf<ServiceView>(made, 'services')
  assert.equal([first?.outside, first?.ports[0]?.port, first?.ports[0]?.nodePort], [to, 5432, 15_432])
  assert.is(second?.alias, 'smtp.example.com')
  assert.is((await ask(made.local, '/tutti/v1/services/db', { method: 'DELETE' })).status, 200)
  assert.is((await listOf<ServiceView>(made, 'services')).length, 1)
})

test('what cannot be a service is refused with what to do', async () => {
  const made = await houseWithNetwork()
  applyWeb(made)
  const refusalOf = async (input: object): Promise<string> =>
    (await post(made.local, '/services', { name: 'db', ...input })).error().message
  const to = ['192.0.2.7:80']
  assert.match(await refusalOf({ name: 'web', to }), 'there is a workload web already')
  assert.match(await refusalOf({}), 'either addresses or an alias')
  assert.match(await refusalOf({ to: ['db.example.com:5432'] }), 'for a hostname, use --alias')
  assert.match(await refusalOf({ to: ['192.0.2.7'] }), 'must be ADDRESS:PORT')
  assert.match(await refusalOf({ to, port: 'http' }), 'port must be a port')
  // That of this test's own server.
  assert.match(await refusalOf({ to: [`127.0.0.1:${made.remote.port}`] }), 'is a loopback address')
  assert.match(await refusalOf({ to: ['10.84.1.1:80'] }), "the cluster's own network")
  const removal = await ask(made.local, '/tutti/v1/services/web', { method: 'DELETE' })
  assert.match(removal.text, 'tutti rm web')
})

test('a token of one namespace makes and sees services of that one only', async () => {
  const made = await houseWithNetwork()
  applyWeb(made)
  const shop = bearer(await made.tokenFor('operator', { namespace: 'shop' }))
  const body = { name: 'db', to: ['192.0.2.7:5432'] }
  assert.is((await ask(made.remote, '/tutti/v1/services', { ...shop, method: 'POST', body })).status, 200)
  const seen = await ask(made.remote, '/tutti/v1/services', shop)
  assert.equal(
    seen.json<{ readonly items: readonly ServiceView[] }>().items.map(({ name }) => name),
    ['shop/db'],
  )
  const other = bearer(await made.tokenFor('viewer', { namespace: 'test' }))
  for (const [name, status] of [
    ['shop%2Fdb', 403],
    ['db', 404],
  ] as const)
    assert.is((await ask(made.remote, `/tutti/v1/services/${name}`, other)).status, status)
})

test.run()
