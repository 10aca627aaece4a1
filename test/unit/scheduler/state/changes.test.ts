import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  apply,
  ChangeLog,
  type Command,
  type EntryChanges,
  emptyState,
  type RowChange,
  takeChanges,
} from '../../../../scheduler/index.ts'
import { restoreState, snapshotOf } from '../../../../scheduler/state/snapshot.ts'
import { World } from '../fixtures.ts'

/** Returns a change with a row name that is unique across all tables. */
const described = ({ table, before, after }: RowChange) => {
  const row = (after ?? before)!
  return { name: `${table} ${'spec' in row ? row.spec.name : row.id}`, before, after }
}

test('an entry records each row that it writes, with the row before and after', () => {
  const world = new World().init('ash')
  world.apply({ count: 1 })
  const [created] = world.changes
  assert.ok(created?.table === 'workload', 'the workload has changed')
  assert.is(created.before, null)
  assert.is(created.after, world.state.workloads.get('web'))
  assert.is(created.index, world.state.index)
  assert.is(created.atMs, world.nowMs)

  world.ok({ type: 'workload/Scale', name: 'web', count: 2 })
  const [scaled, ...others] = world.changes
  assert.equal(others, [])
  assert.is(scaled?.before, created.after, 'rows are shared between changes')
  assert.is(scaled?.after, world.state.workloads.get('web'))
})

test('an entry that changes no row records nothing', () => {
  const world = new World().init('ash').apply()
  world.apply()
  assert.equal(world.changes, [], 'an equal spec')
  world.refused({ type: 'workload/Stop', name: 'other' }, 'E_NOT_FOUND')
  assert.equal(world.changes, [], 'a rejected command')
  const index = world.state.index
  world.do({ type: 'workload/Scale', name: 'web', count: 5 }, `r${index}`)
  assert.equal(world.changes, [], 'a repeated request')
})

test('replaying the row changes of a log reproduces its state', () => {
  const world = new World().init('ash', 'birch', 'cedar').apply({ count: 4 }).settle()
  world.apply({ count: 3 }, { image: 'nginx:2' }).settle()
  world.report(world.slot('web.1'), { state: 'failed' }).settle()
  world.verdict('birch', 'dead').settle()
  world.ok({ type: 'workload/Remove', name: 'web' }).apply({ name: 'api' }).settle()

  const state = emptyState()
  const rows = new Map<string, unknown>()
  for (const { request, index } of world.log) {
    apply(state, request, { index, term: 1 })
    for (const change of takeChanges(state)) {
      const { name, before, after } = described(change)
      assert.is(
        rows.get(name) ?? null,
        before,
        `entry ${index}: ${name} equals the result of its previous change`,
      )
      if (after === null) rows.delete(name)
      else rows.set(name, after)
    }
  }
  const { cluster, nodes, tokens, workloads, pods } = state
  const kept = [cluster, ...nodes.values(), ...tokens.values(), ...workloads.values(), ...pods.values()]
  assert.equal(new Set(rows.values()), new Set(kept))
})

test('restoring a snapshot changes no row', () => {
  const world = new World().init('ash').apply().settle()
  assert.equal(takeChanges(restoreState(snapshotOf(world.state))), [])
})

const entry = (index: number, changeCount = 1): EntryChanges => ({
  index,
  command: { type: 'workload/Stop', name: 'web', atMs: index },
  changes: Array.from({ length: changeCount }, () => ({
    index,
    atMs: index,
    table: 'pod',
    before: null,
    after: null,
  })),
})
const indexesOf = (entries: readonly EntryChanges[]): number[] => entries.map(({ index }) => index)

test('the change log returns entries from an index, up to a limit', () => {
  const log = new ChangeLog(5)
  for (const index of [5, 7, 8, 12]) log.add(entry(index), 10)
  log.add(entry(13, 0), 10)
  assert.is(log.firstIndex, 5)
  assert.equal(indexesOf(log.from(0, 100)), [5, 7, 8, 12])
  assert.equal(indexesOf(log.from(6, 2)), [7, 8])
  assert.equal(indexesOf(log.from(9, 2)), [12])
  assert.equal(indexesOf(log.from(13, 2)), [], 'an entry without changes is not kept')
})

test('the change log evicts whole entries, oldest first, and tracks its first index', () => {
  const log = new ChangeLog(1, { changesMax: 5 })
  log.add(entry(1, 3), 0)
  log.add(entry(3, 2), 0)
  assert.is(log.firstIndex, 1)
  log.add(entry(4, 1), 0)
  assert.is(log.firstIndex, 2, 'entry 2 had no changes')
  assert.equal(indexesOf(log.from(0, 100)), [3, 4])
})

test('the change log is also bounded in bytes', () => {
  const log = new ChangeLog(1, { bytesMax: 1_000 })
  for (let index = 1; index <= 50; index++) log.add(entry(index), 300)
  assert.equal(indexesOf(log.from(0, 100)), [48, 49, 50])
  log.add(entry(51), 5_000)
  assert.is(log.firstIndex, 52, 'a single entry above the limit is not kept')
  assert.equal(log.from(0, 100), [])
})

test('ordinary documents leave the history after 4 MiB, but the newest 1,000 entries stay', () => {
  const retained = (bytes: number): number => {
    const log = new ChangeLog(1)
    const command = { type: 'audit/Note' } as Command
    for (let index = 1; index <= 6_000; index++) log.add({ index, command, changes: [] }, bytes)
    const entries = log.from(0, 6_000)
    assert.is(entries[0]!.index, log.firstIndex)
    return entries.length
  }
  assert.is(retained(500), 6_000)
  assert.ok(retained(2_048) >= 2_048 && retained(2_048) <= 2_048 * 1.1, 'the size limits the history')
  assert.ok(retained(20_000) >= 1_000 && retained(20_000) <= 1_100, 'the newest entries stay')
})

test.run()
