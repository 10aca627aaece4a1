/** Cascading deletion through owners, and workloads that are created stopped. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { spec, World } from '../fixtures.ts'

const apply = (name: string, facts: { readonly owner?: string; readonly stopped?: true } = {}) =>
  ({ type: 'workload/Apply', spec: spec({ name, count: 1 }), checkIndex: null, ...facts }) as const
const put = (name: string, owner?: string) =>
  ({
    type: 'object/Put',
    spec: { type: 'stored', kind: 'network', name },
    checkIndex: null,
    ...(owner === undefined ? {} : { owner }),
  }) as const

test('what a workload or an object owns is removed with it', () => {
  const world = new World().init('ash').ok(put('framework')).ok(apply('keep'))
  world
    .ok(apply('run', { owner: 'network/framework' }))
    .ok(put('log', 'workload/run'))
    .settle()
  world.ok(apply('run')).ok({ type: 'object/Remove', key: 'network/framework', checkIndex: null }).settle()
  assert.equal([...world.state.workloads.keys()], ['keep'])
  assert.is(world.state.objects.size, 0)
  assert.is(world.live('run').length, 0)
})

test('rows that own each other are removed once', () => {
  const world = new World()
    .init('ash')
    .ok(apply('a'))
    .ok(apply('b', { owner: 'workload/a' }))
  world.ok(apply('a', { owner: 'workload/b' })).ok({ type: 'workload/Remove', name: 'b' })
  assert.is(world.state.workloads.size, 0)
})

test('an owner must exist, and ownership follows a rename', () => {
  const world = new World().init('ash')
  world.refused(apply('a', { owner: 'workload/nobody' }), 'E_NOT_FOUND')
  world.refused(apply('a', { owner: 'workload/a' }), 'E_INVALID')
  world.ok(apply('a')).ok(apply('b', { owner: 'workload/a' }))
  world.ok({ type: 'workload/Rename', name: 'a', to: 'c' }).ok({ type: 'workload/Remove', name: 'c' })
  assert.is(world.state.workloads.size, 0)
})

test('a workload may be created without being started, and is started by a restart', () => {
  const world = new World()
    .init('ash')
    .ok(apply('web', { stopped: true }))
    .settle()
  assert.is(world.running('web').length, 0)
  world.ok({ type: 'workload/Restart', name: 'web' }).settle()
  assert.is(world.running('web').length, 1)
  world.ok(apply('web', { stopped: true })).settle()
  assert.is(world.running('web').length, 0, 'an unchanged spec with stopped set also stops the workload')
  world.ok(apply('web')).settle()
  assert.is(world.running('web').length, 1)
})

test.run()
