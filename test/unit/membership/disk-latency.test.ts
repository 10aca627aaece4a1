import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { diskMetadata, diskMsOf, roundDiskMs } from '../../../node/membership/metadata/disk-latency.ts'

test('write latency is rounded to a power of two, from 1 to 65536 ms', () => {
  assert.is(roundDiskMs(null, null), null)
  assert.is(roundDiskMs(null, 0.1), 1)
  assert.is(roundDiskMs(null, 5), 4)
  assert.is(roundDiskMs(null, 50), 64)
  assert.is(roundDiskMs(null, 1e9), 65_536)
})

test('the published latency is unchanged while it is accurate within a factor of two', () => {
  for (const paceMs of [4, 6, 8, 15.9, 16]) assert.is(roundDiskMs(8, paceMs), 8)
  assert.is(roundDiskMs(8, 3.9), 4)
  assert.is(roundDiskMs(8, 17), 16)
  assert.is(roundDiskMs(8, null), 8)
})

test('a published latency survives a round trip, and invalid strings parse as null', () => {
  const member = (metadata: Readonly<Record<string, string>>) =>
    ({ id: 'n', incarnation: 0, state: 'alive', addresses: [], metadata }) as const
  assert.is(diskMsOf(member(diskMetadata(64))), 64)
  assert.is(diskMsOf(member(diskMetadata(null))), null)
  assert.is(diskMsOf(undefined), null)
  for (const diskMs of ['', '-1', '1e3', 'NaN', '123456']) assert.is(diskMsOf(member({ diskMs })), null)
})

test.run()
