// When a machine is under memory or PID pressure, and when the pressure clears.
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createPressureCheck, measureMachine } from '../../../node/presence/machine-pressure.ts'

const MB = 1024 * 1024

test('memory pressure clears only at twice the threshold', () => {
  let free = 4_000 * MB
  const check = createPressureCheck(() => ({ memory: { free, total: 8_000 * MB }, pids: null }))
  assert.equal(check(), [])
  free = 99 * MB
  assert.equal(check(), ['memory'])
  free = 150 * MB
  assert.equal(check(), ['memory'])
  free = 201 * MB
  assert.equal(check(), [])
})

test('few free process ids cause PID pressure', () => {
  const check = createPressureCheck(() => ({ memory: null, pids: { free: 900, total: 32_768 } }))
  assert.equal(check(), ['pids'])
})

test('free process ids can be measured on this machine', () => {
  const { pids } = measureMachine()
  assert.ok(pids !== null && pids.free > 0 && pids.free < pids.total)
})

test.run()
