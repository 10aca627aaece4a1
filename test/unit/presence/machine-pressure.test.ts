// When a machine runs short of memory or process ids, and when that ends.
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createPressureCheck, measureMachine } from '../../../node/presence/machine-pressure.ts'

const MB = 1024 * 1024

test('a shortage ends only with twice as much room', () => {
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

test('few process ids left are a shortage', () => {
  const check = createPressureCheck(() => ({ memory: null, pids: { free: 900, total: 32_768 } }))
  assert.equal(check(), ['pids'])
})

test('this machine tells how many process ids are free', () => {
  const { pids } = measureMachine()
  assert.ok(pids !== null && pids.free > 0 && pids.free < pids.total)
})

test.run()
