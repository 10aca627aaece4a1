/** Moves with pre-copy, and the new nodes of a drained node's volumes. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { planEvacuation } from '../../../../scheduler/index.ts'
import { id } from '../fixtures.ts'
import { AUTOMATIC, mountsOf, VolumeWorld } from './volume-world.ts'

const targetsOf = (world: VolumeWorld, node: string): readonly string[] => {
  const plan = planEvacuation(world.state, id(node))
  if (plan.type === 'blocked') return [plan.reason]
  return plan.moves.map(({ group, to }) => `${group.volumes.map(({ spec }) => spec.name)} to ${to.name}`)
}

const reportOf = (world: VolumeWorld, step: 'ready' | 'done') => {
  const { to: node, id } = world.status().move!
  return { type: 'volume/ReportMove', volumes: world.refs(), node, id, step } as const
}

test('the pod of a drained node runs until the pre-copy is complete', () => {
  const world = VolumeWorld.of(AUTOMATIC, ['ash', 'birch']).copy()
  world.ok({ type: 'volume/Move', volumes: world.refs(), to: id('birch') })
  world
    .ok({ type: 'node/Drain', id: id('ash') })
    .settle()
    .wait(600_000)
  assert.equal(world.settle().writers(), ['ash'])
  assert.match(world.explanation(), 'it keeps running while its volume data is copied')
  world.refused(reportOf(world, 'done'), 'E_CONFLICT')
  world.ok(reportOf(world, 'ready')).refused(reportOf(world, 'done'), 'E_CONFLICT')
  assert.equal(world.settle().ok(reportOf(world, 'done')).settle().writers(), ['birch'])
  assert.equal([world.standbys(), world.status().move], [[], undefined])
})

test('a report of a cancelled move does not advance the next one, and a promotion cancels a move', () => {
  const world = VolumeWorld.of().copy()
  const move = { type: 'volume/Move', volumes: world.refs(), to: id('birch') } as const
  const ready = reportOf(world.ok(move), 'ready')
  assert.is(
    world
      .ok(ready)
      .ok({ ...move, to: null })
      .row().spec.movingTo,
    undefined,
  )
  world.ok(move).refused(ready, 'E_CONFLICT')
  world.ok(reportOf(world, 'ready')).fail('ash')
  assert.equal([world.row().spec.movingTo, world.status().move], [undefined, undefined])
})

test('a move is cancelled if its target is lost, so that the pod resumes on the intact files', () => {
  for (const hasLeft of [false, true]) {
    const world = VolumeWorld.of(null)
    world.ok({ type: 'volume/Move', volumes: world.refs(), to: id('birch') })
    world.ok(reportOf(world, 'ready')).settle().verdict('birch', 'dead').wait(30_000)
    assert.equal(world.control().settle().writers(), [], 'the target may be restarting')
    if (hasLeft) world.ok({ type: 'node/Leave', id: id('birch') })
    else world.wait(120_000)
    assert.equal([world.control().settle().writers(), world.status().move], [['ash'], undefined])
  }
})

test('an evacuation moves a group to its standby, and redirects moves to the evacuated node', () => {
  const world = VolumeWorld.of(AUTOMATIC, ['ash', 'birch']).join('cedar').join('dogwood')
  world
    .deploy(AUTOMATIC, {}, { mounts: mountsOf('data', 'wal') })
    .settle()
    .control()
    .copy()
  assert.equal(targetsOf(world, 'ash'), ['data,wal to birch'])
  world.ok({ type: 'volume/Move', volumes: world.refs(), to: id('cedar') })
  assert.equal(targetsOf(world, 'ash'), ['data,wal to cedar'])
  assert.equal(targetsOf(world, 'cedar'), ['data,wal to ash'])
  assert.equal(targetsOf(world.ok({ type: 'node/Drain', id: id('ash') }), 'cedar'), ['data,wal to birch'])
})

test('an evacuation without a target says why', () => {
  const world = VolumeWorld.of(null, ['ash', 'birch']).verdict('birch', 'dead')
  assert.equal(targetsOf(world, 'ash'), ['birch is dead'])
})

test.run()
