import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { chooseStart } from '../../../node/consensus/startup.ts'
import type { StoredSnapshot } from '../../../node/consensus/storage.ts'
import { Failure } from '../../../node/diagnostics/errors.ts'
import {
  type Entry,
  type Epoch,
  emptyConfiguration,
  rejoiningState,
  type SavedState,
} from '../../../raft/index.ts'

const snapshotAt = (index: number, term = 1): StoredSnapshot => ({
  meta: { index, term, configuration: emptyConfiguration },
  data: new Uint8Array(),
})

const saved = (snapshotIndex: number | null, first: number, last: number, term = 1): SavedState => ({
  hardState: { term, vote: null, commit: 0 },
  snapshot: snapshotIndex === null ? null : snapshotAt(snapshotIndex, term).meta,
  entries: Array.from(
    { length: last - first + 1 },
    (_, i): Entry => ({ type: 'noop', index: first + i, term }),
  ),
})

const startOf = (stored: SavedState, snapshots: readonly StoredSnapshot[]): number | null =>
  chooseStart(stored, snapshots).saved.snapshot?.index ?? null

test('the snapshot recorded in the log is used', () => {
  assert.is(startOf(saved(20, 10, 30), [snapshotAt(20), snapshotAt(10)]), 20)
})

test('a snapshot newer than the recorded one is used, and a matching log is retained', () => {
  const start = chooseStart(saved(20, 10, 30), [snapshotAt(28), snapshotAt(20)])
  assert.is(start.saved.snapshot?.index, 28)
  assert.is(start.saved.entries.length, 21)
  assert.not(start.mustReset)
  assert.is(startOf(saved(null, 1, 30), [snapshotAt(28)]), 28)
})

test('an interrupted installation is finished, and replaces the log', () => {
  for (const newest of [snapshotAt(90, 3), snapshotAt(28, 3)]) {
    const start = chooseStart(saved(20, 10, 30), [newest, snapshotAt(20)])
    assert.ok(start.mustReset)
    assert.equal(start.saved.entries, [])
    assert.equal(start.saved.hardState, { term: 3, vote: null, commit: newest.meta.index })
  }
})

test('startup falls back from a damaged snapshot to the previous snapshot and the log', () => {
  const start = chooseStart(saved(20, 10, 30), [snapshotAt(10)])
  assert.is(start.saved.snapshot?.index, 10)
  assert.is(start.saved.hardState.commit, 20, 'the entries of the lost snapshot are committed')
  assert.is(startOf(saved(20, 1, 30), []), null, 'a log that starts at index 1 needs no snapshot')
})

test('a gap between snapshot and log fails with E_DISK_DAMAGED and a repair hint', () => {
  for (const snapshots of [[], [snapshotAt(8)]]) {
    try {
      chooseStart(saved(20, 10, 30), snapshots)
      assert.unreachable()
    } catch (thrown) {
      assert.ok(thrown instanceof Failure && thrown.code === 'E_DISK_DAMAGED')
      assert.match(thrown.hint ?? '', /tutti repair/)
    }
  }
})

const recoveredAt = (index: number, term = 1): StoredSnapshot => {
  const snapshot = snapshotAt(index, term)
  const epoch = { number: 1, mark: 'm' }
  return {
    ...snapshot,
    meta: { ...snapshot.meta, configuration: { ...emptyConfiguration, voters: ['a'], epoch } },
  }
}

test('an interrupted recovery is finished, even if its snapshot is not newer than the log', () => {
  const start = chooseStart(saved(20, 10, 30, 3), [recoveredAt(30, 3), snapshotAt(20, 3)])
  assert.is(start.mustReset, true)
  assert.equal(start.saved.entries, [])
  assert.equal(start.saved.snapshot, recoveredAt(30, 3).meta)
  assert.equal(start.saved.hardState, { term: 4, vote: null, commit: 30 })
})

test('snapshots from before a recovery are ignored, whatever their index', () => {
  const { meta } = recoveredAt(30)
  const stored = { ...saved(null, 31, 40), snapshot: meta }
  assert.is(startOf(stored, [recoveredAt(30), snapshotAt(90)]), 30)
  assert.throws(() => chooseStart(stored, [snapshotAt(90)]))
})

test('a node that entered an epoch without any entries remembers the epoch', () => {
  const { epoch } = recoveredAt(30).meta.configuration
  const start = chooseStart(rejoiningState(epoch as Epoch), [snapshotAt(90), snapshotAt(80)])
  assert.equal(start.saved, rejoiningState(epoch as Epoch))
  assert.is(start.mustReset, false)
})

test.run()
