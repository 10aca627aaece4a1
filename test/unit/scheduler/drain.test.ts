import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { isReady } from '../../../scheduler/index.ts'
import { id, World } from './fixtures.ts'

const drain = (world: World, name: string): World => world.ok({ type: 'node/Drain', id: id(name) })

test('a drain stops a service pod only after its replacement is ready', () => {
  const world = drain(new World().init('ash', 'birch', 'cedar').apply().settle(), 'ash')
  for (let round = 0; round < 20; round++) {
    world.step()
    assert.is(
      new Set(
        world
          .live('web')
          .filter(isReady)
          .map(pod => pod.slot),
      ).size,
      3,
    )
    world.obey()
  }
  assert.is(world.spread().ash, 0)
  assert.is(world.running().length, 3)
  assert.ok(world.pods('web').some(pod => pod.reason === 'moved off drained node ash'))
})

test('activating a node during a move leaves one pod in each slot', () => {
  const world = drain(new World().init('ash', 'birch').apply({ count: 4 }).settle(), 'ash')
  world.step()
  world.ok({ type: 'node/Activate', id: id('ash') }).settle()
  assert.is(world.live('web').length, 4)
  assert.equal(new Set(world.running().map(pod => pod.slot)).size, 4)
})

test('a drained node that dies is treated as dead', () => {
  const world = drain(new World().init('ash', 'birch').apply({ count: 2 }).settle(), 'ash')
    .verdict('ash', 'dead')
    .settle()
  assert.equal(world.spread(), { ash: 0, birch: 2 })
})

test.run()
