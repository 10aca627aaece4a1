/** Which volumes `docker volume prune` removes. Pruning deletes their data on all nodes. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { closeAll } from '../../../harness/api/api-cluster.ts'
import { create, type DockerCluster, startDockerCluster } from './cluster.ts'

const ANONYMOUS = 'a'.repeat(64)

let cluster: DockerCluster

test.before.each(async () => {
  cluster = await startDockerCluster()
  for (const body of [
    { Name: 'pgdata' },
    { Name: 'cache', Labels: { tier: 'low' } },
    { Name: ANONYMOUS },
    { Name: 'used' },
  ])
    assert.is((await cluster.call('/volumes/create', { method: 'POST', body })).status, 201)
  await create(cluster, 'db', { HostConfig: { Binds: ['used:/data'] } })
})

test.after.each(closeAll)

const prune = async (version: string, filters: object = {}): Promise<readonly string[]> => {
  const query = new URLSearchParams({ filters: JSON.stringify(filters) })
  const response = await cluster.call(`${version}/volumes/prune?${query}`, { method: 'POST' })
  assert.is(response.status, 200, response.text)
  return response.json<{ readonly VolumesDeleted: readonly string[] }>().VolumesDeleted
}

test('since API 1.42, only anonymous volumes are pruned', async () => {
  assert.equal(await prune('/v1.42'), [ANONYMOUS])
  assert.equal(await prune('/v1.52'), [])
})

test('a prune on an unversioned path keeps named volumes', async () => {
  assert.equal(await prune(''), [ANONYMOUS])
})

test('the filter all also prunes named volumes, unless a container mounts them', async () => {
  assert.equal(await prune('/v1.52', { all: { false: true } }), [ANONYMOUS])
  assert.equal(await prune('/v1.52', { all: { true: true } }), ['cache', 'pgdata'])
})

test('before API 1.42, all volumes that no container mounts are pruned', async () => {
  assert.equal(await prune('/v1.41'), [ANONYMOUS, 'cache', 'pgdata'])
})

test('label filters narrow the set of pruned volumes', async () => {
  assert.equal(await prune('/v1.52', { label: ['tier=low'] }), [])
  assert.equal(await prune('/v1.52', { all: ['1'], label: ['tier=low'] }), ['cache'])
  assert.equal(await prune('/v1.52', { all: ['1'], 'label!': ['tier'] }), [ANONYMOUS, 'pgdata'])
})

test.run()
