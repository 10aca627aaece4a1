import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type Fields, type Log, silentLog } from '../../../node/diagnostics/log.ts'
import { ThrottledWarnings } from '../../../node/diagnostics/throttled-warnings.ts'

const recording = () => {
  const logged: (readonly [string, Fields | undefined])[] = []
  const log: Log = { ...silentLog, warn: (message, fields) => void logged.push([message, fields]) }
  return { logged, incidents: new ThrottledWarnings(log) }
}

test('the first warning is logged at once, and repeats within a minute are aggregated', () => {
  const { logged, incidents } = recording()
  for (let nowMs = 0; nowMs <= 60_000; nowMs += 1_000) incidents.note('knock', { peer: 'eve', nowMs })
  assert.equal(logged, [
    ['knock', { peer: 'eve', times: 1, sinceStart: 1 }],
    ['knock', { peer: 'eve', times: 60, sinceStart: 61 }],
  ])
  assert.is(incidents.count, 61)
})

test('warnings are throttled separately per peer and kind', () => {
  const { logged, incidents } = recording()
  incidents.note('knock', { peer: 'eve', nowMs: 0 })
  incidents.note('knock', { peer: 'mallory', nowMs: 1 })
  incidents.note('kick', { peer: 'eve', nowMs: 2 })
  assert.is(logged.length, 3)
})

test('the number of log lines is bounded for any number of peers, and the count stays exact', () => {
  const { logged, incidents } = recording()
  for (let count = 0; count < 10_000; count++) incidents.note('knock', { peer: `${count}`, nowMs: count })
  assert.is(logged.length, 1_025)
  assert.is(incidents.count, 10_000)
})

test.run()
