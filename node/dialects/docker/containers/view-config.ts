/**
 * Builds `Config` and `HostConfig` for `docker inspect`: the requested values plus Docker's defaults, in Docker's field
 * order. Pure.
 */
import { type Json, type JsonMap, listOf, mapOf, omitKeys } from '../../../api/manifests/json.ts'
import type { ClientApi } from '../protocol/versions.ts'

const SHM_BYTES = 64 * 2 ** 20

/** The defaults of `HostConfig`. An undefined field is omitted unless the client set it. */
const HOST: Readonly<Record<string, Json | undefined>> = {
  Binds: null,
  ContainerIDFile: '',
  LogConfig: { Type: 'json-file', Config: {} },
  NetworkMode: 'default',
  PortBindings: {},
  RestartPolicy: { Name: 'no', MaximumRetryCount: 0 },
  AutoRemove: false,
  VolumeDriver: '',
  VolumesFrom: null,
  CapAdd: null,
  CapDrop: null,
  CgroupnsMode: 'private',
  Dns: [],
  DnsOptions: [],
  DnsSearch: [],
  ExtraHosts: null,
  GroupAdd: null,
  IpcMode: 'private',
  Cgroup: '',
  Links: null,
  OomScoreAdj: 0,
  PidMode: '',
  Privileged: false,
  PublishAllPorts: false,
  ReadonlyRootfs: false,
  SecurityOpt: null,
  StorageOpt: undefined,
  Tmpfs: undefined,
  UTSMode: '',
  UsernsMode: '',
  ShmSize: SHM_BYTES,
  Sysctls: undefined,
  Runtime: 'runc',
  ConsoleSize: [0, 0],
  Annotations: undefined,
  Isolation: '',
  CpuShares: 0,
  Memory: 0,
  NanoCpus: 0,
  CgroupParent: '',
  BlkioWeight: 0,
  BlkioWeightDevice: [],
  BlkioDeviceReadBps: [],
  BlkioDeviceWriteBps: [],
  BlkioDeviceReadIOps: [],
  BlkioDeviceWriteIOps: [],
  CpuPeriod: 0,
  CpuQuota: 0,
  CpuRealtimePeriod: 0,
  CpuRealtimeRuntime: 0,
  CpusetCpus: '',
  CpusetMems: '',
  Devices: [],
  DeviceCgroupRules: null,
  DeviceRequests: null,
  KernelMemory: 0,
  KernelMemoryTCP: 0,
  MemoryReservation: 0,
  MemorySwap: 0,
  MemorySwappiness: null,
  OomKillDisable: false,
  PidsLimit: null,
  Ulimits: [],
  CpuCount: 0,
  CpuPercent: 0,
  IOMaximumIOps: 0,
  IOMaximumBandwidth: 0,
  Mounts: undefined,
  MaskedPaths: [
    '/proc/asound',
    '/proc/acpi',
    '/proc/kcore',
    '/proc/keys',
    '/proc/latency_stats',
    '/proc/timer_list',
    '/proc/timer_stats',
    '/proc/sched_debug',
    '/proc/scsi',
    '/sys/firmware',
  ],
  ReadonlyPaths: ['/proc/bus', '/proc/fs', '/proc/irq', '/proc/sys', '/proc/sysrq-trigger'],
  Init: undefined,
}

const CONFIG: Readonly<Record<string, Json | undefined>> = {
  Hostname: '',
  Domainname: '',
  User: '',
  AttachStdin: false,
  AttachStdout: false,
  AttachStderr: false,
  ExposedPorts: undefined,
  Tty: false,
  OpenStdin: false,
  StdinOnce: false,
  Env: null,
  Cmd: null,
  Healthcheck: undefined,
  ArgsEscaped: undefined,
  Image: '',
  Volumes: null,
  WorkingDir: '',
  Entrypoint: null,
  NetworkDisabled: undefined,
  MacAddress: undefined,
  OnBuild: null,
  Labels: {},
  StopSignal: undefined,
  StopTimeout: undefined,
  Shell: undefined,
}

const isEmpty = (value: Json | undefined): boolean =>
  value === undefined ||
  value === null ||
  value === '' ||
  (typeof value === 'object' && Object.keys(value).length === 0)

/** Replaces empty values with their defaults. Empty arrays are preserved. */
const withDefaults = (given: JsonMap, defaults: Readonly<Record<string, Json | undefined>>): JsonMap => {
  const entries = Object.entries(defaults).map(([name, fallback]): [string, Json | undefined] => {
    const value = given[name]
    return [name, isEmpty(value) && !Array.isArray(value) ? fallback : value]
  })
  return Object.fromEntries(entries.filter((entry): entry is [string, Json] => entry[1] !== undefined))
}

/** Fields for kernel memory limits, which current kernels no longer enforce. */
const KERNEL_MEMORY = ['KernelMemory', 'KernelMemoryTCP']

export const hostConfigOf = (document: JsonMap, { isBelow, keepsFieldsOf }: ClientApi): JsonMap => {
  const given = mapOf(document.HostConfig)
  const [network] = Object.keys(mapOf(document.NetworkingConfig, 'EndpointsConfig'))
  const policy = mapOf(given.RestartPolicy)
  const log = mapOf(given.LogConfig)
  const bindings = Object.entries(mapOf(given.PortBindings)).map(([port, hosts]) => [
    port,
    listOf(hosts).map(host => ({ HostIp: '', HostPort: '', ...mapOf(host) })),
  ])
  const devices = listOf(given.Devices).map(device => {
    const { PathOnHost = '' } = mapOf(device)
    return { PathOnHost, PathInContainer: PathOnHost, CgroupPermissions: 'rwm', ...mapOf(device) }
  })
  const shown = withDefaults(
    {
      ...given,
      ...(isEmpty(given.NetworkMode) && network !== undefined ? { NetworkMode: network } : {}),
      // Clients send 0 or -1 for values that they leave to the engine.
      ...(given.MemorySwappiness === -1 ? { MemorySwappiness: null } : {}),
      ShmSize: given.ShmSize || null,
      PidsLimit: given.PidsLimit || null,
      LogConfig: { Type: log.Type || 'json-file', Config: log.Config ?? {} },
      PortBindings: Object.fromEntries(bindings),
      Devices: devices,
      RestartPolicy: { Name: policy.Name || 'no', MaximumRetryCount: policy.MaximumRetryCount ?? 0 },
    },
    HOST,
  )
  return omitKeys(shown, [
    ...(keepsFieldsOf('1.42') ? [] : KERNEL_MEMORY),
    ...(isBelow('1.43') ? ['Annotations'] : []),
  ])
}

export const configOf = (document: JsonMap, { keepsFieldsOf }: ClientApi): JsonMap => {
  const config = withDefaults(document, CONFIG)
  if (keepsFieldsOf('1.52')) return config
  return omitKeys(config, ['MacAddress', ...(config.OnBuild === null ? ['OnBuild'] : [])])
}
