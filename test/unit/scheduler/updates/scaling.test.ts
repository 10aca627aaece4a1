/** Which pods are removed when scaling down, and which slots return when scaling up. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { desiredSlots } from '../../../../scheduler/index.ts'
import { nodeFacts, spec, World } from '../fixtures.ts'

const scale = (world: World, count: number): World =>
  world.ok({ type: 'workload/Scale', name: 'web', count }).settle()

/** Returns a cluster that grew node by node, so that web.1 to web.3 run on the first node, and so on. */
const grown = (facts: World['facts'] = {}): World => {
  const world = new World()
  world.facts = facts
  world.init('ash').apply({ count: 3 }).settle()
  scale(world.join('birch'), 6)
  return scale(world.join('cedar'), 9)
}

test('scaling down keeps the spread', () => {
  const world = grown()
  assert.equal(world.spread(), { ash: 3, birch: 3, cedar: 3 })
  const before = new Set(world.running().map(({ id }) => id))
  assert.equal(scale(world, 6).spread(), { ash: 2, birch: 2, cedar: 2 })
  assert.ok(
    world.running().every(({ id }) => before.has(id)),
    'no pod is moved',
  )
  assert.equal(scale(world, 3).spread(), { ash: 1, birch: 1, cedar: 1 })
})

test('scaling up fills the excluded slots first and changes no other slot', () => {
  const world = scale(grown(), 4)
  const kept = world.running().map(({ id }) => id)
  assert.is(desiredSlots(world.state.workloads.get('web')!).length, 4)
  scale(world, 9)
  assert.equal(desiredSlots(world.state.workloads.get('web')!), [1, 2, 3, 4, 5, 6, 7, 8, 9])
  assert.ok(kept.every(id => world.running().some(pod => pod.id === id)))
  assert.is(world.state.workloads.get('web')!.excludedSlots, undefined)
})

test('when scaling down, spreading by label takes precedence over spreading by node', () => {
  const place = { strategy: 'spread', constraints: [], spread: ['zone'], maxPerNode: null } as const
  const world = new World().init()
  for (const [name, zone] of [
    ['ash', 'a'],
    ['birch', 'a'],
    ['cedar', 'b'],
  ] as const) {
    if (name === 'ash') world.ok({ type: 'node/Update', node: nodeFacts(name, { labels: { zone } }) })
    else world.join(name, { labels: { zone } })
  }
  world.apply({ count: 8, place }).settle()
  assert.equal(world.spread(), { ash: 2, birch: 2, cedar: 4 })
  assert.equal(scale(world, 4).spread(), { ash: 1, birch: 1, cedar: 2 })
})

test('scaling down removes pods that are not ready first', () => {
  const world = new World().init('ash').apply({ count: 3 }).settle()
  world.report(world.slot('web.1'), { health: 'unhealthy' })
  world.ok({ type: 'workload/Scale', name: 'web', count: 2 }).step()
  assert.equal(
    world.running().map(({ slot }) => slot),
    [2, 3],
  )
})

test('an apply without a count keeps the current one', () => {
  const world = scale(new World().init('ash').apply({ count: 1 }).settle(), 5)
  world.ok({
    type: 'workload/Apply',
    spec: spec({ count: 1 }, { image: 'new' }),
    checkIndex: null,
    keepsCount: true,
  })
  assert.is(world.settle().running().length, 5)
  world.ok({
    type: 'workload/Apply',
    spec: spec({ name: 'api', count: 1 }),
    checkIndex: null,
    keepsCount: true,
  })
  assert.is(world.settle().running('api').length, 1)
})

test.run()
