/** The documented field names of Docker's request bodies, up to API version 1.52. */
import type { Names } from './field-case.ts'

const HEALTH = 'Test Interval Timeout Retries StartPeriod StartInterval'
const DRIVER = 'Name Options'
const ULIMIT = 'Name Soft Hard'

const MOUNT = {
  '': 'Target Source Type ReadOnly Consistency ClusterOptions',
  BindOptions: 'Propagation NonRecursive CreateMountpoint ReadOnlyNonRecursive ReadOnlyForceRecursive',
  VolumeOptions: { '': 'NoCopy Labels Subpath', DriverConfig: DRIVER },
  ImageOptions: 'Subpath',
  TmpfsOptions: 'SizeBytes Mode Options',
} as const satisfies Names

export const CONFIG = {
  '':
    'Hostname Domainname User AttachStdin AttachStdout AttachStderr ExposedPorts Tty OpenStdin StdinOnce Env Cmd ArgsEscaped Image ' +
    'Volumes WorkingDir Entrypoint NetworkDisabled MacAddress OnBuild Labels StopSignal StopTimeout Shell',
  Healthcheck: HEALTH,
} as const satisfies Names

const RATE = 'Path Rate'

export const HOST_CONFIG = {
  '':
    'CpuShares Memory CgroupParent BlkioWeight CpuPeriod CpuQuota CpuRealtimePeriod CpuRealtimeRuntime CpusetCpus CpusetMems ' +
    'DeviceCgroupRules KernelMemory KernelMemoryTCP MemoryReservation MemorySwap MemorySwappiness NanoCpus OomKillDisable Init PidsLimit ' +
    'CpuCount CpuPercent IOMaximumIOps IOMaximumBandwidth Binds ContainerIDFile NetworkMode AutoRemove VolumeDriver VolumesFrom CapAdd ' +
    'CapDrop CgroupnsMode Dns DnsOptions DnsSearch ExtraHosts GroupAdd IpcMode Cgroup Links OomScoreAdj PidMode Privileged ' +
    'PublishAllPorts ReadonlyRootfs SecurityOpt StorageOpt Tmpfs UTSMode UsernsMode ShmSize Sysctls Runtime ConsoleSize Isolation ' +
    'MaskedPaths ReadonlyPaths Annotations',
  BlkioWeightDevice: 'Path Weight',
  BlkioDeviceReadBps: RATE,
  BlkioDeviceWriteBps: RATE,
  BlkioDeviceReadIOps: RATE,
  BlkioDeviceWriteIOps: RATE,
  Devices: 'PathOnHost PathInContainer CgroupPermissions',
  DeviceRequests: 'Driver Count DeviceIDs Capabilities Options',
  Ulimits: ULIMIT,
  LogConfig: 'Type Config',
  RestartPolicy: 'Name MaximumRetryCount',
  PortBindings: { '*': 'HostIp HostPort' },
  Mounts: MOUNT,
} as const satisfies Names

const ENDPOINT = {
  '':
    'Links Aliases NetworkID EndpointID Gateway IPAddress IPPrefixLen IPv6Gateway GlobalIPv6Address GlobalIPv6PrefixLen MacAddress ' +
    'DriverOpts GwPriority DNSNames',
  IPAMConfig: 'IPv4Address IPv6Address LinkLocalIPs',
} as const satisfies Names

export const CONTAINER = {
  ...CONFIG,
  HostConfig: HOST_CONFIG,
  NetworkingConfig: { EndpointsConfig: { '*': ENDPOINT } },
} as const satisfies Names

export const EXEC =
  'User Privileged Tty ConsoleSize AttachStdin AttachStderr AttachStdout Detach DetachKeys Env WorkingDir Cmd'
export const EXEC_START = 'Detach Tty ConsoleSize'

export const NETWORK = {
  '': 'Name CheckDuplicate Driver Scope EnableIPv4 EnableIPv6 Internal Attachable Ingress ConfigOnly Options Labels',
  ConfigFrom: 'Network',
  IPAM: { '': 'Driver Options', Config: 'Subnet IPRange Gateway AuxiliaryAddresses' },
} as const satisfies Names
export const CONNECT = { '': 'Container Force', EndpointConfig: ENDPOINT } as const satisfies Names

export const VOLUME = 'Name Driver DriverOpts Labels ClusterVolumeSpec'

