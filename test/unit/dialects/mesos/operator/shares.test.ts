/** Weights and quotas of roles. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type JsonMap, mapOf } from '../../../../../node/api/manifests/json.ts'
import { operatorWorld } from './world.ts'

const cpus = (value: number): JsonMap => ({ cpus: { value } })
const quotas = (...quota_configs: readonly JsonMap[]): JsonMap => ({ update_quota: { quota_configs } })

const start = async () => {
  const cluster = await operatorWorld()
  const configs = async () => mapOf((await cluster.call('GET_QUOTA')).get_quota, 'status').configs ?? []
  const refusal = (type: string, more: JsonMap): Promise<string> =>
    cluster.call(type, more).then(
      () => 'none',
      thrown => (thrown as Error).message,
    )
  return { ...cluster, configs, refusal }
}

test('role weights are set and returned by calls and legacy endpoints', async () => {
  const { call, get } = await start()
  await call('UPDATE_WEIGHTS', { update_weights: { weight_infos: [{ role: 'eng', weight: 2 }] } })
  assert.equal((await call('GET_WEIGHTS')).get_weights, { weight_infos: [{ weight: 2, role: 'eng' }] })
  assert.equal(await get('/weights'), [{ role: 'eng', weight: 2 }])
  const roles = (await get('/roles')).roles as readonly JsonMap[]
  assert.equal(
    roles.map(({ name, weight, frameworks }) => [name, weight, frameworks]),
    [
      ['*', 1, []],
      ['eng', 2, ['f1']],
    ],
  )
})

test('a quota replaces the previous one, and an empty quota removes it', async () => {
  const { call, configs } = await start()
  await call('UPDATE_QUOTA', quotas({ role: 'eng', guarantees: cpus(1), limits: cpus(2) }))
  assert.equal(await configs(), [{ role: 'eng', guarantees: cpus(1), limits: cpus(2) }])
  await call('UPDATE_QUOTA', quotas({ role: 'eng', limits: { mem: { value: 64 } } }))
  assert.equal(await configs(), [{ role: 'eng', limits: { mem: { value: 64 } } }])
  await call('UPDATE_QUOTA', quotas({ role: 'eng' }))
  assert.equal(await configs(), [])
})

test('several quotas are updated atomically', async () => {
  const { call, configs, refusal } = await start()
  const wrong = quotas({ role: 'eng', guarantees: cpus(1) }, { role: 'ops', guarantees: cpus(100) })
  assert.match(await refusal('UPDATE_QUOTA', wrong), /cannot guarantee/)
  assert.equal(await configs(), [])
  // The cluster has 8 CPUs.
  await call('UPDATE_QUOTA', quotas({ role: 'eng', guarantees: cpus(6) }))
  await call(
    'UPDATE_QUOTA',
    quotas({ role: 'ops', guarantees: cpus(6) }, { role: 'eng', guarantees: cpus(1) }),
  )
  assert.is(((await configs()) as readonly unknown[]).length, 2)
})

test("a guarantee above the cluster's capacity is accepted with force", async () => {
  const { call, configs } = await start()
  await call('UPDATE_QUOTA', {
    update_quota: { force: true, quota_configs: [{ role: 'eng', guarantees: cpus(100) }] },
  })
  assert.equal(await configs(), [{ role: 'eng', guarantees: cpus(100) }])
})

test('an invalid quota is rejected', async () => {
  const { refusal } = await start()
  const above = quotas({ role: 'eng', guarantees: cpus(2), limits: cpus(1) })
  assert.match(await refusal('UPDATE_QUOTA', above), /more than its limit/)
  const disk = quotas({ role: 'eng', limits: { disk: { value: 10 } } })
  assert.match(await refusal('UPDATE_QUOTA', disk), /has disk/)
})

test('the legacy SET_QUOTA sets a quota only once, and REMOVE_QUOTA removes it', async () => {
  const { call, configs, refusal } = await start()
  const guarantee = [{ name: 'cpus', type: 'SCALAR', scalar: { value: 1 } }]
  const set = { set_quota: { quota_request: { role: 'eng', guarantee } } }
  await call('SET_QUOTA', set)
  assert.equal(await configs(), [{ role: 'eng', guarantees: cpus(1), limits: cpus(1) }])
  assert.match(await refusal('SET_QUOTA', set), /has a quota already/)
  await call('REMOVE_QUOTA', { remove_quota: { role: 'eng' } })
  assert.equal(await configs(), [])
  assert.match(await refusal('REMOVE_QUOTA', { remove_quota: { role: 'eng' } }), /has no quota/)
})

test.run()
