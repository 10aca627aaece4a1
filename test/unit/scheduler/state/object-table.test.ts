/** The indexes and the order of the object table, compared with scans of a plain table. */
import fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type ClusterObject, emptyState, forkOf, type State } from '../../../../scheduler/index.ts'
import { objectKey } from '../../../../scheduler/model/object-key.ts'
import { BY_NAMESPACE, BY_OWNER, defineKind } from '../../../../scheduler/objects/kind.ts'
import { ChangeRecorder, Table } from '../../../../scheduler/state/changes.ts'
import { allObjects, ObjectTable } from '../../../../scheduler/state/object-table.ts'
import { compareObjects } from '../../../../scheduler/state/order.ts'
import { tablesOf } from '../../../../scheduler/state/tables.ts'
import { orderedObjects } from '../ordered-objects.ts'

const [SHIPS, BOATS] = [defineKind('ship'), defineKind('boat')]

const specs = fc.record(
  {
    type: fc.constant('stored' as const),
    kind: fc.constantFrom(SHIPS.name, BOATS.name),
    name: fc.constantFrom('a', 'b', 'shop/a', 'shop/b'),
  },
  { noNullPrototype: true },
)

const steps = fc.record({
  action: fc.constantFrom('create', 'create', 'update', 'reinsert', 'delete', 'sort', 'next entry', 'read'),
  spec: specs,
  owner: fc.constantFrom('workload/web', 'workload/db'),
})

const assertIndexes = (state: State, rows: readonly ClusterObject[]): void => {
  const { objects } = state
  assert.equal(SHIPS.list(state), rows.filter(SHIPS.is))
  assert.equal(
    BOATS.list(state, 'shop'),
    rows.filter(row => BOATS.is(row) && BY_NAMESPACE(row) === 'shop'),
  )
  assert.equal(
    objects.select(BY_OWNER, 'workload/web'),
    rows.filter(({ owner }) => owner === 'workload/web'),
  )
  assert.equal(
    [...objects.indexValues(BY_NAMESPACE).keys()].sort(),
    [...new Set(rows.map(BY_NAMESPACE))].sort(),
  )
}

test('indexes and order equal those of a plain table after any writes, rollbacks and sorts', () => {
  fc.assert(
    fc.property(fc.array(steps, { minLength: 10, maxLength: 50 }), all => {
      const state = emptyState()
      const { objects } = tablesOf(state)
      const plain = new Table<string, 'object'>('object', new ChangeRecorder())
      let index = 1
      for (const { action, spec, owner } of all) {
        const key = objectKey(spec)
        const createdIndex = plain.get(key)?.createdIndex ?? (action === 'reinsert' ? 1 : index)
        if (action === 'next entry') index++
        else if (action === 'read') assertIndexes(state, [...plain.values()])
        else if (action === 'delete') for (const table of [objects, plain]) table.delete(key)
        else if (action === 'sort') {
          objects.sort()
          plain.sort(compareObjects)
        } else
          for (const table of [objects, plain])
            table.set(key, { spec, owner, createdIndex, modifiedIndex: index })
        assert.equal(orderedObjects(state), [...plain.values()])
      }
      assertIndexes(state, [...plain.values()])
    }),
    { numRuns: 500 },
  )
})

test('the indexes of a fork include its writes, and those of its base do not', () => {
  fc.assert(
    fc.property(fc.array(specs), fc.array(fc.tuple(specs, fc.boolean())), (stored, writes) => {
      const state = emptyState()
      for (const spec of stored)
        tablesOf(state).objects.set(objectKey(spec), { spec, createdIndex: 1, modifiedIndex: 1 })
      const before = [...allObjects(state).values()]
      const fork = forkOf(state)
      for (const [spec, isPut] of writes) {
        const write = { atMs: 1, checkIndex: null }
        fork.try(
          isPut
            ? { ...write, type: 'object/Put', spec }
            : { ...write, type: 'object/Remove', key: objectKey(spec) },
        )
      }
      assertIndexes(fork.state(), [...allObjects(fork.state()).values()])
      assertIndexes(state, before)
    }),
  )
})

test('a list stays the same array until an object of its kind changes', () => {
  const state = emptyState()
  const put = (kind: string, name: string) =>
    tablesOf(state).objects.set(`${kind}/${name}`, {
      spec: { type: 'stored', kind, name },
      createdIndex: 1,
      modifiedIndex: 1,
    })
  put('ship', 'a')
  const ships = SHIPS.list(state)
  put('boat', 'a')
  assert.is(SHIPS.list(state), ships)
  put('ship', 'b')
  assert.equal([ships.length, SHIPS.list(state).length], [1, 2])
})

test('rolling back a deletion rewrites no other row of a large table', () => {
  const table = new ObjectTable('object', new ChangeRecorder())
  const rowOf = (kind: string, index: number): ClusterObject => ({
    spec: { type: 'stored', kind, name: `n${index}` },
    createdIndex: index,
    modifiedIndex: index,
  })
  const roles = [rowOf('role', 1), rowOf('role', 2)]
  for (const row of roles) table.set(`role/${row.spec.name}`, row)
  for (let index = 3; index < 10_000; index++) table.set(`widget/n${index}`, rowOf('widget', index))
  const byKind = ({ spec }: ClusterObject): string => ('kind' in spec ? spec.kind : '')
  const widgets = table.select(byKind, 'widget')
  const { version } = table
  let reads = 0
  const get = table.get.bind(table)
  table.get = key => {
    reads++
    return get(key)
  }
  table.delete('role/n1')
  table.set('role/n1', roles[0]!)
  table.sort()
  assert.equal(table.select(byKind, 'role'), roles)
  assert.equal([...table.writtenSince(version)!], ['role/n1'])
  assert.is(table.select(byKind, 'widget'), widgets)
  assert.ok(reads < 20, `${reads} rows were read`)
  table.set('role/n1', { ...roles[0]!, createdIndex: 10_000 })
  assert.is(table.select(byKind, 'role')[0], roles[1], 'a row that is recreated in place is the newest')
})

test.run()
