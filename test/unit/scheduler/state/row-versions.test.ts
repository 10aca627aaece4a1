/** The version data of a workload that clients see: its indexes, timestamps and manifests. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { PROTOCOL, type Workload } from '../../../../scheduler/index.ts'
import { id, spec, World } from '../fixtures.ts'

const web = (world: World): Workload => world.state.workloads.get('web')!
const manifest = (text: string, dialect = 'kubernetes') => ({ dialect, text })
const applied = (world: World, text: string, image = 'nginx', dialect?: string): World =>
  world.ok({
    type: 'workload/Apply',
    spec: spec({}, { image }),
    checkIndex: null,
    manifest: manifest(text, dialect),
  })

test('the status index of a workload is the last entry that changed one of its pods or pending slots', () => {
  const world = new World().init('ash').apply({ count: 1 })
  const { modifiedIndex } = web(world)
  assert.is(web(world).statusIndex, undefined, 'only the client has written the workload')
  world.step()
  const assignedIndex = world.state.index
  assert.is(web(world).statusIndex, assignedIndex, 'a pod was assigned')
  world.obey()
  assert.is(web(world).statusIndex, world.state.index, 'the pod reported that it runs')
  const reportedIndex = world.state.index
  world.report(world.slot('web.1'))
  assert.is(web(world).statusIndex, reportedIndex, 'an unchanged report changes nothing')
  assert.is(web(world).modifiedIndex, modifiedIndex, 'pod status does not invalidate an optimistic lock')
  world.ok({ type: 'workload/Apply', spec: spec({ count: 1 }), checkIndex: modifiedIndex })
})

test('the status index changes when a slot becomes pending and when it gets a pod', () => {
  const world = new World()
    .init('ash')
    .apply({ count: 1, place: { strategy: 'spread', constraints: [], spread: [], maxPerNode: 1 } })
    .settle()
  world.ok({ type: 'workload/Scale', name: 'web', count: 2 }).step()
  assert.is(web(world).pending.length, 1)
  assert.is(web(world).statusIndex, world.state.index, 'slot 2 waits')
  world.join('birch').step()
  assert.is(web(world).pending.length, 0)
  assert.is(web(world).statusIndex, world.state.index, 'slot 2 has a pod')
})

test('only the workloads whose pods have changed get a new status index', () => {
  const world = new World().init('ash').apply().apply({ name: 'api' }).settle()
  const before = world.state.workloads.get('api')!
  world.report(world.slot('web.1'), { restarts: 1 })
  assert.is(web(world).statusIndex, world.state.index)
  assert.is(world.state.workloads.get('api'), before)
})

test('a workload records its creation and modification times, and no two changes share a time', () => {
  const world = new World().init('ash').apply()
  const createdAtMs = world.nowMs
  assert.is(web(world).createdAtMs, createdAtMs)
  for (const count of [4, 5]) world.ok({ type: 'workload/Scale', name: 'web', count })
  assert.is(web(world).modifiedAtMs, createdAtMs + 2, 'the clock stood still')
  world.wait(1_000)
  world.ok({ type: 'workload/Stop', name: 'web' })
  assert.is(web(world).modifiedAtMs, world.nowMs)
  assert.is(web(world).createdAtMs, createdAtMs)
})

test('manifests are stored by dialect, and changing one modifies the workload but replaces no pod', () => {
  const world = applied(new World().init('ash'), '{"a":1}').settle()
  const pods = world.running().map(pod => pod.id)
  const { modifiedIndex } = web(world)
  applied(world, '{"a":1}')
  assert.is(web(world).modifiedIndex, modifiedIndex, 'the same manifest changes nothing')
  applied(world, '{"a":2}')
  assert.is(web(world).modifiedIndex, world.state.index)
  applied(world, '{"b":1}', 'nginx', 'docker')
  world.apply({ count: 4 }).settle()
  assert.equal(web(world).manifests, { kubernetes: '{"a":2}', docker: '{"b":1}' })
  assert.ok(pods.every(known => world.running().some(pod => pod.id === known), 'no pod is replaced'))
})

test('a rollback restores the manifests of that version, and keeps those of other dialects', () => {
  const world = applied(new World().init('ash'), 'one', 'one').settle()
  applied(world, 'two', 'two').settle()
  applied(world, 'other', 'two', 'docker').settle()
  world.ok({ type: 'workload/Rollback', name: 'web', version: 1 })
  assert.equal(web(world).manifests, { kubernetes: 'one', docker: 'other' })
})

test('a rollback keeps the autoscale settings', () => {
  const world = applied(new World().init('ash'), 'one', 'one').settle()
  applied(world, 'two', 'two').settle()
  const autoscale = { min: 1, max: 5, cpuPercent: 70 }
  world.ok({ type: 'workload/Apply', spec: { ...web(world).spec, autoscale }, checkIndex: null })
  world.ok({ type: 'workload/Rollback', name: 'web', version: 1 })
  assert.equal(web(world).spec.autoscale, autoscale)
})

test('a manifest requires a valid dialect and has a size limit', () => {
  const world = new World().init('ash')
  const act = { type: 'workload/Apply', spec: spec(), checkIndex: null } as const
  world.refused({ ...act, manifest: manifest('{}', 'No Dialect') }, 'E_INVALID')
  world.refused({ ...act, manifest: manifest('x'.repeat(2 ** 20 + 1)) }, 'E_INVALID')
})

test('while a member speaks protocol 2, rows have no new fields', () => {
  const world = new World()
  world.facts = { protocol: 2 }
  world.init('ash').apply().settle()
  const { createdAtMs, modifiedAtMs, statusIndex } = web(world)
  assert.equal({ createdAtMs, modifiedAtMs, statusIndex }, {
    createdAtMs: undefined,
    modifiedAtMs: undefined,
    statusIndex: undefined,
  } as object)
  world.facts = {}
  world.ok({
    type: 'node/Update',
    node: { ...world.node('ash'), id: id('ash'), protocol: PROTOCOL } as never,
  })
  world.report(world.slot('web.1'), { restarts: 1 })
  assert.is(web(world).statusIndex, world.state.index)
})

test.run()
