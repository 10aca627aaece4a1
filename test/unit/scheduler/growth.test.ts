import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  Growth,
  type MachineRequest,
  type MachineSettings,
  machineAheadMs,
  needLater,
} from '../../../scheduler/index.ts'

const AHEAD_MS = 40_000

/** Returns the forecast after each of these load samples, which are five seconds apart. */
const expectedOf = (...loads: readonly number[]): readonly number[] => {
  const growth = new Growth()
  return loads.map((load, at) => Math.round(growth.expected(load, { nowMs: at * 5_000, aheadMs: AHEAD_MS })))
}

test('a steadily growing load is extrapolated, to at most three times its value', () => {
  assert.equal(expectedOf(10, 12, 14), [10, 12, 30])
  assert.equal(expectedOf(1, 5, 10), [1, 5, 30])
})

test('noise, a single step and a falling load are not extrapolated', () => {
  assert.equal(expectedOf(10, 10.5, 11), [10, 11, 11])
  assert.equal(expectedOf(10, 40, 40, 40), [10, 40, 40, 40])
  assert.equal(expectedOf(10, 12, 14, 14, 13), [10, 12, 30, 14, 13])
})

test('the forecast horizon follows the startup time of the last machine that joined', () => {
  const hook = { type: 'command', program: '/bin/machines' } as const
  const settings: MachineSettings = { hook, min: 1, max: 5 }
  const request: MachineRequest = { id: 'a', action: 'add', count: 1, reason: '', atMs: 1_000 }
  assert.is(machineAheadMs(undefined), null, 'without cluster autoscaling, the current load is used')
  assert.is(machineAheadMs({ settings, requests: [request] }), 40_000)
  assert.is(machineAheadMs({ settings, requests: [{ ...request, endedAtMs: 6_000 }, request] }), 15_000)
  const late = { ...request, endedAtMs: 90_000, problem: 'it did not join' }
  assert.is(machineAheadMs({ settings, requests: [late] }), 40_000)
})

test("the count for the forecast load stays within the workload's limits", () => {
  const need = { count: 4, load: 3.6, isMet: true, reason: 'it is busy' }
  assert.is(needLater({ min: 1, max: 10 }, need, 3.6), need)
  const later = needLater({ min: 1, max: 10 }, need, 20)
  assert.equal([later.count, later.isMet], [10, false])
  assert.match(later.reason, /the load is rising/)
})

test.run()
