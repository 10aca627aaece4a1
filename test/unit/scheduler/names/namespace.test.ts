/** Names of workloads and namespaces, as they are stored in the state. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  inNamespace,
  isNamespace,
  isWorkloadName,
  namespaceOf,
} from '../../../../scheduler/names/namespace.ts'
import { spec, World } from '../fixtures.ts'

const long = 'w'.repeat(253)

test('a workload name may be any name that other systems use, with at most one namespace', () => {
  for (const good of [
    'web',
    'prod/web',
    'comp_web_1',
    'Web.2',
    '1',
    'hello@1.service',
    'a:b',
    `2_prod/${long}`,
  ])
    assert.ok(isWorkloadName(good), good)
  const bad = [
    '',
    '/',
    '/web',
    'prod/',
    'a/b/c',
    'default/web',
    'node/ash',
    'Prod/web',
    '-w',
    'a b',
    'ä',
    `${long}w`,
  ]
  for (const text of bad) assert.not.ok(isWorkloadName(text), text)
})

test('a namespace may be the name of a compose project', () => {
  for (const good of ['default', 'prod', 'my_project', '2048']) assert.ok(isNamespace(good), good)
  for (const bad of ['', 'node', 'a/b', 'A', '_a', 'a.b']) assert.not.ok(isNamespace(bad), bad)
})

test('workloads, slots and pods are in the namespace of their name', () => {
  for (const name of ['prod/web', 'prod/web.2', 'prod/web@ash']) assert.is(namespaceOf(name), 'prod')
  assert.is(namespaceOf('web.2'), 'default')
  assert.is(inNamespace('prod', 'web'), 'prod/web')
  assert.is(inNamespace('default', 'web'), 'web')
})

test('the same name in two namespaces denotes two workloads with separate pods', () => {
  const world = new World().init('ash', 'birch')
  world.apply({ name: 'web', count: 2 }).apply({ name: 'prod/web', count: 3 }).settle()
  assert.is(world.running('web').length, 2)
  assert.is(world.running('prod/web').length, 3)
  assert.equal(world.eventVerbs('workload/prod/web').slice(0, 1), ['created'])
  world.ok({ type: 'workload/Remove', name: 'prod/web' }).settle()
  assert.is(world.running('web').length, 2)
  world.refused(
    { type: 'workload/Apply', spec: spec({ name: 'default/web' }), checkIndex: null },
    'E_INVALID',
  )
})

test('a workload named like a slot of another one has its own pods', () => {
  const world = new World().init('ash').apply({ count: 2 }).apply({ name: 'web.2', count: 2 }).settle()
  assert.is(world.running('web').length, 2)
  assert.is(world.running('web.2').length, 2)
  world.ok({ type: 'workload/Scale', name: 'web', count: 1 }).settle()
  assert.is(world.running('web.2').length, 2)
})

test.run()
