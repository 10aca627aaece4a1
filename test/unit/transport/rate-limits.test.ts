import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { BUDGETS, RateLimits } from '../../../node/transport/rate-limits.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

const { swim, rumors } = BUDGETS

/** Says more than it may at once. */
const flood = (budgets: RateLimits, peer: string): number => {
  let said = 0
  while (budgets.spend(peer, 'swim', 10)) said += 1
  return said
}

test('a peer has a burst and a rate of messages', () => {
  const clock = virtualClock()
  const budgets = new RateLimits(clock)
  for (let second = 0; second < 100; second += 1) {
    for (let count = 0; count < swim.messages.perSecond; count += 1)
      assert.ok(budgets.spend('ash', 'swim', 100))
    clock.advance(1_000)
  }
  assert.is(flood(budgets, 'ash'), swim.messages.burst)
})

test('bytes are limited too, for each protocol and peer', () => {
  const budgets = new RateLimits(virtualClock())
  assert.not(budgets.spend('ash', 'rumors', rumors.bytes.burst + 1))
  assert.ok(budgets.spend('oak', 'rumors', 1_000))
  assert.ok(budgets.spend('ash', 'raft', 1_000))
})

test('a peer above its limit is barred, longer each time, until it has behaved for a while', () => {
  const clock = virtualClock()
  const budgets = new RateLimits(clock)
  for (const lastsMs of [1_000, 2_000, 4_000, 8_000, 16_000, 32_000, 60_000, 60_000]) {
    flood(budgets, 'ash')
    clock.advance(lastsMs - 1)
    assert.ok(budgets.isBanned('ash'), `${lastsMs} ms`)
    clock.advance(1)
    assert.not(budgets.isBanned('ash'))
    assert.not(budgets.isBanned('oak'))
  }
  clock.advance(600_001)
  flood(budgets, 'ash')
  clock.advance(1_000)
  assert.not(budgets.isBanned('ash'))
})

test('messages that queue up while this process stalls are within the burst', () => {
  const clock = virtualClock()
  const budgets = new RateLimits(clock)
  assert.ok(budgets.spend('ash', 'swim', 100))
  clock.advance(10_000)
  for (let count = 0; count < 100 * 10; count += 1) assert.ok(budgets.spend('ash', 'swim', 8_192))
})

test('former members take no memory', () => {
  const budgets = new RateLimits(virtualClock())
  flood(budgets, 'ash')
  budgets.keepOnly(new Set(['oak']))
  assert.not(budgets.isBanned('ash'))
})

test.run()
