import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Clock } from '../../node/async/clock.ts'
import { LoopLag } from '../../node/measures/loop-lag.ts'

/** A fake event loop that fires its timers only when the test calls `reach`. */
const createLoop = () => {
  let nowMs = 0
  const waiting: (() => void)[] = []
  const clock: Clock = {
    wallMs: () => nowMs,
    monotonicMs: () => nowMs,
    after: (_, action) => {
      waiting.push(action)
      return () => undefined
    },
  }
  const reach = (atMs: number): void => {
    nowMs = atMs
    for (const action of waiting.splice(0)) action()
  }
  return { lag: new LoopLag(clock), reach }
}

test('the event loop lag is the maximum delay of its timers', () => {
  const { lag, reach } = createLoop()
  const fired: string[] = []
  lag.clock.after(100, () => fired.push('one'))
  reach(100)
  assert.is(lag.maxMs(), 0)
  lag.clock.after(50, () => fired.push('two'))
  reach(230)
  assert.is(lag.maxMs(), 80)
  lag.clock.after(50, () => fired.push('three'))
  reach(290)
  assert.is(lag.maxMs(), 80)
  assert.equal(fired, ['one', 'two', 'three'])
})

test('a delay is reported for one more window, and then expires', () => {
  const { lag, reach } = createLoop()
  lag.clock.after(50, () => undefined)
  reach(500)
  reach(5_500)
  assert.is(lag.maxMs(), 450)
  reach(10_600)
  assert.is(lag.maxMs(), 0)
})

test.run()
