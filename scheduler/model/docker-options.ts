/** The fields of Docker Engine's `HostConfig` that `dockerOptions` accepts. The model has dedicated fields for the others. */

type Kind = 'number' | 'text' | 'switch' | 'list' | 'record'

/** With the kind of their values. */
export const DOCKER_OPTIONS = {
  BlkioWeight: 'number',
  BlkioWeightDevice: 'list',
  BlkioDeviceReadBps: 'list',
  BlkioDeviceWriteBps: 'list',
  BlkioDeviceReadIOps: 'list',
  BlkioDeviceWriteIOps: 'list',
  CpuShares: 'number',
  CpusetCpus: 'text',
  CpusetMems: 'text',
  CpuRealtimePeriod: 'number',
  CpuRealtimeRuntime: 'number',
  CgroupParent: 'text',
  Cgroup: 'text',
  CgroupnsMode: 'text',
  DeviceCgroupRules: 'list',
  DeviceRequests: 'list',
  KernelMemory: 'number',
  KernelMemoryTCP: 'number',
  MemorySwap: 'number',
  MemorySwappiness: 'number',
  OomKillDisable: 'switch',
  OomScoreAdj: 'number',
  PidsLimit: 'number',
  ShmSize: 'number',
  StorageOpt: 'record',
  Runtime: 'text',
  Init: 'switch',
  LogConfig: 'record',
  MaskedPaths: 'list',
  ReadonlyPaths: 'list',
} as const satisfies Readonly<Record<string, Kind>>
