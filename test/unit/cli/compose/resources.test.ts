import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { toDockerOptions } from '../../../../cli/compose/reader/docker-options.ts'
import { readResources } from '../../../../cli/compose/reader/resources.ts'
import { type Tree, TreeReader } from '../../../../cli/compose/reader/values.ts'

/** All scalars of a Compose file are strings. `resources` is the value of `deploy.resources`. */
const read = (service: Tree, resources: Tree | null = null) => {
  const refused: string[] = []
  const warned: string[] = []
  const notes = {
    refuse: (path: readonly (string | number)[], message: string) =>
      void refused.push(`${path.slice(2).join('.')} ${message}`),
    warn: (path: readonly (string | number)[], message: string) =>
      void warned.push(`${path.slice(2).join('.')} ${message}`),
  }
  const reader = new TreeReader(service, ['services', 'web'], notes)
  const deploy = ['services', 'web', 'deploy', 'resources']
  const amounts = readResources(reader, resources && new TreeReader(resources, deploy, notes))
  const options = { ...toDockerOptions(reader), ...amounts.options }
  reader.end()
  return { limits: amounts.limits, resources: amounts.resources, options, refused, warned }
}

test('cpu_quota becomes a CPU limit', () => {
  const cases: readonly (readonly [Tree, string | undefined])[] = [
    [{ cpu_quota: '50000' }, '0.5'],
    [{ cpu_quota: '50000', cpu_period: '100000' }, '0.5'],
    [{ cpu_quota: '50000', cpu_period: '25000' }, '2'],
    [{ cpu_quota: '50ms', cpu_period: '1s' }, '0.05'],
    [{ cpu_quota: '-1', cpu_period: '100000' }, undefined],
    [{ cpus: '1.5' }, '1.5'],
  ]
  for (const [service, cpu] of cases) {
    const { limits, refused } = read(service)
    assert.equal([limits?.cpu, refused], [cpu, []], JSON.stringify(service))
  }
  assert.equal(read({ cpus: '2', cpu_quota: '1000' }).warned, [
    'cpu_quota has no effect: cpus takes precedence',
  ])
  assert.equal(read({ cpu_period: '1000' }).warned, ['cpu_period has no effect without cpu_quota'])
})

test('a reservation sets no limit', () => {
  const amounts = { cpu: '2', memory: '1g' }
  const below = read({}, { reservations: { cpus: '2', memory: '1g' } })
  assert.equal([below.resources, below.limits], [amounts, { cpu: 0, memory: 0 }])
  const old = read({ mem_reservation: '1g', mem_limit: '2g' })
  assert.equal([old.resources, old.limits], [{ memory: '1g' }, { memory: '2g' }])
})

test('a limit may be given in the service and under deploy if both are equal', () => {
  const { limits, options, refused } = read(
    { cpus: '0.5', mem_limit: '512m', pids_limit: '20' },
    { limits: { cpus: '0.50', memory: '0.5g', pids: '20' } },
  )
  assert.equal([limits, options, refused], [{ cpu: '0.50', memory: '0.5g' }, { PidsLimit: 20 }, []])
  assert.equal(read({ pids_limit: '10' }, { limits: { pids: '20' } }).refused, [
    'pids_limit must be the same as deploy.resources.limits.pids, or omitted',
  ])
  assert.equal(read({}, { limits: { pids: '20' } }).options, { PidsLimit: 20 })
})

test("engine-specific options are passed on in the engine's units", () => {
  const { options, refused } = read({
    mem_limit: '1g',
    memswap_limit: '2g',
    mem_swappiness: '10',
    shm_size: '64m',
    oom_kill_disable: 'true',
    oom_score_adj: '-500',
    cpu_shares: '512',
    cpuset: '0,1',
    cpu_rt_period: '1s',
    cpu_rt_runtime: '95000',
    blkio_config: {
      weight: '300',
      weight_device: [{ path: '/dev/sda', weight: '400' }],
      device_read_bps: [{ path: '/dev/sda', rate: '12mb' }],
      device_write_iops: [{ path: '/dev/sda', rate: '30' }],
    },
  })
  assert.equal(refused, [])
  assert.equal(options, {
    MemorySwap: 2 ** 31,
    MemorySwappiness: 10,
    ShmSize: 2 ** 26,
    OomKillDisable: true,
    OomScoreAdj: -500,
    CpuShares: 512,
    CpusetCpus: '0,1',
    CpuRealtimePeriod: 1_000_000,
    CpuRealtimeRuntime: 95_000,
    BlkioWeight: 300,
    BlkioWeightDevice: [{ Path: '/dev/sda', Weight: 400 }],
    BlkioDeviceReadBps: [{ Path: '/dev/sda', Rate: 12 * 2 ** 20 }],
    BlkioDeviceWriteIOps: [{ Path: '/dev/sda', Rate: 30 }],
  })
})

test('values that an engine would reject are rejected before anything runs', () => {
  const cases: readonly (readonly [Tree, string])[] = [
    [{ memswap_limit: '1g' }, 'memswap_limit needs mem_limit, which it includes'],
    [{ mem_limit: '2g', memswap_limit: '1g' }, 'memswap_limit must be at least mem_limit, which it includes'],
    [{ oom_score_adj: '2000' }, 'oom_score_adj must be an integer from -1000 to 1000, got 2000'],
    [{ mem_swappiness: '101' }, 'mem_swappiness must be an integer from -1 to 100, got 101'],
    [{ cpu_shares: '0.5' }, 'cpu_shares must be an integer from 0, got 0.5'],
    [{ pids_limit: 'x' }, 'pids_limit must be a number, got "x"'],
    [{ cpu_quota: 'half' }, 'cpu_quota must be a number of microseconds, or such as 50ms, got "half"'],
    [
      { blkio_config: { device_read_bps: [{ path: '/dev/sda' }] } },
      'blkio_config.device_read_bps must have a path and a rate',
    ],
  ]
  for (const [service, refusal] of cases) assert.equal(read(service).refused, [refusal])
})

test.run()
