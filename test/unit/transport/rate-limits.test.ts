import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { BUDGETS, RateLimits } from '../../../node/transport/rate-limits.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

const { swim, rumors } = BUDGETS

/** Sends messages until the rate limit rejects one, and returns how many were accepted. */
const flood = (limits: RateLimits, peer: string): number => {
  let accepted = 0
  while (limits.spend(peer, 'swim', 10)) accepted += 1
  return accepted
}

test('messages of a peer are limited by a rate and a burst size', () => {
  const clock = virtualClock()
  const limits = new RateLimits(clock)
  for (let second = 0; second < 100; second += 1) {
    for (let count = 0; count < swim.messages.perSecond; count += 1)
      assert.ok(limits.spend('ash', 'swim', 100))
    clock.advance(1_000)
  }
  assert.is(flood(limits, 'ash'), swim.messages.burst)
})

test('bytes are limited per protocol and peer', () => {
  const limits = new RateLimits(virtualClock())
  assert.not(limits.spend('ash', 'rumors', rumors.bytes.burst + 1))
  assert.ok(limits.spend('oak', 'rumors', 1_000))
  assert.ok(limits.spend('ash', 'raft', 1_000))
})

test('a peer above its limit is banned with exponential back-off, which resets after ten quiet minutes', () => {
  const clock = virtualClock()
  const limits = new RateLimits(clock)
  for (const lastsMs of [1_000, 2_000, 4_000, 8_000, 16_000, 32_000, 60_000, 60_000]) {
    flood(limits, 'ash')
    clock.advance(lastsMs - 1)
    assert.ok(limits.isBanned('ash'), `${lastsMs} ms`)
    clock.advance(1)
    assert.not(limits.isBanned('ash'))
    assert.not(limits.isBanned('oak'))
  }
  clock.advance(600_001)
  flood(limits, 'ash')
  clock.advance(1_000)
  assert.not(limits.isBanned('ash'))
})

test('messages that queue up while this process stalls are within the burst', () => {
  const clock = virtualClock()
  const limits = new RateLimits(clock)
  assert.ok(limits.spend('ash', 'swim', 100))
  clock.advance(10_000)
  for (let count = 0; count < 100 * 10; count += 1) assert.ok(limits.spend('ash', 'swim', 8_192))
})

test('the rate-limit state of a removed member is dropped', () => {
  const limits = new RateLimits(virtualClock())
  flood(limits, 'ash')
  limits.keepOnly(new Set(['oak']))
  assert.not(limits.isBanned('ash'))
})

test.run()
