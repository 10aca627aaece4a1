// Estimating a node's clock skew: the sample with the shortest round trip of each peer, then the median over the peers.
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { ClockOffsets, median } from '../../../node/peers/clock-watch.ts'

const WALL_MS = Date.UTC(2026, 0, 1)

/** A node that samples the clocks of its peers, and whose wall clock can be set. */
class Sampler {
  readonly offsets = new ClockOffsets()
  monotonicMs = 1_000
  /** How far the local wall clock is ahead of true time. */
  aheadMs = 0

  /**
   * Samples a peer whose clock is `peerAheadMs` ahead of true time. `there` and `back` are the one-way latencies in ms.
   */
  sample(peer: string, peerAheadMs: number, { there = 1, back = 1 } = {}): this {
    const trueMs = WALL_MS + this.monotonicMs
    this.monotonicMs += there + back
    this.offsets.note(peer, {
      sentAtMs: trueMs + this.aheadMs,
      gotAtMs: trueMs + there + back + this.aheadMs,
      theirsMs: trueMs + there + peerAheadMs,
      tookMs: there + back,
      monotonicMs: this.monotonicMs,
    })
    return this
  }

  skew(): number | null {
    const skewMs = this.offsets.skewMs(this.monotonicMs)
    return skewMs === null ? null : Math.round(skewMs)
  }
}

test('without samples the skew is unknown', () => {
  assert.is(new Sampler().skew(), null)
})

test('the skew is positive when the local clock is ahead', () => {
  const ahead = new Sampler()
  ahead.aheadMs = 3_000
  assert.is(ahead.sample('b', 0).skew(), 3_000)
  assert.is(new Sampler().sample('b', 500).skew(), -500)
})

test('the sample with the shortest round trip is used for each peer', () => {
  const sampler = new Sampler().sample('b', 0, { there: 400, back: 2 }).sample('b', 0, { there: 1, back: 1 })
  assert.is(sampler.sample('b', 0, { there: 1, back: 300 }).skew(), 0)
})

test('one peer with a wrong clock does not change the result', () => {
  assert.is(new Sampler().sample('b', 0).sample('c', 3_600_000).sample('d', 10).skew(), -10)
})

test('with two peers, the median is the smaller skew', () => {
  assert.is(median([5_000, 0]), 0)
  assert.is(median([-20, 5_000]), -20)
  assert.is(median([1, 2, 3]), 2)
  assert.is(median([4]), 4)
})

test("after a peer's clock jumps, its next sample replaces the older ones", () => {
  const sampler = new Sampler().sample('b', 9_000)
  assert.is(sampler.skew(), -9_000)
  assert.is(sampler.sample('b', 0, { there: 20, back: 20 }).skew(), 0)
})

test('all samples are dropped when the local clock jumps', () => {
  const sampler = new Sampler().sample('b', 0).sample('c', 0)
  sampler.aheadMs = 60_000
  assert.is(sampler.sample('b', 0).skew(), 60_000)
})

test('a sample is dropped if the local clock jumps during the request', () => {
  const offsets = new ClockOffsets()
  offsets.note('b', { sentAtMs: 1_000, gotAtMs: 61_010, theirsMs: 1_005, tookMs: 10, monotonicMs: 50 })
  assert.is(offsets.skewMs(60), null)
})

test('expired samples and removed peers are ignored', () => {
  const sampler = new Sampler().sample('b', 700)
  sampler.monotonicMs += 299_000
  assert.is(sampler.skew(), -700)
  sampler.monotonicMs += 1_001
  assert.is(sampler.skew(), null)
  sampler.sample('b', 700).offsets.keepOnly(new Set(['c']))
  assert.is(sampler.skew(), null)
})

test.run()
