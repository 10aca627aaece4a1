/** Ordered workloads start from the lowest slot and stop from the highest, one at a time. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { isEnded, isReady, type WorkloadSpec } from '../../../../scheduler/index.ts'
import { id, World } from '../fixtures.ts'

const ordered: Partial<WorkloadSpec> = { ordered: true, count: 3 }
const db = (...names: string[]): World => new World().init(...names).apply(ordered)

/**
 * Returns the slots in the order in which their pods started or stopped, and asserts that they did so one at a time.
 */
const orderOf = (world: World, what: 'start' | 'stop'): readonly number[] => {
  const slots: number[] = []
  for (let round = 0; round < 60; round++) {
    const before = world.live('web').filter(pod => pod.desired === 'running')
    world.step()
    const changed =
      what === 'start'
        ? world.live('web').filter(pod => !before.some(({ id: podId }) => podId === pod.id))
        : before.filter(pod => world.state.pods.get(pod.id)!.desired === 'stopped')
    assert.ok(changed.length <= 1, 'one at a time')
    if (changed.length > 0) {
      const unready = world.live('web').filter(pod => !isReady(pod) || pod.desired === 'stopped')
      assert.is(unready.length, 1, 'the others are ready')
    }
    slots.push(...changed.map(({ slot }) => slot))
    world.obey()
    world.wait(1_000)
  }
  return slots
}

test('each slot starts when the previous one is ready, also when scaling up', () => {
  const world = db('ash', 'birch')
  world.step()
  assert.equal(
    world.state.workloads.get('web')!.pending.map(({ slot, reason }) => [slot, reason]),
    [
      [2, 'it waits for web.1, which is not ready yet'],
      [3, 'it waits for web.2, which is not ready yet'],
    ],
  )
  assert.equal(orderOf(db('ash', 'birch'), 'start'), [1, 2, 3])
  world.settle().ok({ type: 'workload/Scale', name: 'web', count: 5 })
  assert.equal(orderOf(world, 'start'), [4, 5])
  assert.equal(world.state.workloads.get('web')!.pending, [])
})

test('scaling down and stopping terminate slots one at a time, from the highest', () => {
  const world = db('ash', 'birch').ok({ type: 'workload/Scale', name: 'web', count: 5 }).settle()
  assert.equal(orderOf(world.ok({ type: 'workload/Scale', name: 'web', count: 3 }), 'stop'), [5, 4])
  assert.equal(orderOf(world.ok({ type: 'workload/Stop', name: 'web' }), 'stop'), [3, 2, 1])
  assert.ok(world.pods('web').every(({ state }) => isEnded(state)))
})

for (const parallelism of [1, 3])
  test(`an update goes from the highest slot to the lowest, one at a time, with parallelism ${parallelism}`, () => {
    const update = { parallelism, order: 'stop-first' } as const
    const world = db('ash', 'birch')
      .settle()
      .apply({ ...ordered, update }, { image: 'new' })
    assert.equal(orderOf(world, 'stop'), [3, 2, 1])
    assert.ok(world.running().every(({ generation }) => generation === 2))
  })

test('drains move one pod at a time, from the highest slot', () => {
  const world = db('ash', 'birch', 'cedar').settle()
  world.ok({ type: 'node/Drain', id: id('ash') }).ok({ type: 'node/Drain', id: id('birch') })
  const slots = orderOf(world, 'stop')
  assert.equal(
    slots,
    slots.toSorted((a, b) => b - a),
  )
  assert.equal(world.spread(), { ash: 0, birch: 0, cedar: 3 })
})

test('a lower slot that fails stops no higher one', () => {
  const world = db('ash', 'birch').settle()
  const others = [world.slot('web.2').id, world.slot('web.3').id]
  world.report(world.slot('web.1'), { state: 'failed' }).step()
  assert.ok(others.every(podId => world.state.pods.get(podId)!.desired === 'running'))
  world.settle()
  assert.is(world.running().length, 3)
})

test('the slots of a dead node are rescheduled in order', () => {
  const world = db('ash', 'birch').settle()
  const { name } = world.state.nodes.get(world.slot('web.1').node)!
  const lost = world.running().flatMap(pod => (pod.node === id(name) ? [pod.slot] : []))
  assert.equal(orderOf(world.verdict(name, 'dead'), 'start'), lost)
})

test('settings that would run two pods in one slot are rejected', () => {
  const world = new World().init('ash')
  const assertRejected = (facts: Partial<WorkloadSpec>): void => {
    assert.throws(() => world.apply({ ...ordered, ...facts }), /each pod stops before its successor starts/)
  }
  assertRejected({ update: { parallelism: 1, order: 'start-first' } })
  assertRejected({ maxUnavailable: 0 })
})

test.run()
