import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { findDrainBlocker } from '../../../../scheduler/index.ts'
import { id, serialiseTables, World } from '../fixtures.ts'

const drainBlocker = (world: World, name = 'ash') => findDrainBlocker(world.state, id(name), world.nowMs)

test('a node is drainable if the others have capacity; otherwise the first unschedulable pod gives the reason', () => {
  const small = { resources: { cpuMillis: 1_000, memoryBytes: 0 } }
  const world = new World().init('ash', 'birch').apply({ count: 4 }, small).settle()
  assert.is(drainBlocker(world), null)
  world.apply({ count: 6 }, small).settle()
  assert.match(
    drainBlocker(world) ?? '',
    /^web\.\d: no node fits: 1 node is drained, 1 node has 0 of 1 CPU free$/,
  )
  assert.is(drainBlocker(world.join('cedar')), null)
})

test('checking whether a node is drainable changes no row', () => {
  const world = new World().init('ash', 'birch').apply().settle()
  const before = serialiseTables(world.state)
  drainBlocker(world)
  assert.is(serialiseTables(world.state), before)
})

test('a node without pods, or with global ones only, is always drainable', () => {
  const world = new World().init('ash').apply({ name: 'agent', kind: 'global' }).settle()
  assert.is(drainBlocker(world), null)
  assert.is(drainBlocker(world, 'nobody'), 'it is not known')
})

test.run()
