import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { statsOf, type Use } from '../../../../node/dialects/docker/containers/view-stats.ts'

const container = { id: 'c0ffee', name: 'web.1' } as Parameters<typeof statsOf>[0]
const machine = { cpuMillis: 2_000, memoryBytes: 8e9 }
const own: Use['own'] = {
  pod: 'p1',
  container: 'main',
  cpuMillis: 500,
  cpuSpentMs: 60_000,
  memoryBytes: 1e7,
  memoryLimitBytes: null,
  receivedBytes: null,
  sentBytes: null,
  readBytes: 5,
  writtenBytes: 6,
  processes: 3,
}
const ofNetwork = { ...own, container: 'first', receivedBytes: 7, sentBytes: 8 }
const at = (systemMs: number) => ({ nowMs: 1e12, systemMs })
const running = (use: Use['own'], systemMs: number) =>
  statsOf(container, { own: use, ofNetwork }, machine, at(systemMs))

type Cpu = { readonly cpu_usage: { readonly total_usage: number }; readonly system_cpu_usage?: number }

/** Computes the CPU percentage as the Docker CLI does. */
const percentBetween = (before: Cpu, after: Cpu): number =>
  ((after.cpu_usage.total_usage - before.cpu_usage.total_usage) /
    ((after.system_cpu_usage ?? 0) - (before.system_cpu_usage ?? 0))) *
  machine.cpuMillis *
  0.1

test('CPU usage can be computed from one sample, and from two consecutive ones', () => {
  const [first, second] = [running(own, 9_000), running({ ...own, cpuSpentMs: 61_000 }, 11_000)]
  assert.is(percentBetween(first.precpu_stats, first.cpu_stats), 50)
  assert.is(percentBetween(first.cpu_stats, second.cpu_stats), 50)
})

test('CPU usage can be computed for an older node that reports no cumulative CPU time', () => {
  const { cpuSpentMs: _, ...older } = own
  const { precpu_stats, cpu_stats } = running(older, 9_000)
  assert.is(percentBetween(precpu_stats, cpu_stats), 50)
})

test("stats include memory, processes, block IO and the pod's network traffic", () => {
  const stats = JSON.parse(JSON.stringify(running(own, 0)))
  assert.equal([stats.memory_stats.usage, stats.memory_stats.limit], [1e7, 8e9])
  assert.is(stats.pids_stats.current, 3)
  assert.equal([stats.networks.eth0.rx_bytes, stats.networks.eth0.tx_bytes], [7, 8])
  assert.equal(
    stats.blkio_stats.io_service_bytes_recursive.map(({ op, value }: { op: string; value: number }) => [
      op,
      value,
    ]),
    [
      ['read', 5],
      ['write', 6],
    ],
  )
})

test('all numbers are integers, as clients require, even with fractional milliseconds', () => {
  for (const systemMs of [16_473_687.397000002, 0.1, 7_777_777.7777777])
    assert.not.match(
      JSON.stringify(running({ ...own, cpuMillis: 33.333, cpuSpentMs: 1_234.56789 }, systemMs)),
      /\d\.\d+[,}]/,
    )
})

test('a stopped container has empty stats', () => {
  const stats = JSON.parse(JSON.stringify(statsOf(container, null, machine, at(0))))
  assert.equal([stats.memory_stats, stats.pids_stats, stats.networks], [{}, {}, undefined])
  assert.is(stats.cpu_stats.cpu_usage.total_usage, 0)
})

test.run()
