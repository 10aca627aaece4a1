import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { Fitness } from '../../../node/consensus/measures/fitness.ts'

const STALL_MS = 500
const REST_MS = 30_000
const TICK_MS = 25

const create = (startingMs = 0) => new Fitness({ stallMs: STALL_MS, reluctantMs: REST_MS, startingMs })

test('a node with a working disk and punctual ticks may lead', () => {
  const fitness = create()
  for (let nowMs = 0; nowMs < 2_000; nowMs += TICK_MS) {
    fitness.writing(nowMs)
    fitness.written(nowMs, nowMs + 3, true)
    assert.is(fitness.ticked(nowMs, 0), null)
    assert.is(fitness.unfit(nowMs, false), null)
  }
})

test('a slow write counts as a disk stall, and the node stays unfit to lead for a while afterwards', () => {
  const fitness = create()
  fitness.writing(0)
  for (let nowMs = TICK_MS; nowMs <= STALL_MS; nowMs += TICK_MS) assert.is(fitness.ticked(nowMs, 0), null)
  assert.is(fitness.ticked(STALL_MS + TICK_MS, 0), 'disk')
  fitness.written(0, 540, true)
  assert.is(fitness.ticked(550, 0), null)
  assert.is(fitness.unfit(550, false), 'disk')
  assert.is(fitness.unfit(STALL_MS + TICK_MS + REST_MS - 1, false), 'disk')
  assert.is(fitness.unfit(STALL_MS + TICK_MS + REST_MS, false), null)
})

test('later writes do not hide a slow write, and overlapping fast writes are not a stall', () => {
  const fitness = create()
  for (let nowMs = 0; nowMs < 5_000; nowMs += TICK_MS) {
    // Each write is handed over before the previous one is done.
    fitness.writing(nowMs)
    if (nowMs > 0) fitness.written(nowMs - TICK_MS, nowMs, false)
    assert.is(fitness.ticked(nowMs, 0), null)
  }
  const waiting = create()
  waiting.writing(0)
  let stalled: string | null = null
  for (let nowMs = TICK_MS; nowMs <= STALL_MS + TICK_MS; nowMs += TICK_MS) {
    waiting.writing(nowMs)
    stalled = waiting.ticked(nowMs, 0)
  }
  assert.is(stalled, 'disk')
  waiting.forgetWrites()
  assert.is(
    waiting.ticked(STALL_MS + 2 * TICK_MS, 0),
    null,
    'the writes of a discarded Raft core no longer count',
  )
})

test('a very late tick counts as an event loop stall', () => {
  const fitness = create()
  assert.is(fitness.ticked(1_000, STALL_MS), null)
  assert.is(fitness.ticked(2_000, STALL_MS + 1), 'loop')
  assert.is(fitness.unfit(5_000, false), 'loop')
  assert.is(fitness.unfit(5_000, true), 'drained')
})

test('a late tick during daemon startup is not a stall', () => {
  const fitness = create(10_000)
  assert.is(fitness.ticked(1_000, STALL_MS + 1), null)
  assert.is(fitness.unfit(1_000, false), null)
  assert.is(fitness.ticked(2_000, STALL_MS + 1, true), 'loop', 'a leader gets no startup grace period')
  assert.is(fitness.ticked(11_000, STALL_MS + 1), 'loop')
})

test('write latency reports the last, median and worst write, including one in progress', () => {
  const fitness = create()
  assert.is(fitness.times(0), null)
  fitness.writing(0)
  fitness.written(0, 8, true)
  assert.equal(fitness.times(10), { lastMs: 8, usualMs: 8, worstMs: 8 })
  fitness.writing(20)
  fitness.written(20, 36, true)
  assert.equal(fitness.times(40), { lastMs: 16, usualMs: 16, worstMs: 16 })
  fitness.writing(50)
  assert.is(fitness.times(250)?.worstMs, 200)
  fitness.written(50, 251, true)
  assert.is(fitness.times(20_000)?.worstMs, 201)
  assert.is(fitness.times(40_000)?.worstMs, 201, 'the previous window still counts')
  assert.is(fitness.times(80_000)?.worstMs, 0)
})

test('usualMs is the median write latency, or the age of the write in progress if that is higher', () => {
  const fitness = create()
  let nowMs = 0
  const write = (ms: number): void => {
    fitness.writing(nowMs)
    fitness.written(nowMs, nowMs + ms, true)
    nowMs += ms
  }
  for (const ms of [1, 2, 900]) write(ms)
  assert.is(fitness.times(nowMs)?.usualMs, 2)
  for (let count = 0; count < 32; count++) write(7)
  assert.is(fitness.times(nowMs)?.usualMs, 7)
  fitness.writing(nowMs)
  assert.is(fitness.times(nowMs + 500)?.usualMs, 500)
})

test.run()
