import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { runInSlices, runSlice, type Steps } from '../../../node/actor/steps.ts'
import { type VirtualClock, virtualClock } from '../../harness/virtual-clock.ts'

/** Each step takes a millisecond. */
function* stepsOf(clock: VirtualClock, count: number): Steps<string> {
  for (let step = 0; step < count; step++) {
    clock.advance(1)
    yield
  }
  return 'done'
}

test('a turn ends after a few milliseconds, and the next one goes on', () => {
  const clock = virtualClock()
  const steps = stepsOf(clock, 10)
  let turnCount = 0
  for (let end = null; end === null; turnCount++) {
    const startedMs = clock.monotonicMs()
    end = runSlice(steps, clock)
    assert.ok(clock.monotonicMs() - startedMs < 6)
    if (end !== null) assert.equal(end, { result: 'done' })
  }
  assert.is(turnCount, 3)
})

test('between turns, the event loop does its other work', async () => {
  const clock = virtualClock()
  let pauseCount = 0
  const after = (_delayMs: number, action: () => void) => {
    pauseCount++
    const pause = setImmediate(action)
    return () => clearImmediate(pause)
  }
  assert.is(await runInSlices(stepsOf(clock, 100), { ...clock, after }), 'done')
  assert.ok(pauseCount >= 20, `${pauseCount} pauses`)
})

test.run()
