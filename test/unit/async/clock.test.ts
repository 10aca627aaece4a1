import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { coalescingClock } from '../../../node/async/clock.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

test('long timers are coalesced, never fire early, and fire with a bounded delay', () => {
  const time = virtualClock()
  const clock = coalescingClock(time)
  const firedMs = new Map<number, number>()
  const delays = [0, 3, 11, 250, 260, 270, 400, 1_000, 1_010, 5_000]
  time.advance(7)
  for (const delayMs of delays) clock.after(delayMs, () => firedMs.set(delayMs, time.monotonicMs() - 7))
  time.advance(6_000)
  for (const delayMs of delays) {
    const lateMs = firedMs.get(delayMs)! - delayMs
    assert.ok(lateMs >= 0 && lateMs <= Math.min(delayMs / 6, 64), `${delayMs}: ${lateMs} ms late`)
  }
  assert.is(firedMs.get(3), 3)
  assert.is(firedMs.get(1_000), firedMs.get(1_010))
})

test('a negative delay is passed to the underlying clock unchanged', () => {
  const delays: number[] = []
  const clock = coalescingClock({
    ...virtualClock(),
    after: delayMs => {
      delays.push(delayMs)
      return () => undefined
    },
  })
  clock.after(-0.001, () => undefined)
  assert.equal(delays, [-0.001])
})

test('a cancelled timer does not fire', () => {
  const time = virtualClock()
  const cancel = coalescingClock(time).after(500, () => assert.unreachable())
  cancel()
  time.advance(1_000)
})

test.run()
