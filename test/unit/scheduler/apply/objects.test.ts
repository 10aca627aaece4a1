/** Cluster objects: what clients store besides workloads. */

import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type ClusterObject,
  type ObjectSpec,
  restoreState,
  type State,
  snapshotOf,
} from '../../../../scheduler/index.ts'
import { allObjects } from '../../../../scheduler/state/object-table.ts'
import { World } from '../fixtures.ts'

const network = { type: 'stored', kind: 'network', name: 'front' } as const
const config = { type: 'config', name: 'prod/db', data: { 'db.conf': 'YQ==' } } as const
const put = (spec: ObjectSpec, checkIndex: number | null = null) =>
  ({ type: 'object/Put', spec, checkIndex }) as const
const remove = (key: string, checkIndex: number | null = null) =>
  ({ type: 'object/Remove', key, checkIndex }) as const
const only = ({ objects }: State): ClusterObject => {
  assert.is(objects.size, 1)
  return [...allObjects({ objects }).values()][0]!
}

test('creating, changing and removing an object each produce an event', () => {
  const world = new World().init('ash').ok(put(config))
  const created = only(world.state)
  world.ok(put(config))
  assert.is(only(world.state), created, 'an equal object changes nothing')
  world.ok(put({ ...config, data: {} }))
  const { createdIndex, modifiedIndex, spec } = only(world.state)
  assert.equal(spec, { ...config, data: {} })
  assert.is(createdIndex, created.createdIndex)
  assert.is(modifiedIndex, world.state.index)
  world.ok(remove('config/prod/db')).refused(remove('config/prod/db'), 'E_NOT_FOUND')
  assert.equal(world.eventVerbs('config/prod/db'), ['created', 'changed', 'removed'])
})

test('a name is unique among the objects of one kind', () => {
  const world = new World()
    .init('ash')
    .ok(put(network))
    .ok(put({ ...network, kind: 'role' }))
  assert.equal([...allObjects(world.state).keys()], ['network/front', 'role/front'])
})

test('a stale checkIndex neither changes nor removes an object', () => {
  const world = new World().init('ash').ok(put(network, 0))
  const { modifiedIndex } = only(world.state)
  world.refused(put(network, 0), 'E_CONFLICT')
  world.ok(put({ ...network, labels: { a: 'b' } }, modifiedIndex))
  world.refused(put(network, modifiedIndex), 'E_CONFLICT')
  world.refused(remove('network/front', modifiedIndex), 'E_CONFLICT')
  world.ok(remove('network/front')).refused(put(network, modifiedIndex), 'E_CONFLICT')
})

test('an immutable config keeps its data, and its labels may change', () => {
  const fixed = { ...config, immutable: true } as const
  const world = new World().init('ash').ok(put(fixed))
  world.refused(put({ ...fixed, data: {} }), 'E_INVALID')
  world.refused(put(config), 'E_INVALID')
  world.ok(put({ ...fixed, labels: { a: 'b' } }))
})

test('objects with invalid data, names or ports, or a reserved kind, are rejected', () => {
  const world = new World().init('ash')
  const assertRejected = (spec: ObjectSpec): void => world.refused(put(spec), 'E_INVALID')
  assertRejected({ ...config, data: { a: 'A'.repeat(2 * 2 ** 20) } })
  assertRejected({ ...config, data: { a: 'not base64' } })
  assertRejected({ ...config, data: { '../a': '' } })
  assertRejected({ ...network, kind: 'workload' })
  assertRejected({ ...network, name: 'a/b/c' })
  const port = { name: '', port: 80, targetPort: 'http', protocol: 'tcp' } as const
  assertRejected({ type: 'service', name: 'web', ports: [port, port] })
  assertRejected({ type: 'service', name: 'web', ports: [{ ...port, port: 0 }] })
  assertRejected({ type: 'volume', name: 'data', node: null, bytes: 0 })
})

test('a snapshot holds the objects, and has no such table when there are none', () => {
  const world = new World().init('ash')
  assert.not('objects' in snapshotOf(world.state))
  world.ok(put(network)).ok(put(config))
  const restored = restoreState(structuredClone(snapshotOf(world.state)))
  assert.equal(restored.objects, world.state.objects)
})

test.run()
