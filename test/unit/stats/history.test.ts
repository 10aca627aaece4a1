/** A node's own usage history: its ring buffers, its samples and its cache file. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { MINUTE_MS, MINUTES_MAX, toFloats } from '../../../node/peers/history-message.ts'
import type { ContainerStats } from '../../../node/runtime/runtime.ts'
import { createCacheFile } from '../../../node/stats/history/cache-file.ts'
import { type Recorder, startRecorder } from '../../../node/stats/history/recorder.ts'
import { Rings, SERIES_MAX } from '../../../node/stats/history/rings.ts'
import type { NodeId } from '../../../scheduler/index.ts'
import { apiWorld, spec } from '../../harness/api/world.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

const valuesOf = (
  from: Pick<Recorder, 'read'>,
  key: string,
  metric: string,
  firstMinute: number,
  minutes: number,
) => {
  const column = from.read({ keys: [key], firstMinute, minutes })[0]?.columns[metric]
  return column && [...toFloats(column)].map(value => (Number.isNaN(value) ? null : value))
}

const ringsWith = (...minutes: readonly number[]): Rings => {
  const rings = new Rings()
  for (const minute of minutes) rings.write(minute, new Map([['a', { requests: minute }]]))
  return rings
}

test('a minute without a sample is a gap, also after the ring has wrapped', () => {
  assert.equal(valuesOf(ringsWith(10, 12), 'a', 'requests', 9, 5), [null, 10, null, 12, null])
  const wrapped = ringsWith(10, 11, 200, 372)
  assert.equal(valuesOf(wrapped, 'a', 'requests', 370, 3), [null, null, 372])
  assert.equal(valuesOf(wrapped, 'a', 'requests', 12, 1), [null], 'its position holds minute 372')
})

test('when the clock is set back, the samples from the future are dropped', () => {
  const rings = ringsWith(500, 501, 502, 500)
  assert.equal(valuesOf(rings, 'a', 'requests', 141, 2), [null, null])
  assert.equal(valuesOf(rings, 'a', 'requests', 500, 3), [500, null, null])
})

test('series expire, and their number is bounded', () => {
  const rings = ringsWith(10)
  for (const minute of [200, 10 + MINUTES_MAX]) rings.write(minute, new Map())
  assert.is(rings.dump().length, 0)
  rings.write(400, new Map(Array.from({ length: SERIES_MAX + 1 }, (_, at) => [`${at}`, { errors: 1 }])))
  assert.is(rings.dump().length, SERIES_MAX)
})

test('a flood of new series evicts only idle series, never those that are being recorded', () => {
  const rings = new Rings()
  const sample = { requests: 1 }
  const flood = Array.from({ length: SERIES_MAX }, (_, at) => [`${at}`, sample] as const)
  rings.write(10, new Map([['idle', sample]]))
  rings.write(11, new Map([['busy', sample]]))
  rings.write(12, new Map([...flood, ['busy', sample]]))
  assert.equal(valuesOf(rings, 'busy', 'requests', 11, 2), [1, 1])
  assert.is(valuesOf(rings, 'idle', 'requests', 10, 1), undefined)
})

test('the cache file restores the history, and is ignored if it is missing or corrupt', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'tutti-history-'))
  const cache = createCacheFile(directory)
  const load = async () => {
    const rings = new Rings()
    await cache.load(rings)
    return valuesOf(rings, 'a', 'requests', 359, 3)
  }
  try {
    assert.is(await load(), undefined)
    await cache.save(ringsWith(359, 361))
    assert.equal(await load(), [359, null, 361])
    const path = join(directory, 'usage-history')
    const content = readFileSync(path)
    for (const corrupt of ['', content.subarray(0, 100), Buffer.from(content).fill(1, 500, 504)]) {
      writeFileSync(path, corrupt)
      assert.is(await load(), undefined)
    }
  } finally {
    rmSync(directory, { recursive: true })
  }
})

test("a workload's samples sum its pods, and have a gap while the engine hangs", async () => {
  const world = apiWorld(['ash'])
  const { consensus, node } = world.deps('ash')
  const clock = virtualClock(100 * MINUTE_MS)
  let [callCount, saveCount, isHung] = [0, 0, false]
  const recorder = await startRecorder({
    self: node.id as NodeId,
    consensus,
    clock,
    log: silentLog,
    cache: { load: async () => undefined, save: async () => void saveCount++ },
    machine: () => ({ cpuMs: clock.wallMs() / 2, memoryBytes: 7 }),
    takeRequests: async () => [],
    runtime: {
      stats() {
        callCount++
        const use = { cpuMs: clock.wallMs() / 10, memoryBytes: 100 }
        const all = [...world.log.state.pods.keys()].map(pod => ({ key: { pod, container: 'main' }, ...use }))
        return isHung ? new Promise(() => undefined) : Promise.resolve(all as unknown as ContainerStats[])
      },
    },
  })
  const pass = async (minutes: number): Promise<void> => {
    for (let step = 0; step < 3 * minutes; step++) {
      clock.advance(MINUTE_MS / 3)
      await setImmediate()
    }
  }
  await pass(1)
  assert.is(callCount, 0, 'a node without pods does not call its engine')
  world.apply(spec('web', { count: 2 }))
  world.settle()
  await pass(2)
  isHung = true
  await pass(2)
  assert.is(callCount, 3, 'a hung engine gets no second call')
  assert.equal(valuesOf(recorder, 'machine', 'cpuMillis', 100, 5), [500, 500, 500, 500, 500])
  assert.equal(valuesOf(recorder, 'workload web', 'memoryBytes', 100, 5), [null, 200, 200, null, null])
  assert.equal(valuesOf(recorder, 'workload web', 'cpuMillis', 100, 5), [null, null, 200, null, null])
  assert.equal(valuesOf(recorder, 'workload web', 'readyPods', 100, 5), [null, 2, 2, 2, 2])
  saveCount = 0
  await recorder.stop()
  assert.is(saveCount, 1)
})

test.run()