const POLICY = 'Parallelism Delay FailureAction Monitor MaxFailureRatio Order'
const NETWORKS = 'Target Aliases DriverOpts'
const FILE = 'Name UID GID Mode'

export const SERVICE = {
  '': 'Name Labels',
  Mode: {
    Replicated: 'Replicas',
    '': 'Global GlobalJob',
    ReplicatedJob: 'MaxConcurrent TotalCompletions',
  },
  UpdateConfig: POLICY,
  RollbackConfig: POLICY,
  'Networks[]': NETWORKS,
  EndpointSpec: { '': 'Mode', 'Ports[]': 'Name Protocol TargetPort PublishedPort PublishMode' },
  TaskTemplate: {
    '': 'ForceUpdate Runtime',
    PluginSpec: { '': 'Name Remote Disabled', 'PluginPrivilege[]': 'Name Description Value' },
    NetworkAttachmentSpec: 'ContainerID',
    Resources: {
      '': 'SwapBytes MemorySwappiness',
      Limits: 'NanoCPUs MemoryBytes Pids',
      Reservations: {
        '': 'NanoCPUs MemoryBytes',
        'GenericResources[]': 'NamedResourceSpec DiscreteResourceSpec',
      },
    },
    RestartPolicy: 'Condition Delay MaxAttempts Window',
    Placement: {
      '': 'Constraints MaxReplicas',
      'Preferences[]': { Spread: 'SpreadDescriptor' },
      'Platforms[]': 'Architecture OS',
    },
    'Networks[]': NETWORKS,
    LogDriver: DRIVER,
    ContainerSpec: {
      '': 'Image Labels Command Args Hostname Env Dir User Groups TTY OpenStdin ReadOnly StopSignal StopGracePeriod Hosts Isolation Init Sysctls CapabilityAdd CapabilityDrop OomScoreAdj',
      Privileges: {
        '': 'NoNewPrivileges',
        CredentialSpec: 'Config File Registry',
        SELinuxContext: 'Disable User Role Type Level',
        Seccomp: 'Mode Profile',
        AppArmor: 'Mode',
      },
      'Mounts[]': MOUNT,
      Healthcheck: HEALTH,
      DNSConfig: 'Nameservers Search Options',
      'Secrets[]': { '': 'SecretID SecretName', File: FILE },
      'Configs[]': { '': 'ConfigID ConfigName Runtime', File: FILE },
      'Ulimits[]': ULIMIT,
    },
  },
} as const satisfies Names

/** The body of a secret or config. */
export const STORED_FILE = {
  '': 'Name Labels Data',
  Driver: DRIVER,
  Templating: DRIVER,
} as const satisfies Names

const SWARM = {
  '': 'Name Labels',
  Orchestration: 'TaskHistoryRetentionLimit',
  Raft: 'SnapshotInterval KeepOldSnapshots LogEntriesForSlowFollowers ElectionTick HeartbeatTick',
  Dispatcher: 'HeartbeatPeriod',
  CAConfig: {
    '': 'NodeCertExpiry SigningCACert SigningCAKey ForceRotate',
    ExternalCAs: 'Protocol URL Options CACert',
  },
  TaskDefaults: { LogDriver: DRIVER },
  EncryptionConfig: 'AutoLockManagers',
} as const satisfies Names

const ADDRESSES = 'ListenAddr AdvertiseAddr DataPathAddr DataPathPort'

/** The field names of each request body, by route path. */
export const BODIES: Readonly<Record<string, Names>> = {
  '/containers/create': CONTAINER,
  '/containers/:name/update': HOST_CONFIG,
  '/containers/:name/exec': EXEC,
  '/exec/:id/start': EXEC_START,
  '/commit': CONFIG,
  '/networks/create': NETWORK,
  '/networks/:name/connect': CONNECT,
  '/networks/:name/disconnect': CONNECT,
  '/volumes/create': VOLUME,
  '/services/create': SERVICE,
  '/services/:name/update': SERVICE,
  '/nodes/:name/update': 'Name Labels Role Availability',
  '/swarm/init': {
    '': `${ADDRESSES} ForceNewCluster AutoLockManagers Availability DefaultAddrPool SubnetSize`,
    Spec: SWARM,
  },
  '/swarm/join': `${ADDRESSES} RemoteAddrs JoinToken Availability`,
  '/swarm/update': SWARM,
  '/swarm/unlock': 'UnlockKey',
}
