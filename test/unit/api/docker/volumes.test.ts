/** Which volumes `docker volume prune` removes. Their data is gone then, on all nodes. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { closeAll } from '../../../harness/api/api-cluster.ts'
import { create, type DockerHouse, dockerHouse } from './house.ts'

const UNNAMED = 'a'.repeat(64)

let one: DockerHouse

test.before.each(async () => {
  one = await dockerHouse()
  for (const body of [
    { Name: 'pgdata' },
    { Name: 'cache', Labels: { tier: 'low' } },
    { Name: UNNAMED },
    { Name: 'used' },
  ])
    assert.is((await one.call('/volumes/create', { method: 'POST', body })).status, 201)
  await create(one, 'db', { HostConfig: { Binds: ['used:/data'] } })
})

test.after.each(closeAll)

const prune = async (version: string, filters: object = {}): Promise<readonly string[]> => {
  const query = new URLSearchParams({ filters: JSON.stringify(filters) })
  const answer = await one.call(`${version}/volumes/prune?${query}`, { method: 'POST' })
  assert.is(answer.status, 200, answer.text)
  return answer.json<{ readonly VolumesDeleted: readonly string[] }>().VolumesDeleted
}

test('since API 1.42, only volumes without a name are pruned', async () => {
  assert.equal(await prune('/v1.42'), [UNNAMED])
  assert.equal(await prune('/v1.52'), [])
})

test('a path without a version keeps volumes with a name', async () => {
  assert.equal(await prune(''), [UNNAMED])
})

test('the filter all takes those with a name, too, unless a container mounts them', async () => {
  assert.equal(await prune('/v1.52', { all: { false: true } }), [UNNAMED])
  assert.equal(await prune('/v1.52', { all: { true: true } }), ['cache', 'pgdata'])
})

test('before API 1.42, all volumes that no container mounts are pruned', async () => {
  assert.equal(await prune('/v1.41'), [UNNAMED, 'cache', 'pgdata'])
})

test('labels choose among the volumes that would be pruned', async () => {
  assert.equal(await prune('/v1.52', { label: ['tier=low'] }), [])
  assert.equal(await prune('/v1.52', { all: ['1'], label: ['tier=low'] }), ['cache'])
  assert.equal(await prune('/v1.52', { all: ['1'], 'label!': ['tier'] }), [UNNAMED, 'pgdata'])
})

test.run()
