/**
 * Compose services are pinned to the node of their host folders, and a namespace-scoped token can deploy its project.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { NodeId } from '../../../scheduler/index.ts'
import { closeAll } from '../../harness/api/api-cluster.ts'
import { AT_MS } from '../../harness/api/world.ts'
import { startShop, webWith } from './deploys.ts'

test.after.each(closeAll)

const NOTES = webWith('/srv/notes:/data')
const TWO = 'web: { image: a }\ndb: { image: b }'

test('a writable host folder pins its service across drains, node deaths, removals and redeploys', async () => {
  const shop = await startShop()
  const output = await shop.apply(`${NOTES}\nbackup: { image: a, volumes: ["/srv:/srv:ro"] }`, [
    'host-mounts',
  ])
  const [node = ''] = shop.nodesOf('web')
  const other = node === 'ash' ? 'birch' : 'ash'
  assert.match(output, `shop/web runs on node ${node}: it mounts /srv/notes there`)
  assert.equal(shop.nodesOf('backup'), [node])
  const before = shop.podIdsOf('web')
  for (const place of ['laptop', other] as const) await shop.apply(NOTES, place)
  assert.equal(shop.podIdsOf('web'), before)
  const id = `peer-${node}` as NodeId
  shop.world.log.commit({ type: 'node/Drain', id, atMs: AT_MS })
  await shop.apply(NOTES)
  assert.not.ok(shop.nodesOf('web').includes(other), 'the service does not move to the other node')
  shop.world.log.commit({ type: 'node/Verdict', id, state: 'dead', reason: 'silent', atMs: AT_MS })
  await shop.client.remove('shop/web')
  await shop.client.remove('shop/backup')
  await shop.apply(NOTES, other)
  assert.equal(shop.nodesOf('web'), [])
})

test('a single-replica service is never rebalanced, and one from an earlier version keeps its pod', async () => {
  const shop = await startShop()
  const services = 'web: { image: a }\napi: { image: b, deploy: { replicas: 2 } }'
  await shop.apply(services)
  const spec = shop.specOf('web')
  const { rebalance, ...place } = spec.place
  assert.equal([rebalance, shop.specOf('api').place.rebalance], [false, undefined])
  shop.world.apply({ ...spec, place })
  const before = shop.podIdsOf('web')
  await shop.apply(services)
  assert.equal([shop.podIdsOf('web'), shop.specOf('web').place.rebalance], [before, false])
})

test('a service that an earlier version left unpinned is pinned where it runs', async () => {
  const shop = await startShop()
  await shop.apply(NOTES, 'birch')
  const spec = shop.specOf('web')
  shop.world.apply({ ...spec, place: { ...spec.place, constraints: [] } })
  await shop.client.removeConfig('config', 'shop/compose.host-paths')
  const before = shop.podIdsOf('web')
  await shop.apply(NOTES, 'ash')
  assert.equal([shop.podIdsOf('web'), shop.specOf('web').place.constraints[0]?.values], [before, ['birch']])
})

test('placement constraints choose the node of a host folder, and naming a node moves the service', async () => {
  const shop = await startShop()
  const placed = (constraint: string) =>
    NOTES.replace(/ }$/, `, deploy: { placement: { constraints: [${constraint}] } } }`)
  await shop.apply(placed('node.hostname != ash'), 'ash')
  assert.equal(shop.specOf('web').place.constraints.at(-1)?.values, ['birch'])
  await shop.apply(placed('node.hostname == ash'))
  await shop.apply(NOTES)
  assert.equal(shop.nodesOf('web'), ['ash'])
})

test('read-only and system paths do not pin a service deployed from a laptop', async () => {
  const shop = await startShop()
  await shop.apply(webWith('/etc/ssl:/etc/ssl:ro', '/etc/localtime:/etc/localtime', '/run/docker.sock:/sock'))
  assert.equal(shop.specOf('web').place.constraints, [])
})

test('a namespace-scoped token deploys several services, colocated only if name resolution requires it', async () => {
  const shop = await startShop()
  await shop.apply(TWO, [])
  assert.equal(shop.specOf('web').place.constraints, [])
  const plain = await startShop(null)
  assert.match(await plain.apply(TWO, []), 'services find each other by name on one node')
  assert.equal(plain.nodesOf('web'), plain.nodesOf('db'))
})

test('an internal network is rejected, or its pods stay pending, if no node can enforce it', async () => {
  const shop = await startShop({ pods: 'addresses', services: 'proxy' })
  const file = 'db: { image: a, networks: [back] }'
  const networks = 'networks: { back: { internal: true } }'
  assert.match(
    await shop.refusalOf(`${file}\n---\n${networks}`),
    'no node can keep shop/db in an internal network',
  )
  await shop.apply(`${file}\n---\n${networks}`, [])
  assert.match(
    (await shop.client.workload('shop/db')).pending[0]?.reason ?? '',
    'cannot enforce an internal network',
  )
})

test('a network that a Docker client created as internal is internal for every workload in it', async () => {
  const shop = await startShop()
  await shop.docker.must('POST', '/networks/create', { Name: 'inside', Internal: true })
  const TaskTemplate = { ContainerSpec: { Image: 'a' }, Networks: [{ Target: 'inside' }] }
  await shop.docker.must('POST', '/services/create', { Name: 'task', TaskTemplate })
  await shop.client.apply({
    spec: { name: 'job', pod: { networks: ['inside'], containers: [{ image: 'a' }] } },
  })
  for (const name of ['task', 'job'])
    assert.equal((await shop.client.workload(name)).spec.networks, [
      { name: 'inside', aliases: [], internal: true },
    ])
})

test('if the cluster rejects one service, no other service or config is written', async () => {
  const shop = await startShop()
  shop.write({ 'a.conf': 'a' })
  const file = `${webWith('./a.conf:/a.conf')}\nagent: { image: a, privileged: true, depends_on: [web] }`
  assert.match(await shop.refusalOf(file, []), 'privileged')
  assert.equal([await shop.client.workloads(), await shop.client.configs()], [[], []])
  await shop.apply('web: { image: a, depends_on: [db] }\ndb: { image: b }')
  await shop.apply('web: { image: a }\ndb: { image: b, depends_on: [web] }')
})

test('a GPU requires the host-mounts permission and a node with the label gpu', async () => {
  const shop = await startShop()
  const file = 'web: { image: a, gpus: all }'
  assert.match(await shop.refusalOf(file, []), 'DeviceRequests')
  assert.match(await shop.apply(file), 'give nodes with GPUs the label gpu')
  shop.world.log.commit({
    type: 'node/Set',
    id: 'peer-birch' as NodeId,
    labels: { gpu: 'a100' },
    atMs: AT_MS,
  })
  await shop.apply(file)
  assert.equal(shop.nodesOf('web'), ['birch'])
})

test.run()
