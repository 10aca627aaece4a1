import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { DIAL_COUNTS_MS, DIALS_MAX, DialLoop, HEAD_START_MS } from '../../../node/transport/dial-loop.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

const loopOf = (self: string) => {
  const clock = virtualClock()
  const dials: [number, string][] = []
  const loop = new DialLoop({
    self,
    clock,
    random: () => 0.5,
    dial: peer => dials.push([clock.monotonicMs(), peer]),
  })
  return { clock, dials, loop }
}

test('the lower id dials at once, the higher one after a head start', () => {
  const { clock, dials, loop } = loopOf('m')
  loop.want(new Set(['a', 'z']), null)
  clock.advance(100)
  assert.equal(
    dials.map(([, peer]) => peer),
    ['z'],
  )
  clock.advance(HEAD_START_MS * 2)
  assert.equal(
    dials.map(([, peer]) => peer),
    ['z', 'a'],
  )
})

test('failed dials back off from 100 ms to 2 s', () => {
  const { clock, dials, loop } = loopOf('a')
  loop.want(new Set(['z']), null)
  for (let count = 0; count < 8; count += 1) {
    clock.advance(3_000)
    loop.finished('z', 'failed')
  }
  clock.advance(3_000)
  const gaps = dials.slice(1).map(([atMs], index) => atMs - 3_000 * (index + 1))
  assert.equal(gaps, [100, 200, 400, 800, 1_600, 2_000, 2_000, 2_000])
})

test('in a large cluster, only peers with a message to send dial at once after a loss', () => {
  const { clock, dials, loop } = loopOf('m')
  const peers = Array.from({ length: 20 }, (_, index) => `a${index}`)
  loop.want(new Set(peers), new Set(peers))
  for (const peer of peers) loop.connected(peer)
  clock.advance(10_000)
  loop.lost('a1', 'broken')
  loop.lost('a2', 'broken')
  loop.hurry('a2')
  clock.advance(100)
  assert.equal(dials, [[10_000, 'a2']])
  clock.advance(4_000)
  assert.is(dials.at(-1)?.[1], 'a1')
})

test('a member that returns to a large cluster is not dialled by all members at once', () => {
  const { clock, dials, loop } = loopOf('m')
  const peers = Array.from({ length: 20 }, (_, index) => `a${index}`)
  loop.want(new Set(peers), new Set(peers))
  for (const peer of peers.slice(1)) loop.connected(peer)
  loop.refresh('a0')
  clock.advance(100)
  assert.equal(dials, [])
  clock.advance(4_000)
  assert.is(dials.length, 1)
})

test('a new address does not delay a dial that a message waits for', () => {
  const { clock, dials, loop } = loopOf('m')
  const peers = Array.from({ length: 20 }, (_, index) => `a${index}`)
  loop.want(new Set(peers), new Set(peers))
  for (const peer of peers.slice(1)) loop.connected(peer)
  loop.hurry('a0')
  loop.refresh('a0')
  clock.advance(1)
  assert.is(dials.length, 1)
})

test('a new member of a large cluster dials without a delay', () => {
  const { clock, dials, loop } = loopOf('a')
  const peers = Array.from({ length: 20 }, (_, index) => `b${index}`)
  loop.want(new Set(peers), new Set(peers.slice(0, 3)))
  clock.advance(20)
  assert.is(dials.length, 3)
})

test('a lost connection is redialled at once even by the higher id, and a long-lived one resets the back-off', () => {
  const { clock, dials, loop } = loopOf('m')
  loop.want(new Set(['a']), null)
  loop.connected('a')
  clock.advance(10_000)
  assert.equal(dials, [])
  loop.lost('a', 'broken')
  clock.advance(20)
  assert.is(dials.length, 1)
  loop.finished('a', 'refused')
  clock.advance(99)
  assert.is(dials.length, 1)
  clock.advance(2)
  assert.is(dials.length, 2)
})

