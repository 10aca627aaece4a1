/** Updates and drains in which there is no capacity for a replacement beside the old pod. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { WorkloadSpec } from '../../../../scheduler/index.ts'
import { constraint, id, nodeFacts, World } from '../fixtures.ts'

const startFirst = { parallelism: 1, order: 'start-first' } as const
const onePerNode: Partial<WorkloadSpec> = {
  update: startFirst,
  place: { strategy: 'spread', constraints: [], spread: [], maxPerNode: 1 },
}
const fixedPort = { ports: [{ name: 'http', container: 80, host: 8080, protocol: 'tcp' }] } as const

const leastRunning = (world: World): number => {
  let least = Number.POSITIVE_INFINITY
  for (let round = 0; round < 100; round++) {
    world.step()
    world.obey()
    least = Math.min(least, world.running().length)
    world.wait(500)
  }
  return least
}

for (const [what, facts, one] of [
  ['one pod per node', onePerNode, {}],
  ['a fixed port', { update: startFirst }, fixedPort],
] as const)
  test(`with ${what}, a start-first update falls back to stopping each old pod first`, () => {
    const world = new World().init('ash', 'birch', 'cedar').apply(facts, one).settle()
    world.apply(facts, { ...one, image: 'new' })
    assert.is(leastRunning(world), 2)
    assert.equal(
      world.running().map(({ generation }) => generation),
      [2, 2, 2],
    )
    assert.equal(world.state.workloads.get('web')!.pending, [])
  })

for (const order of ['stop-first', 'start-first'] as const)
  test(`a version that fits on no node stops no old pod, ${order}`, () => {
    const update = { parallelism: 1, order, progressDeadlineMs: null }
    const world = new World().init('ash', 'birch', 'cedar').apply({ update }).settle()
    world.apply({ update }, { resources: { cpuMillis: 64_000, memoryBytes: 0 } }).settle()
    assert.equal(
      world.running().map(({ generation }) => generation),
      [1, 1, 1],
    )
    assert.match(world.state.workloads.get('web')!.pending[0]?.reason ?? '', /^no node fits: 3 nodes have/)
  })

for (const order of ['stop-first', 'start-first'] as const)
  test(`capacity that an update frees goes to its new pods, not to other pending pods, ${order}`, () => {
    const update = { parallelism: 1, order }
    const resources = { cpuMillis: 3_000, memoryBytes: 0 }
    const world = new World().init('ash').apply({ count: 1, update }, { resources }).settle()
    world.apply({ name: 'api', count: 1 }, { resources }).settle()
    world.apply({ count: 1, update }, { resources, image: 'new' }).settle()
    assert.equal(
      world.running().map(({ generation }) => generation),
      [2],
    )
    assert.is(world.running('api').length, 0)
  })

test('capacity that one update frees is not given to another', () => {
  const cpu = (cpuMillis: number) => ({ resources: { cpuMillis, memoryBytes: 0 } })
  const world = new World().init('ash').apply({ count: 1 }, cpu(2_000)).settle()
  world.apply({ name: 'api', count: 1 }, cpu(1_000)).settle()
  world.apply({ count: 1 }, cpu(3_000)).step()
  world.apply({ name: 'api', count: 1 }, cpu(2_000)).settle()
  assert.equal(
    [...world.running(), ...world.running('api')].map(pod => `${pod.workload} ${pod.generation}`),
    ['web 2', 'api 1'],
  )
})

test('pods that fit nowhere else stop after a while, so that a drained node becomes empty', () => {
  const world = new World()
    .init('ash', 'birch')
    .apply({ ...onePerNode, count: 2 })
    .settle()
  world.ok({ type: 'node/Drain', id: id('ash') }).step()
  world.wait(9_000)
  assert.is(world.nextPlan(), null)
  assert.equal(world.spread(), { ash: 1, birch: 1 })
  const reason = 'no node fits: 1 node is drained, 1 node runs 1 of at most 1 pods of web'
  assert.is(world.state.workloads.get('web')!.pending[0]?.reason, reason)
  assert.equal(world.settle().spread(), { ash: 0, birch: 1 })
  assert.is(world.state.workloads.get('web')!.pending[0]?.reason, reason)
  assert.equal(world.join('cedar').settle().spread(), { ash: 0, birch: 1, cedar: 1 })
})

test('a drain waits for a node that is only being restarted', () => {
  const world = new World()
    .init('ash', 'birch')
    .apply({ ...onePerNode, count: 1 })
    .settle()
  const { node } = world.slot('web.1')
  const other = node === id('ash') ? 'birch' : 'ash'
  world.ok({ type: 'node/Stop', id: id(other), keepPodsMs: 60_000 }).ok({ type: 'node/Drain', id: node })
  world.step()
  world.wait(30_000)
  assert.is(world.nextPlan(), null)
  world.ok({ type: 'node/Update', node: nodeFacts(other) })
  assert.is(leastRunning(world), 1)
  assert.is(world.slot('web.1').node, id(other))
})

test('a slot that a drain has emptied does not delay an update', () => {
  const world = new World().init('ash', 'birch', 'cedar').apply(onePerNode).settle()
  world.ok({ type: 'node/Drain', id: id('ash') }).settle()
  world.apply(onePerNode, { image: 'new' }).settle()
  assert.equal(
    world.running().map(({ generation }) => generation),
    [2, 2],
  )
})

test('a misplaced pod that fits nowhere else does not delay an update', () => {
  const world = new World().init('ash', 'birch', 'cedar').apply(onePerNode).settle()
  const { node } = world.slot('web.1')
  const place = { ...onePerNode.place!, constraints: [constraint('node.id', '!=', node)] }
  world.apply({ ...onePerNode, place }, { image: 'new' }).settle()
  assert.equal(
    world
      .running()
      .map(({ generation }) => generation)
      .sort(),
    [1, 2, 2],
  )
})

test('an automatic drain stops no pod without a replacement', () => {
  const world = new World()
    .init('ash', 'birch')
    .apply({ ...onePerNode, count: 2 })
    .settle()
  world.ok({ type: 'node/Drain', id: id('ash'), ailing: 'its disk is slow' }).settle()
  world.wait(60_000)
  assert.equal(world.settle().spread(), { ash: 1, birch: 1 })
})

test.run()
