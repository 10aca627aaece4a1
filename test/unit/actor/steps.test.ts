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

test('a time slice ends after a few milliseconds, and the next slice resumes the work', () => {
  const clock = virtualClock()
  const steps = stepsOf(clock, 10)
  let sliceCount = 0
  for (let end = null; end === null; sliceCount++) {
    const startedMs = clock.monotonicMs()
    end = runSlice(steps, clock)
    assert.ok(clock.monotonicMs() - startedMs < 6)
    if (end !== null) assert.equal(end, { result: 'done' })
  }
  assert.is(sliceCount, 3)
})

test('runInSlices yields to the event loop between time slices', async () => {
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
