import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { PENDING_KEPT_MAX, PLAN_CHANGES_MAX, place, reconcile } from '../../../scheduler/index.ts'
import { constraint, World } from './fixtures.ts'

const impossible = {
  strategy: 'spread',
  constraints: [constraint('gpu', 'exists')],
  spread: [],
  maxPerNode: null,
} as const

test('a converged cluster produces no plan', () => {
  assert.is(new World().init('ash').nextPlan(), null)
  assert.is(new World().init('ash').apply().settle().nextPlan(), null)
})

test('equal states, seeds and times give equal plans', () => {
  const planOf = (): unknown => new World().init('ash', 'birch', 'cedar').apply({ count: 9 }).nextPlan()
  assert.equal(planOf(), planOf())
})

test('a plan has a limited size, and the next one continues', () => {
  const world = new World().init('ash', 'birch').apply({ count: 2 * PLAN_CHANGES_MAX + 50 })
  const sizes: (number | undefined)[] = []
  for (let i = 0; i < 4; i++) sizes.push(world.step()?.changes.length)
  assert.equal(sizes, [PLAN_CHANGES_MAX, PLAN_CHANGES_MAX, 50, undefined])
})

test('a plan with lost pods reserves half of its changes for their replacements', () => {
  const count = 1.5 * PLAN_CHANGES_MAX
  const world = new World().init('ash', 'birch').apply({ count }).settle().verdict('ash', 'dead')
  const types = world.step()!.changes.map(({ type }) => type)
  assert.is(types.filter(type => type === 'lose').length, PLAN_CHANGES_MAX / 2)
  assert.is(types.filter(type => type === 'start').length, PLAN_CHANGES_MAX / 2)
  assert.equal(world.settle().spread(), { ash: 0, birch: count })
})

test('a slot is not filled before the plan that marks its pod as lost', () => {
  const count = 0.6 * PLAN_CHANGES_MAX
  const world = new World().init('ash').apply({ count }).settle()
  for (let slot = 1; slot <= 10; slot++) world.report(world.slot(`web.${slot}`), { state: 'stopped' })
  world.settle().join('birch').verdict('ash', 'dead').step()
  assert.is(world.slot('web.1').state, 'running', 'the newest pod is marked as lost last')
  assert.equal(world.settle().spread(), { ash: 0, birch: count })
})

test('workloads are placed round-robin in small chunks', () => {
  const world = new World().init('ash').apply({ name: 'a', count: 12 }).apply({ name: 'b', count: 7 })
  const actions = reconcile(world.state, world.nowMs).filter(action => action.type === 'start')
  const order = place(world.state, actions, { seed: 1, nowMs: world.nowMs })
    .placed.map(({ action }) => action.workload)
    .join('')
  assert.is(order, 'aaaaabbbbbaaaaabbaa')
})

test('a large workload does not starve a small one in the first plan', () => {
  const world = new World().init('ash').apply({ name: 'a', count: 1_000 }).apply({ name: 'b', count: 3 })
  world.step()
  assert.is(world.live('b').length, 3)
})

test('a pending slot keeps its timestamp, and is cleared when it gets a pod', () => {
  const world = new World().init('ash').apply({ count: 1, place: impossible })
  const sinceMs = world.nowMs
  world.step()
  world.wait(5_000)
  world.ok({ type: 'workload/Scale', name: 'web', count: 2 }).step()
  const pending = world.state.workloads.get('web')!.pending
  assert.equal(
    pending.map(entry => [entry.slot, entry.sinceMs]),
    [
      [1, sinceMs],
      [2, sinceMs + 5_000],
    ],
  )
  world.join('oak', { labels: { gpu: '1' } }).step()
  assert.equal(world.state.workloads.get('web')!.pending, [])
})

test('scaling down and stopping clear pending slots', () => {
  const world = new World().init('ash').apply({ count: 3, place: impossible })
  world.step()
  world.ok({ type: 'workload/Scale', name: 'web', count: 1 }).step()
  assert.is(world.state.workloads.get('web')!.pending.length, 1)
  world.ok({ type: 'workload/Stop', name: 'web' }).step()
  assert.equal(world.state.workloads.get('web')!.pending, [])
})

test('the list of pending slots has a limit', () => {
  const world = new World().init('ash').apply({ count: 5_000, place: impossible })
  world.step()
  assert.is(world.state.workloads.get('web')!.pending.length, PENDING_KEPT_MAX)
  assert.is(world.nextPlan(), null)
})

test('unschedulable slots do not delay other workloads', () => {
  const world = new World()
    .init('ash')
    .apply({ name: 'a', count: 500, place: impossible })
    .apply({ name: 'b', count: 3 })
  world.step()
  assert.is(world.live('b').length, 3)
})

test.run()
