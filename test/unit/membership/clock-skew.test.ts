import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { clockMetadata, roundSkewMs, skewMsOf } from '../../../node/membership/metadata/clock-skew.ts'

test('a small skew is not published, a larger one as a power of two', () => {
  assert.is(roundSkewMs(0, null), 0)
  assert.is(roundSkewMs(0, 200), 0)
  assert.is(roundSkewMs(0, 300), 256)
  assert.is(roundSkewMs(0, -3_100), -4_096)
})

test('the published skew changes only after a large change', () => {
  assert.is(roundSkewMs(1_024, 1_900), 1_024)
  assert.is(roundSkewMs(1_024, 2_100), 2_048)
  assert.is(roundSkewMs(1_024, -1_024), -1_024)
  assert.is(roundSkewMs(256, 130), 256)
  assert.is(roundSkewMs(256, 120), 0)
  assert.is(roundSkewMs(256, null), 256, 'an unknown skew changes nothing')
})

test('a published skew survives a round trip, and invalid strings parse as 0', () => {
  const parse = (metadata: Readonly<Record<string, string>>) =>
    skewMsOf({ id: 'n', incarnation: 1, state: 'alive', addresses: [], metadata })
  for (const value of [0, 512, -65_536, roundSkewMs(0, 1e20)]) assert.is(parse(clockMetadata(value)), value)
  for (const skewMs of ['', 'x', '1e9', '99999999999999', '--1']) assert.is(parse({ skewMs }), 0)
  assert.is(skewMsOf(undefined), 0)
})

test.run()
