/** The fields of Docker Engine's `HostConfig` that `dockerOptions` accepts. The model has dedicated fields for the others. */

type Kind = 'number' | 'string' | 'boolean' | 'list' | 'record'

/** The value type of each accepted field. */
export const DOCKER_OPTIONS = {
  BlkioWeight: 'number',
  BlkioWeightDevice: 'list',
  BlkioDeviceReadBps: 'list',
  BlkioDeviceWriteBps: 'list',
  BlkioDeviceReadIOps: 'list',
  BlkioDeviceWriteIOps: 'list',
  CpuShares: 'number',
  CpusetCpus: 'string',
  CpusetMems: 'string',
  CpuRealtimePeriod: 'number',
  CpuRealtimeRuntime: 'number',
  CgroupParent: 'string',
  Cgroup: 'string',
  CgroupnsMode: 'string',
  DeviceCgroupRules: 'list',
  DeviceRequests: 'list',
  KernelMemory: 'number',
  KernelMemoryTCP: 'number',
  MemorySwap: 'number',
  MemorySwappiness: 'number',
  OomKillDisable: 'boolean',
  OomScoreAdj: 'number',
  PidsLimit: 'number',
  ShmSize: 'number',
  StorageOpt: 'record',
  Runtime: 'string',
  Init: 'boolean',
  LogConfig: 'record',
  MaskedPaths: 'list',
  ReadonlyPaths: 'list',
} as const satisfies Readonly<Record<string, Kind>>
