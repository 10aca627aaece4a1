/** Labels, taints and the cordon that an operator sets on a node. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Node, Taint, WorkloadSpec } from '../../../../scheduler/index.ts'
import { constraint, id, nodeFacts, World } from '../fixtures.ts'

type Settings = Partial<Pick<Node, 'taints'>> & {
  readonly cordoned?: boolean
  readonly labels?: Readonly<Record<string, string | null>>
}
const set = (name: string, settings: Settings) => ({ type: 'node/Set', id: id(name), ...settings }) as const
const gpu = (effect: Taint['effect']): Taint => ({ key: 'gpu', value: 'yes', effect })
const place = (facts: Partial<WorkloadSpec['place']>): Partial<WorkloadSpec> => ({
  place: { strategy: 'spread', constraints: [], spread: [], maxPerNode: null, ...facts },
})

test('a cordoned node keeps its pods and gets no new ones', () => {
  const world = new World()
    .init('ash', 'birch')
    .apply({ count: 2 })
    .settle()
    .ok(set('ash', { cordoned: true }))
  const before = world.running().map(pod => pod.id)
  world.ok({ type: 'workload/Scale', name: 'web', count: 4 }).settle()
  assert.equal(world.spread(), { ash: 1, birch: 3 })
  assert.ok(before.every(known => world.running().some(pod => pod.id === known)))
  world
    .ok(set('ash', { cordoned: false }))
    .ok({ type: 'workload/Scale', name: 'web', count: 6 })
    .settle()
  assert.equal(world.spread(), { ash: 3, birch: 3 })
  assert.equal(world.eventVerbs('node/ash').slice(-2), ['cordoned', 'uncordoned'])
})

test('a global workload runs on cordoned nodes too', () => {
  const world = new World().init('ash', 'birch').ok(set('ash', { cordoned: true }))
  world.apply({ kind: 'global' }).settle()
  assert.equal(world.spread(), { ash: 1, birch: 1 })
})

test('a taint repels pods that do not tolerate it', () => {
  const world = new World().init('ash', 'birch').ok(set('ash', { taints: [gpu('no-schedule')] }))
  world.apply({ count: 2 }).settle()
  assert.equal(world.spread(), { ash: 0, birch: 2 })
  for (const [name, toleration, isTolerated] of [
    ['exact', gpu('no-schedule'), true],
    ['key', { key: 'gpu' }, true],
    ['all', {}, true],
    ['other', { key: 'gpu', value: 'no' }, false],
    ['effect', { effect: 'no-execute' }, false],
  ] as const) {
    world.apply({ name, count: 2, ...place({ tolerations: [toleration] }) }).settle()
    assert.is(world.spread(name).ash, isTolerated ? 1 : 0, name)
  }
})

test('no-schedule leaves running pods alone, and no-execute evicts them', () => {
  const world = new World()
    .init('ash', 'birch')
    .apply({ count: 2 })
    .apply({ name: 'agent', kind: 'global' })
    .settle()
  world.ok(set('ash', { taints: [gpu('no-schedule')] })).settle()
  assert.equal(
    [world.spread(), world.spread('agent')],
    [
      { ash: 1, birch: 1 },
      { ash: 1, birch: 1 },
    ],
  )
  world.ok(set('ash', { taints: [gpu('no-execute')] })).settle()
  assert.equal(
    [world.spread(), world.spread('agent')],
    [
      { ash: 0, birch: 2 },
      { ash: 0, birch: 1 },
    ],
  )
  world.ok(set('ash', { taints: [gpu('no-schedule')] })).settle()
  assert.is(world.spread('agent').ash, 0, 'no-schedule admits no new pod')
  world.ok(set('ash', { taints: [] })).settle()
  assert.is(world.spread('agent').ash, 1)
})

test('prefer-no-schedule is the last resort', () => {
  const world = new World().init('ash', 'birch').ok(set('ash', { taints: [gpu('prefer-no-schedule')] }))
  world.apply({ count: 3 }).settle()
  assert.equal(world.spread(), { ash: 0, birch: 3 })
  world.apply({ name: 'other', count: 2, ...place({ maxPerNode: 1 }) }).settle()
  assert.equal(world.spread('other'), { ash: 1, birch: 1 })
})

test("an operator's labels override those of the node and survive its restart", () => {
  const world = new World().init('ash')
  const register = () =>
    world.ok({ type: 'node/Update', node: nodeFacts('ash', { labels: { zone: 'eu', disk: 'ssd' } }) })
  register()
  world.ok(set('ash', { labels: { zone: 'us', disk: null, team: 'shop' } }))
  const expected = { zone: 'us', team: 'shop' }
  assert.equal(world.node('ash').labels, expected)
  register()
  assert.equal(world.node('ash').labels, expected)
  world.apply(place({ constraints: [constraint('zone', '==', 'us')] })).settle()
  assert.is(world.running().length, 3)
  world.ok(set('ash', { cordoned: true, taints: [gpu('no-schedule')] }))
  register()
  assert.equal([world.node('ash').cordoned, world.node('ash').taints], [true, [gpu('no-schedule')]])
})

test('settings are validated, and unchanged settings change no row', () => {
  const world = new World().init('ash')
  world.refused(set('nobody', { cordoned: true }), 'E_NOT_FOUND')
  world.refused(set('ash', { labels: { 'a b': 'c' } }), 'E_INVALID')
  world.refused(set('ash', { taints: [{ ...gpu('no-execute'), effect: 'never' as never }] }), 'E_INVALID')
  world.ok(set('ash', { cordoned: true }))
  const before = world.node('ash')
  world.ok(set('ash', { cordoned: true }))
  assert.is(world.node('ash'), before)
})

test.run()
