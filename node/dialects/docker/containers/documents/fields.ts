/**
 * The field table of `POST /containers/create`: each field maps to spec paths, or is only stored, causes a warning, or
 * is rejected.
 */
import { DOCKER_OPTIONS } from '../../../../../scheduler/index.ts'
import { type Field, fieldTable } from '../../../../api/manifests/fields.ts'

const FOR_WINDOWS = { warned: 'it is for Windows' } as const
const NO_FIXED_ADDRESS = { warned: 'containers have no fixed addresses' } as const

/** The `HostConfig` options that Tutti passes through to the engine. */
const OPTIONS = Object.fromEntries(
  Object.keys(DOCKER_OPTIONS).map((name): [string, Field] => [
    `HostConfig.${name}`,
    `pod.containers[].dockerOptions.${name}`,
  ]),
)

const MOUNTS: Readonly<Record<string, Field>> = {
  Volumes: 'pod.containers[].mounts',
  'HostConfig.Binds': 'pod.containers[].mounts',
  'HostConfig.Tmpfs': 'pod.containers[].mounts',
  'HostConfig.VolumesFrom': 'pod.containers[].mounts',
  'HostConfig.VolumeDriver': 'stored',
  'HostConfig.Mounts': 'pod.containers[].mounts',
  'HostConfig.Mounts[].Consistency': 'stored',
  'HostConfig.Mounts[].BindOptions.NonRecursive': {
    refused: 'mounts below the path are visible too; mount a path without any',
  },
  'HostConfig.Mounts[].BindOptions.ReadOnlyNonRecursive': 'stored',
  'HostConfig.Mounts[].BindOptions.ReadOnlyForceRecursive': {
    refused: 'mounts below the path may be writable; mount each of them read-only',
  },
  'HostConfig.Mounts[].VolumeOptions.NoCopy': { warned: 'a new volume has the files of the image' },
  'HostConfig.Mounts[].VolumeOptions.Labels': 'stored',
  'HostConfig.Mounts[].VolumeOptions.DriverConfig': 'stored',
}

const NETWORKING: Readonly<Record<string, Field>> = {
  NetworkDisabled: 'pod.networks',
  MacAddress: NO_FIXED_ADDRESS,
  'HostConfig.NetworkMode': ['pod.networks', 'pod.hostNamespaces'],
  'HostConfig.PidMode': 'pod.hostNamespaces',
  'HostConfig.IpcMode': 'pod.hostNamespaces',
  'HostConfig.UTSMode': 'pod.hostNamespaces',
  'HostConfig.UsernsMode': 'pod.hostNamespaces',
  'HostConfig.Links': 'pod.hostAliases',
  'HostConfig.ExtraHosts': 'pod.hostAliases',
  'HostConfig.Dns': 'pod.dns.servers',
  'HostConfig.DnsSearch': 'pod.dns.search',
  'HostConfig.DnsOptions': 'pod.dns.options',
  'HostConfig.Sysctls': 'pod.sysctls',
  'NetworkingConfig.EndpointsConfig': ['pod.networks', 'pod.hostAliases'],
  'NetworkingConfig.EndpointsConfig.*.IPAMConfig': NO_FIXED_ADDRESS,
  'NetworkingConfig.EndpointsConfig.*.MacAddress': NO_FIXED_ADDRESS,
  'NetworkingConfig.EndpointsConfig.*.DriverOpts': { warned: 'all networks have one driver' },
  'NetworkingConfig.EndpointsConfig.*.GwPriority': 'stored',
  ...Object.fromEntries(
    'NetworkID EndpointID Gateway IPAddress IPPrefixLen IPv6Gateway GlobalIPv6Address GlobalIPv6PrefixLen DNSNames'
      .split(' ')
      .map((name): [string, Field] => [`NetworkingConfig.EndpointsConfig.*.${name}`, 'output']),
  ),
}

const PRIVILEGES: Readonly<Record<string, Field>> = {
  'HostConfig.CapAdd': 'pod.containers[].security.capAdd',
  'HostConfig.CapDrop': ['pod.containers[].security.capDrop', 'pod.containers[].security.capAdd'],
  'HostConfig.Privileged': 'pod.containers[].security.privileged',
  'HostConfig.ReadonlyRootfs': 'pod.containers[].security.readOnlyRootFilesystem',
  'HostConfig.SecurityOpt': [
    'pod.containers[].security.profiles',
    'pod.containers[].security.allowPrivilegeEscalation',
  ],
  'HostConfig.Devices': 'pod.containers[].security.devices',
  'HostConfig.DeviceRequests': {
    refused: 'choose nodes by a label, and give the container their devices by --device',
  },
}

const RESOURCES: Readonly<Record<string, Field>> = {
  'HostConfig.Memory': ['pod.containers[].resources.memoryBytes', 'pod.containers[].limits.memoryBytes'],
  'HostConfig.MemoryReservation': 'pod.containers[].resources.memoryBytes',
  'HostConfig.NanoCpus': 'pod.containers[].resources.cpuMillis',
  'HostConfig.CpuPeriod': 'pod.containers[].resources.cpuMillis',
  'HostConfig.CpuQuota': 'pod.containers[].resources.cpuMillis',
  'HostConfig.Ulimits': 'pod.containers[].ulimits',
  'HostConfig.CpuCount': FOR_WINDOWS,
  'HostConfig.CpuPercent': FOR_WINDOWS,
  'HostConfig.IOMaximumIOps': FOR_WINDOWS,
  'HostConfig.IOMaximumBandwidth': FOR_WINDOWS,
  'HostConfig.Isolation': { ...FOR_WINDOWS, unless: 'default' },
}

export const CONTAINER_FIELDS = fieldTable({
  // dockerode copies this query parameter into the body.
  name: 'stored',
  Image: 'pod.containers[].image',
  Cmd: 'pod.containers[].command',
  Entrypoint: 'pod.containers[].entrypoint',
  Env: 'pod.containers[].env',
  Labels: 'pod.labels',
  WorkingDir: 'pod.containers[].workingDir',
  User: 'pod.containers[].user',
  StopSignal: 'pod.containers[].stopSignal',
  StopTimeout: 'pod.stopGraceMs',
  Tty: 'pod.containers[].tty',
  OpenStdin: 'pod.containers[].stdin',
  StdinOnce: 'pod.containers[].stdin',
  ExposedPorts: 'pod.containers[].ports',
  Hostname: 'pod.hostname',
  Domainname: 'pod.hostname',
  Healthcheck: 'pod.containers[].health',
  'Healthcheck.StartInterval': { warned: 'the checks have one interval' },
  AttachStdin: 'stored',
  AttachStdout: 'stored',
  AttachStderr: 'stored',
  ArgsEscaped: 'stored',
  OnBuild: 'stored',
  Shell: 'stored',
  'HostConfig.ContainerIDFile': 'stored',
  'HostConfig.ConsoleSize': 'stored',
  'HostConfig.Annotations': 'stored',
  'HostConfig.AutoRemove': 'ttlAfterEndMs',
  'HostConfig.GroupAdd': 'pod.containers[].groups',
  'HostConfig.PublishAllPorts': 'pod.containers[].ports',
  'HostConfig.PortBindings': 'pod.containers[].ports',
  'HostConfig.RestartPolicy.Name': 'restart.policy',
  'HostConfig.RestartPolicy.MaximumRetryCount': 'restart.attemptsMax',
  ...OPTIONS,
  ...MOUNTS,
  ...NETWORKING,
  ...PRIVILEGES,
  ...RESOURCES,
})
