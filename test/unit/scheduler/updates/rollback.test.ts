/** Rollbacks to earlier versions of a workload. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Workload } from '../../../../scheduler/index.ts'
import { constraint, spec, World } from '../fixtures.ts'

const web = (world: World): Workload => world.state.workloads.get('web')!
const image = (world: World): string | null => web(world).spec.pod.containers[0]!.image
const rollBack = (world: World, version: number | null = null): World =>
  world.ok({ type: 'workload/Rollback', name: 'web', version })
const storedVersions = (world: World): number[] =>
  (web(world).versions ?? []).map(({ generation }) => generation)

const updated = (...images: string[]): World => {
  const world = new World().init('ash', 'birch')
  for (const next of images) world.apply({}, { image: next }).settle()
  return world
}

test('a rollback restores the previous spec, except for the count', () => {
  const world = updated('one')
  const place = {
    strategy: 'spread',
    constraints: [constraint('disk', '==', 'ssd')],
    spread: [],
    maxPerNode: null,
  } as const
  const update = { ...spec().update, progressDeadlineMs: null }
  world
    .apply({ place, update }, { image: 'two' })
    .settle()
    .ok({ type: 'workload/Scale', name: 'web', count: 5 })
  rollBack(world).settle()
  assert.is(image(world), 'one')
  assert.equal(web(world).spec.place.constraints, [])
  assert.is(world.running().length, 5)
})

test('a rollback skips versions that never became available, unless it names one', () => {
  const world = updated('good')
  const update = { ...spec().update, onFailure: 'pause' } as const
  for (const bad of ['bad', 'worse']) {
    world.apply({ update }, { image: bad })
    for (let round = 0; round < 4; round++) {
      world.step()
      world.obey(pod => (pod.generation > 1 ? 'failed' : null))
    }
  }
  assert.is(image(rollBack(world)), 'good')
  assert.equal(storedVersions(world), [2, 3])
  world.refused({ type: 'workload/Rollback', name: 'web', version: null }, 'E_NOT_FOUND')
  assert.is(image(rollBack(world, 3)), 'worse')
})

for (const order of ['stop-first', 'start-first'] as const)
  test(`a rollback keeps running pods that already have the target version, ${order}`, () => {
    const update = { parallelism: 1, order, onFailure: 'pause' } as const
    const world = new World().init('ash', 'birch').apply({ update }).settle()
    const before = world.running().map(({ id }) => id)
    for (const image of ['bad', 'worse']) {
      world.apply({ update }, { image }).step()
      world.obey(pod => (pod.generation > 1 ? 'failed' : null))
      world.step()
      world.obey(pod => (pod.generation > 1 ? 'failed' : null))
      rollBack(world).settle()
      const kept = world.running().filter(({ id }) => before.includes(id)).length
      assert.is(kept, order === 'stop-first' ? 2 : 3)
      assert.is(world.running().length, 3)
    }
    world.ok({ type: 'workload/Restart', name: 'web' }).settle()
    assert.not(world.running().some(({ id }) => before.includes(id)))
  })

test('a version is named by the generation of its pods, and listed once', () => {
  const world = updated('one', 'two').ok({ type: 'workload/Restart', name: 'web' }).settle()
  world.apply({}, { image: 'three' }).settle()
  assert.equal(storedVersions(world), [1, 3])
  assert.is(image(rollBack(world, 1)), 'one')
  assert.equal(storedVersions(world), [3, 4])
  world.refused({ type: 'workload/Rollback', name: 'web', version: 1 }, 'E_NOT_FOUND')
  const { modifiedIndex, generation } = web(world)
  assert.is(
    web(rollBack(world, generation)).modifiedIndex,
    modifiedIndex,
    'a rollback to the current version changes nothing',
  )
})

test('ten versions are retained, and fewer if they are large', () => {
  assert.equal(
    storedVersions(updated(...Array.from({ length: 13 }, (_, number) => `image${number}`))),
    [3, 4, 5, 6, 7, 8, 9, 10, 11, 12],
  )
  const world = new World().init('ash')
  for (let number = 0; number < 5; number++)
    world.apply({}, { env: { TEXT: String(number).repeat(100_000) } }).settle()
  assert.equal(storedVersions(world), [3, 4])
})

test('while a member speaks protocol 2, no versions are retained', () => {
  const world = new World()
  world.facts = { protocol: 2 }
  world.init('ash').apply().settle().apply({}, { image: 'new' }).settle()
  assert.is(web(world).versions, undefined)
})

test.run()
