/** Pods of ordinary workloads start according to the fair shares of their namespaces. */
import assert from 'node:assert/strict'
import { test } from 'uvu'
import type { ShareSettings } from '../../../../scheduler/index.ts'
import { World } from '../fixtures.ts'

const POD = { resources: { cpuMillis: 250, memoryBytes: 0 } }
const share = (world: World, name: string, settings: ShareSettings): World =>
  world.ok({
    type: 'object/Put',
    spec: { type: 'stored', kind: 'share', name, share: settings },
    checkIndex: null,
  })
const countsOf = (world: World, ...names: string[]): readonly number[] =>
  names.map(name => world.live(name).length)

test('namespaces fill a cluster by their weights', () => {
  const world = share(new World().init('ash'), 'prod', { weight: 3 })
  world.apply({ name: 'web', count: 16 }, POD).apply({ name: 'prod/web', count: 16 }, POD).settle()
  assert.deepEqual(countsOf(world, 'web', 'prod/web'), [4, 12])
})

test('a guarantee is served first when capacity becomes free', () => {
  const world = new World().init('ash').apply({ name: 'web', count: 20 }, POD)
  world.settle()
  share(world, 'prod', { guarantee: { cpuMillis: 1_000 }, weight: 0.001 })
  world.apply({ name: 'prod/web', count: 8 }, POD).settle()
  assert.deepEqual(countsOf(world, 'web', 'prod/web'), [16, 0], 'a guarantee preempts no pod')
  world.apply({ name: 'web', count: 10 }, POD).apply({ name: 'api', count: 10 }, POD).settle()
  assert.deepEqual(countsOf(world, 'web', 'prod/web', 'api'), [10, 4, 2])
})

test('a namespace never exceeds its limit, and its pending slots give the reason', () => {
  const world = share(new World().init('ash'), 'test', { limit: { cpuMillis: 1_000 } })
  world.apply({ name: 'test/web', count: 6 }, POD).settle()
  assert.deepEqual(countsOf(world, 'test/web'), [4])
  const { pending } = world.state.workloads.get('test/web')!
  assert.deepEqual(
    pending.map(({ slot, reason }) => [slot, reason]),
    [5, 6].map(slot => [slot, 'test may have at most 1 CPU of the cluster']),
  )
  share(world, 'test', {}).settle()
  assert.deepEqual(countsOf(world, 'test/web'), [6])
})

test('an update completes in a namespace at its limit', () => {
  const world = share(new World().init('ash'), 'test', { limit: { cpuMillis: 1_000 } })
  world.apply({ name: 'test/web', count: 4 }, POD).settle()
  world.apply({ name: 'test/web', count: 4 }, { ...POD, env: { VERSION: '2' } })
  for (let round = 0; round < 20; round++) {
    world.settle()
    world.wait(30_000)
  }
  const generations = world.live('test/web').map(({ generation }) => generation)
  assert.equal(generations.length, 4)
  assert.equal(new Set(generations).size, 1, 'all pods are new')
})

test('pods that do not fit do not block other namespaces', () => {
  const world = share(new World().init('ash', 'birch'), 'prod', { weight: 9 })
  world.apply({ name: 'web', count: 3 }, { resources: { cpuMillis: 1_500, memoryBytes: 0 } }).settle()
  world.apply({ name: 'prod/large', count: 1 }, { resources: { cpuMillis: 3_000, memoryBytes: 0 } })
  world.apply({ name: 'small', count: 2 }, POD).settle()
  assert.deepEqual(countsOf(world, 'prod/large', 'small'), [0, 2])
})

test.run()
