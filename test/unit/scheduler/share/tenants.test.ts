/** How workloads map to tenants, and what each tenant uses. */
import assert from 'node:assert/strict'
import { test } from 'uvu'
import {
  restoreState,
  type ShareSettings,
  shareObjectOf,
  snapshotOf,
  tenantOf,
  tenantOfObject,
  tenantsOf,
} from '../../../../scheduler/index.ts'
import { type Act, World } from '../fixtures.ts'

const GIB = 2 ** 30
const share = (tenant: string, settings: ShareSettings): Act => ({
  type: 'object/Put',
  spec: { type: 'stored', kind: 'share', name: shareObjectOf(tenant), share: settings },
  checkIndex: null,
})
const framework = (id: string, role: string): Act => ({
  type: 'object/Put',
  spec: { type: 'stored', kind: 'framework', name: `${id}/framework`, role },
  checkIndex: null,
})
const POD = { resources: { cpuMillis: 500, memoryBytes: GIB / 4 } }

test("namespaces without settings share one tenant, and a framework's usage counts towards its role", () => {
  const world = new World()
    .init('ash')
    .ok(share('prod', { weight: 2, limit: { cpuMillis: 4_000 } }))
    .ok(framework('f-1', 'eng/dev/web'))
    .ok(framework('f-2', '*'))
    .apply({ name: 'web', count: 1 }, POD)
    .apply({ name: 'test/web', count: 1 }, POD)
    .apply({ name: 'prod/web', count: 2 }, POD)
    .apply({ name: 'f-1/tasks', count: 1 }, POD)
  world.settle()
  const { state } = world
  const of = (pods: number) => ({ cpuMillis: pods * 500, memoryBytes: (pods * GIB) / 4 })
  assert.deepEqual(tenantsOf(state), [
    { name: 'default', weight: 1, used: of(2) },
    { name: 'eng/dev/web', weight: 1, used: of(1) },
    {
      name: 'prod',
      weight: 2,
      used: of(2),
      limit: { cpuMillis: 4_000, memoryBytes: Number.POSITIVE_INFINITY },
    },
  ])
  assert.deepEqual(
    ['web', 'test/web', 'prod/web', 'f-1/tasks', 'f-2/tasks'].map(name => tenantOf(state, name)),
    ['default', 'default', 'prod', 'eng/dev/web', 'default'],
  )
})

test('a namespace and a role with the same name are one tenant', () => {
  const world = new World().init('ash')
  assert.equal(tenantOf(world.state, 'eng/web'), 'default')
  world.ok(framework('f-1', 'eng'))
  assert.equal(tenantOf(world.state, 'eng/web'), 'eng')
})

test('each tenant name maps to a distinct object', () => {
  const names = ['eng', 'eng/dev', 'eng/dev/web', 'Eng/dev', 'role:x', 'node/ash', 'ü b']
  for (const name of names) assert.equal(tenantOfObject(shareObjectOf(name)), name)
  const world = new World().init('ash')
  for (const name of names) world.ok(share(name, {}))
  assert.equal(world.state.objects.size, names.length)
})

test('invalid share settings are rejected', () => {
  const world = new World().init('ash')
  for (const settings of [
    { weight: 0 },
    { weight: Number.NaN },
    { limit: { cpuMillis: -1 } },
    { guarantee: { cpuMillis: 2 }, limit: { cpuMillis: 1 } },
  ])
    world.refused(share('eng', settings), 'E_INVALID')
})

test('cached tenant usage is correct after each pod change', () => {
  const world = new World().init('ash', 'birch').ok(share('prod', {}))
  const check = (): void => {
    const copy = restoreState(snapshotOf(world.state))
    assert.deepEqual(tenantsOf(world.state), tenantsOf(copy))
  }
  check()
  world.apply({ name: 'web', count: 3 }, POD).apply({ name: 'prod/web', count: 4 }, POD).settle()
  check()
  world.apply({ name: 'prod/web', count: 1 }, POD).settle()
  check()
  world.ok({ type: 'workload/Remove', name: 'web' }).settle()
  check()
  world.verdict('birch', 'dead').settle()
  check()
})

test.run()
