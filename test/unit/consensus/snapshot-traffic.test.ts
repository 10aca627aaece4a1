import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { SnapshotTraffic } from '../../../node/consensus/snapshot-traffic.ts'

test('a slow snapshot is encoded in time slices and saved once', () => {
  let nowMs = 0
  const encoding = function* () {
    for (let step = 0; step < 20; step++) {
      nowMs += 1
      yield
    }
    return Uint8Array.of(7)
  }
  const meta = { index: 5, term: 1 }
  const applier = { isSnapshotDue: true, snapshot: () => ({ meta, trailing: 3, data: encoding() }) }
  const saved: unknown[] = []
  const store = { save: async (snapshot: unknown) => void saved.push(snapshot) }
  const later: unknown[] = []
  const ctx = {
    monotonicMs: () => nowMs,
    afterSending: (message: unknown) => later.push(message),
    pipe: () => undefined,
  } as never
  const traffic = new SnapshotTraffic(store as never, applier as never, Symbol('core'))
  traffic.takeWhenDue(ctx)
  let sliceCount = 1
  for (; later.length > 0; sliceCount++) {
    assert.equal(saved, [])
    traffic.takeWhenDue(ctx)
    traffic.settled(later.shift() as never, ctx)
  }
  assert.is(sliceCount, 6)
  assert.equal(saved, [{ meta, data: Uint8Array.of(7) }])
})

test.run()
