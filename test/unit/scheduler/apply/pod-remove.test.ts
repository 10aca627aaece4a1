/** Removal of single pods, and stops with a custom grace period. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { isEnded, type PodId, type Workload } from '../../../../scheduler/index.ts'
import { World } from '../fixtures.ts'

const remove = (id: PodId, scalesDown?: true) =>
  ({ type: 'pod/Remove', id, ...(scalesDown ? { scalesDown } : {}) }) as const
const web = (world: World): Workload => world.state.workloads.get('web')!
const slots = (world: World): number[] =>
  world
    .running('web')
    .map(({ slot }) => slot)
    .sort()

test('a removed pod is replaced', () => {
  const world = new World().init('ash').apply().settle()
  const { id } = world.slot('web.2')
  world.ok(remove(id)).settle()
  assert.equal(slots(world), [1, 2, 3])
  assert.is.not(world.slot('web.2').id, id)
})

test('removing a pod with scalesDown excludes its slot', () => {
  const world = new World().init('ash').apply().settle()
  const kept = [world.slot('web.1').id, world.slot('web.3').id]
  world.ok(remove(world.slot('web.2').id, true)).settle()
  assert.equal(slots(world), [1, 3])
  assert.equal([web(world).spec.count, web(world).excludedSlots], [2, [2]])
  assert.equal(
    world.running().map(({ id }) => id),
    kept,
    'the other pods keep running',
  )
  world.ok(remove(world.slot('web.3').id, true)).settle()
  assert.equal([web(world).spec.count, web(world).excludedSlots], [1, undefined])
  world.ok({ type: 'workload/Scale', name: 'web', count: 3 }).settle()
  assert.equal(slots(world), [1, 2, 3])
})

test('removing a terminated pod deletes its row', () => {
  const world = new World().init('ash').apply({ count: 1 }).settle()
  world.report(world.slot('web.1'), { state: 'failed' }).settle()
  const ended = world.pods('web').find(pod => isEnded(pod.state))!
  world.ok(remove(ended.id)).refused(remove(ended.id), 'E_NOT_FOUND')
  assert.is(world.pods('web').length, 1)
})

test('removing a succeeded batch pod does not rerun its slot', () => {
  const world = new World().init('ash').apply({ kind: 'batch', count: 2 })
  world.settle(() => 'succeeded')
  const [done] = world.pods('web')
  world.refused(remove(done!.id), 'E_CONFLICT')
  world.ok(remove(done!.id, true)).settle(() => 'succeeded')
  assert.is(world.pods('web').length, 1)
})

test('scalesDown is rejected for a global workload', () => {
  const world = new World().init('ash').apply({ kind: 'global' }).settle()
  world.refused(remove(world.running()[0]!.id, true), 'E_INVALID')
  world.ok(remove(world.running()[0]!.id)).settle()
  assert.is(world.running().length, 1)
})

test('the grace period of a stop applies to the pods that it stops, and not to later ones', () => {
  const world = new World().init('ash').apply({ count: 2 }).settle()
  world.refused({ type: 'workload/Stop', name: 'web', stopGraceMs: -1 }, 'E_INVALID')
  world.ok({ type: 'workload/Stop', name: 'web', stopGraceMs: 5_000 })
  assert.equal(
    world.live('web').map(({ desired, stopGraceMs }) => [desired, stopGraceMs]),
    [
      ['stopped', 5_000],
      ['stopped', 5_000],
    ],
  )
  world.settle().ok({ type: 'workload/Restart', name: 'web' }).settle()
  assert.equal(
    world.running().map(({ stopGraceMs }) => stopGraceMs),
    [undefined, undefined],
  )
  const { id } = world.slot('web.1')
  world.ok({ type: 'pod/Remove', id, stopGraceMs: 0 })
  assert.is(world.state.pods.get(id)?.stopGraceMs, 0)
})

test.run()
