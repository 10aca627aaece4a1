/** Every field of the body of `POST /containers/create`, by the definition of Docker's API 1.41. */

const below = (path: string, names: string): readonly string[] =>
  names.split(' ').map(name => `${path}${name}`)

export const SCHEMA: readonly string[] = [
  ...below(
    '',
    'Hostname Domainname User AttachStdin AttachStdout AttachStderr ExposedPorts Tty OpenStdin StdinOnce Env Cmd Healthcheck ArgsEscaped ' +
      'Image Volumes WorkingDir Entrypoint NetworkDisabled MacAddress OnBuild Labels StopSignal StopTimeout Shell HostConfig NetworkingConfig',
  ),
  ...below('Healthcheck.', 'Test Interval Timeout Retries StartPeriod'),
  ...below(
    'HostConfig.',
    'CpuShares Memory CgroupParent BlkioWeight BlkioWeightDevice BlkioDeviceReadBps BlkioDeviceWriteBps BlkioDeviceReadIOps ' +
      'BlkioDeviceWriteIOps CpuPeriod CpuQuota CpuRealtimePeriod CpuRealtimeRuntime CpusetCpus CpusetMems Devices DeviceCgroupRules ' +
      'DeviceRequests KernelMemory KernelMemoryTCP MemoryReservation MemorySwap MemorySwappiness NanoCpus OomKillDisable Init PidsLimit ' +
      'Ulimits CpuCount CpuPercent IOMaximumIOps IOMaximumBandwidth Binds ContainerIDFile LogConfig NetworkMode PortBindings RestartPolicy ' +
      'AutoRemove VolumeDriver VolumesFrom Mounts CapAdd CapDrop CgroupnsMode Dns DnsOptions DnsSearch ExtraHosts GroupAdd IpcMode Cgroup ' +
      'Links OomScoreAdj PidMode Privileged PublishAllPorts ReadonlyRootfs SecurityOpt StorageOpt Tmpfs UTSMode UsernsMode ShmSize Sysctls ' +
      'Runtime ConsoleSize Isolation MaskedPaths ReadonlyPaths',
  ),
  ...below('HostConfig.BlkioWeightDevice[].', 'Path Weight'),
  ...['ReadBps', 'WriteBps', 'ReadIOps', 'WriteIOps'].flatMap(name =>
    below(`HostConfig.BlkioDevice${name}[].`, 'Path Rate'),
  ),
  ...below('HostConfig.Devices[].', 'PathOnHost PathInContainer CgroupPermissions'),
  ...below('HostConfig.DeviceRequests[].', 'Driver Count DeviceIDs Capabilities Options'),
  ...below('HostConfig.Ulimits[].', 'Name Soft Hard'),
  ...below('HostConfig.LogConfig.', 'Type Config'),
  ...below('HostConfig.RestartPolicy.', 'Name MaximumRetryCount'),
  ...below('HostConfig.PortBindings.80/tcp[].', 'HostIp HostPort'),
  ...below(
    'HostConfig.Mounts[].',
    'Target Source Type ReadOnly Consistency BindOptions VolumeOptions TmpfsOptions',
  ),
  ...below('HostConfig.Mounts[].BindOptions.', 'Propagation NonRecursive'),
  ...below(
    'HostConfig.Mounts[].VolumeOptions.',
    'NoCopy Labels DriverConfig DriverConfig.Name DriverConfig.Options',
  ),
  ...below('HostConfig.Mounts[].TmpfsOptions.', 'SizeBytes Mode'),
  ...below(
    'NetworkingConfig.EndpointsConfig.front.',
    'IPAMConfig IPAMConfig.IPv4Address IPAMConfig.IPv6Address IPAMConfig.LinkLocalIPs Links Aliases NetworkID EndpointID Gateway IPAddress ' +
      'IPPrefixLen IPv6Gateway GlobalIPv6Address GlobalIPv6PrefixLen MacAddress DriverOpts',
  ),
]