test('a short-lived connection does not reset the back-off', () => {
  const { clock, dials, loop } = loopOf('a')
  loop.want(new Set(['z']), null)
  clock.advance(20)
  for (let count = 0; count < 4; count += 1) {
    loop.finished('z', 'failed')
    clock.advance(2_000)
  }
  const before = dials.length
  loop.connected('z')
  loop.lost('z', 'broken')
  clock.advance(500)
  assert.is(dials.length, before)
})

test('a waiting message ends the head start but not a back-off', () => {
  const { clock, dials, loop } = loopOf('z')
  loop.want(new Set(['a']), null)
  assert.ok(loop.hurry('a'))
  clock.advance(0)
  assert.is(dials.length, 1)
  assert.ok(loop.hurry('a'))
  loop.finished('a', 'failed')
  assert.not(loop.hurry('a'))
  assert.not(loop.hurry('stranger'))
})

test('concurrent dials are limited, and each finished dial frees a slot', () => {
  const { clock, dials, loop } = loopOf('a')
  const peers = Array.from({ length: DIALS_MAX + 3 }, (_, index) => `z${index}`)
  loop.want(new Set(peers), null)
  clock.advance(100)
  assert.is(dials.length, DIALS_MAX)
  loop.connected('z0')
  loop.finished('z0', 'connected')
  assert.is(dials.length, DIALS_MAX + 1)
  loop.want(new Set(peers.filter(peer => peer !== 'z1')), null)
  assert.is(dials.length, DIALS_MAX + 2)
})

test('dials to live peers do not wait for dials to dead machines', () => {
  const { clock, dials, loop } = loopOf('a')
  const dead = Array.from({ length: DIALS_MAX }, (_, index) => `dead-${index}`)
  loop.want(new Set([...dead, 'living']), null)
  clock.advance(20 + DIAL_COUNTS_MS)
  assert.is(dials.at(-1)?.[1], 'living')
  loop.finished('dead-0', 'failed')
  clock.advance(60_000)
  assert.is(dials.length, DIALS_MAX + 2, 'the others are still being dialled')
})

test('a removed peer is not dialled again', () => {
  const { clock, dials, loop } = loopOf('a')
  loop.want(new Set(['z']), null)
  loop.want(new Set(), null)
  clock.advance(60_000)
  loop.finished('z', 'failed')
  clock.advance(60_000)
  assert.equal(dials, [])
})

test('a non-persistent peer is dialled only when a message is waiting', () => {
  const { clock, dials, loop } = loopOf('a')
  loop.want(new Set(['y', 'z']), new Set(['y']))
  clock.advance(10_000)
  assert.equal(
    dials.map(([, peer]) => peer),
    ['y'],
  )
  assert.ok(loop.hurry('z'))
  clock.advance(0)
  assert.is(dials.length, 2)
  loop.finished('z', 'failed')
  assert.not(loop.hurry('z'), 'the peer is in back-off')
  clock.advance(60_000)
  assert.is(dials.length, 2)
  assert.ok(loop.hurry('z'))
  clock.advance(0)
  assert.is(dials.length, 3)
})

test('a broken connection to a non-persistent peer causes one dial, and an idle close causes none', () => {
  const { clock, dials, loop } = loopOf('a')
  loop.want(new Set(['z']), new Set())
  loop.connected('z')
  clock.advance(10_000)
  loop.lost('z', 'expected')
  clock.advance(60_000)
  assert.is(dials.length, 0)
  loop.connected('z')
  clock.advance(10_000)
  loop.lost('z', 'broken')
  clock.advance(60_000)
  assert.is(dials.length, 1)
  loop.finished('z', 'refused')
  clock.advance(60_000)
  assert.is(dials.length, 1)
})

test('a peer that becomes persistent is dialled soon', () => {
  const { clock, dials, loop } = loopOf('a')
  loop.want(new Set(['z']), new Set())
  clock.advance(60_000)
  assert.is(dials.length, 0)
  loop.want(new Set(['z']), null)
  clock.advance(20)
  assert.is(dials.length, 1)
})

test.run()
