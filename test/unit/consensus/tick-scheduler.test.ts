import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { TickScheduler } from '../../../node/consensus/tick-scheduler.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

const TICK_MS = 25

const create = () => {
  const clock = virtualClock(1_000)
  const scheduler = new TickScheduler(TICK_MS)
  const wokenMs: number[] = []
  const sleeper = {
    monotonicMs: clock.monotonicMs,
    after: (delayMs: number) => clock.after(delayMs, () => wokenMs.push(clock.monotonicMs())),
  }
  return {
    clock,
    pulse: scheduler,
    wokenMs,
    rest: (ticks: number) => scheduler.rest(ticks, sleeper),
    pass: () => scheduler.pass(clock.monotonicMs()),
  }
}

test('a busy node wakes up for each tick', () => {
  const { clock, wokenMs, rest, pass } = create()
  for (let count = 0; count < 4; count++) {
    rest(0)
    clock.advance(TICK_MS)
    assert.equal(pass(), [1_000 + (count + 1) * TICK_MS])
  }
  assert.equal(wokenMs, [1_025, 1_050, 1_075, 1_100])
})

test('an idle node sleeps through ticks, and gets them before the next input', () => {
  const { clock, wokenMs, rest, pass } = create()
  rest(7)
  clock.advance(110)
  assert.equal(pass(), [1_025, 1_050, 1_075, 1_100])
  // A heartbeat arrived, so the node may sleep as long again.
  rest(7)
  clock.advance(199)
  assert.equal(wokenMs, [1_300])
  assert.is(pass().length, 8)
})

test('a planned sleep can be shortened', () => {
  const { clock, wokenMs, rest } = create()
  rest(7)
  clock.advance(10)
  rest(0)
  clock.advance(1_000)
  assert.equal(wokenMs, [1_025])
})

test('a timer for the next tick stays, although the node has become idle', () => {
  const { clock, wokenMs, rest, pass } = create()
  rest(0)
  rest(7)
  clock.advance(TICK_MS)
  assert.equal(pass(), [1_025])
  rest(6)
  clock.advance(1_000)
  assert.equal(wokenMs, [1_025, 1_200])
})

test('after a stall, only the planned number of ticks is delivered', () => {
  const { clock, rest, pass } = create()
  rest(3)
  clock.advance(5_000)
  assert.equal(pass(), [1_025, 1_050, 1_075, 1_100])
  rest(0)
  assert.equal(pass(), [])
  clock.advance(TICK_MS)
  assert.equal(pass(), [6_025])
})

test('a timer that fires slightly early delivers its tick, and one that fires much too early is rescheduled', () => {
  const { clock, pulse: scheduler, wokenMs, rest, pass } = create()
  rest(0)
  clock.advance(TICK_MS - 0.6)
  assert.equal(pass(), [1_025])
  rest(0)
  clock.advance(10)
  scheduler.woke()
  assert.equal(pass(), [])
  rest(0)
  clock.advance(TICK_MS)
  assert.equal(wokenMs, [1_050])
})

test.run()
