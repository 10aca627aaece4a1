import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { ContainerStats } from '../../../node/runtime/runtime.ts'
import { createLocalStats, ENGINE_MS_MAX } from '../../../node/stats/local-stats.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

const container = (cpuMs: number): ContainerStats => ({
  key: { cluster: 'c', node: 'n', pod: 'p1', podName: 'web.1', container: 'main' },
  cpuMs,
  memoryBytes: 5,
  memoryLimitBytes: null,
  receivedBytes: null,
  sentBytes: null,
  readBytes: null,
  writtenBytes: null,
  processes: 1,
})

/** A machine with two cores, one of them busy, and a container that uses a quarter of a core. */
const world = (engine?: () => Promise<readonly ContainerStats[]>) => {
  const clock = virtualClock(0)
  let readings = 0
  let begunMs = 0
  const spentMs = () => (clock.monotonicMs() - begunMs) / 4
  const stats = createLocalStats({
    holders: () => pod => pod,
    clock,
    runtime: {
      async stats() {
        readings++
        return engine === undefined ? [container(spentMs())] : await engine()
      },
    },
    machine: async () => ({
      cpuMs: clock.monotonicMs(),
      cpuTotalMillis: 2_000,
      memoryBytes: 1,
      memoryTotalBytes: 2,
      diskBytes: null,
      diskTotalBytes: null,
    }),
  })
  const flushMicrotasks = async () => {
    for (let turn = 0; turn < 20; turn++) await Promise.resolve()
  }
  return {
    clock,
    stats,
    flushMicrotasks,
    restart: () => (begunMs = clock.monotonicMs()),
    readings: () => readings,
  }
}

test('CPU usage is the difference between two readings, and concurrent callers share one reading', async () => {
  const { clock, stats, flushMicrotasks, readings, restart } = world()
  const pending = Promise.all([stats(), stats(), stats()])
  await flushMicrotasks()
  clock.advance(500)
  const [first, second] = await pending
  assert.is(first, second)
  assert.is(first?.machine.cpuMillis, 1_000)
  assert.equal([first?.containers[0]?.cpuMillis, first?.containers[0]?.pod], [250, 'p1'])
  assert.is(readings(), 2, 'the first call needs two readings')
  for (let n = 0; n < 10; n++) {
    clock.advance(1_000)
    for (let caller = 0; caller < 5; caller++) assert.is((await stats()).containers[0]?.cpuMillis, 250)
  }
  assert.is(readings(), 12)
  restart()
  clock.advance(1_000)
  assert.is((await stats()).containers[0]?.cpuMillis, null, "the container's CPU counter was reset")
})

test('machine stats are returned without containers while the engine fails or hangs', async () => {
  const failing = async () => {
    throw new Error('the engine does not answer')
  }
  for (const engine of [failing, () => new Promise<never>(() => undefined)]) {
    const { clock, stats, flushMicrotasks } = world(engine)
    const pending = stats()
    for (const waitMs of [ENGINE_MS_MAX, 500, ENGINE_MS_MAX]) {
      await flushMicrotasks()
      clock.advance(waitMs)
    }
    const { machine, containers } = await pending
    assert.equal([machine.cpuTotalMillis, containers], [2_000, []])
  }
})

test.run()
