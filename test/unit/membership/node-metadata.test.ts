// When a node publishes changes of its disk latency and clock skew: a rare change at once, frequent changes coalesced.
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { NodeMetadata, pauseMsOf, UPDATE_MS } from '../../../node/membership/metadata/node-metadata.ts'

const defaults = { size: 5, diskMs: 4, skewMs: 0 }

test('small changes are not published', () => {
  const ownMetadata = new NodeMetadata()
  assert.not(ownMetadata.update({ nowMs: 0, size: 5, diskMs: null, skewMs: null }))
  assert.equal(ownMetadata.metadata(), {})
  assert.ok(ownMetadata.update({ nowMs: UPDATE_MS, ...defaults }))
  assert.equal(ownMetadata.metadata(), { diskMs: '4' })
  assert.not(ownMetadata.update({ nowMs: 9 * UPDATE_MS, ...defaults, diskMs: 6, skewMs: 200 }))
})

test('changes during the pause are published together', () => {
  const ownMetadata = new NodeMetadata()
  const size = 160
  assert.is(pauseMsOf(size), 10 * UPDATE_MS)
  assert.ok(ownMetadata.update({ nowMs: 0, ...defaults, size }))
  assert.not(ownMetadata.update({ nowMs: UPDATE_MS, ...defaults, size, diskMs: 64 }))
  assert.not(ownMetadata.update({ nowMs: 5 * UPDATE_MS, ...defaults, size, diskMs: 64, skewMs: 1_000 }))
  assert.equal(ownMetadata.metadata(), { diskMs: '4' })
  assert.ok(ownMetadata.update({ nowMs: 10 * UPDATE_MS, ...defaults, size, diskMs: 64, skewMs: 1_000 }))
  assert.equal(ownMetadata.metadata(), { diskMs: '64', skewMs: '1024' })
})

test('a change that reverts during the pause is not published', () => {
  const ownMetadata = new NodeMetadata()
  ownMetadata.update({ nowMs: 0, ...defaults, size: 160 })
  assert.not(ownMetadata.update({ nowMs: UPDATE_MS, ...defaults, size: 160, diskMs: 500 }))
  assert.not(ownMetadata.update({ nowMs: 60 * UPDATE_MS, ...defaults, size: 160 }))
})

test('a full disk is published at once', () => {
  const ownMetadata = new NodeMetadata()
  ownMetadata.update({ nowMs: 0, ...defaults })
  assert.ok(ownMetadata.update({ nowMs: 1, ...defaults, diskProblem: 'full' }))
  assert.equal(ownMetadata.metadata(), { diskMs: '4', disk: 'full' })
  assert.ok(ownMetadata.update({ nowMs: 2, ...defaults }))
  assert.equal(ownMetadata.metadata(), { diskMs: '4' })
})

test('after the pause a change is published at once, in a cluster of any size', () => {
  const ownMetadata = new NodeMetadata()
  ownMetadata.update({ nowMs: 0, ...defaults, size: 1_000 })
  assert.ok(ownMetadata.update({ nowMs: pauseMsOf(1_000), ...defaults, size: 1_000, diskMs: 500 }))
})

test('a thousand nodes together publish no more changes a second than sixteen', () => {
  const changesPerSecond = (size: number): number => {
    const ownMetadata = new NodeMetadata()
    const forMs = 10 * pauseMsOf(1_000)
    let count = 0
    // Everything changes all the time.
    for (let nowMs = 0; nowMs < forMs; nowMs += UPDATE_MS)
      count += ownMetadata.update({ nowMs, size, diskMs: nowMs % (2 * UPDATE_MS) === 0 ? 4 : 400, skewMs: 0 })
        ? 1
        : 0
    return (size * count * 1_000) / forMs
  }
  const few = changesPerSecond(16)
  for (const size of [100, 1_000])
    assert.ok(changesPerSecond(size) <= 1.1 * few, `${changesPerSecond(size)} of ${few}`)
})

test.run()
