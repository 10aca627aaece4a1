/** Translates the Compose fields that only a Docker engine supports into options with Docker's `HostConfig` names. */
import { isTree, TreeReader } from './values.ts'

type Range = readonly [option: string, min: number, max: number]

const NUMBERS: Readonly<Record<string, Range>> = {
  cpu_shares: ['CpuShares', 0, Number.MAX_SAFE_INTEGER],
  mem_swappiness: ['MemorySwappiness', -1, 100],
  oom_score_adj: ['OomScoreAdj', -1000, 1000],
}
const PERIODS: Readonly<Record<string, string>> = {
  cpu_rt_period: 'CpuRealtimePeriod',
  cpu_rt_runtime: 'CpuRealtimeRuntime',
}
const STRINGS: Readonly<Record<string, string>> = {
  cgroup: 'CgroupnsMode',
  cgroup_parent: 'CgroupParent',
  cpuset: 'CpusetCpus',
  runtime: 'Runtime',
}
const FLAGS: Readonly<Record<string, string>> = { init: 'Init', oom_kill_disable: 'OomKillDisable' }

export const toDockerOptions = (service: TreeReader): Readonly<Record<string, unknown>> => {
  const options: Record<string, unknown> = {}
  for (const [name, [option, min, max]] of Object.entries(NUMBERS)) {
    const value = service.integer(name, min, max)
    if (value !== null) options[option] = value
  }
  const read = (names: Readonly<Record<string, string>>, readValue: (name: string) => unknown): void => {
    for (const [name, option] of Object.entries(names)) {
      const value = readValue(name)
      if (value !== null) options[option] = value
    }
  }
  read({ shm_size: 'ShmSize' }, name => service.bytes(name))
  read(PERIODS, name => service.microseconds(name))
  read(STRINGS, name => service.text(name))
  read(FLAGS, name => service.flag(name))
  const rules = service.texts('device_cgroup_rules')
  if (rules.length > 0) options.DeviceCgroupRules = rules
  if (service.map('storage_opt') !== null) options.StorageOpt = service.value('storage_opt')
  return { ...options, ...blockOptions(service.map('blkio_config')), ...logOptions(service.map('logging')) }
}

/** Tutti reads logs back from the engine, which only these logging drivers support. */
const READABLE_DRIVERS = ['json-file', 'local', 'journald']

const logOptions = (logging: TreeReader | null): Readonly<Record<string, unknown>> => {
  if (logging === null) return {}
  const driver = logging.text('driver') ?? 'json-file'
  const options = logging.pairs('options')
  logging.end()
  if (!READABLE_DRIVERS.includes(driver))
    logging.warn('driver', `${driver} keeps no logs that tutti logs can read`)
  return { LogConfig: { Type: driver, Config: options } }
}

const DEVICE_LIMITS: Readonly<Record<string, string>> = {
  device_read_bps: 'BlkioDeviceReadBps',
  device_write_bps: 'BlkioDeviceWriteBps',
  device_read_iops: 'BlkioDeviceReadIOps',
  device_write_iops: 'BlkioDeviceWriteIOps',
}

/** Docker's upper limit for block IO weights. 0 means unset. */
const BLOCK_WEIGHT_MAX = 1000

const blockOptions = (block: TreeReader | null): Readonly<Record<string, unknown>> => {
  if (block === null) return {}
  const options: Record<string, unknown> = {}
  const weight = block.integer('weight', 0, BLOCK_WEIGHT_MAX)
  if (weight !== null) options.BlkioWeight = weight
  const devices = (name: string, field: string, readValue: (device: TreeReader) => number | null) =>
    block.items(name).map((item, at) => {
      const device = new TreeReader(isTree(item) ? item : {}, [...block.path, name, at], block.notes)
      const [path, value] = [device.text('path'), readValue(device)]
      device.end()
      if (path === null || value === null) block.refuse(name, `must have a path and a ${field.toLowerCase()}`)
      return { Path: path, [field]: value }
    })
  const weights = devices('weight_device', 'Weight', device => device.integer('weight', 0, BLOCK_WEIGHT_MAX))
  if (weights.length > 0) options.BlkioWeightDevice = weights
  for (const [name, option] of Object.entries(DEVICE_LIMITS)) {
    const limits = devices(name, 'Rate', device => device.bytes('rate'))
    if (limits.length > 0) options[option] = limits
  }
  block.end()
  return options
}
