/**
 * Finds the settings that weaken the isolation of a pod's containers from their node. Using any of them requires the
 * permission `host-mounts`.
 */
import type { ContainerSpec } from '../../model/container.ts'
import type { PodTemplate } from '../../model/pod.ts'

/** Security options that restate the default or restrict the container further. */
const HARMLESS_PROFILES: ReadonlySet<string> = new Set([
  'no-new-privileges',
  'no-new-privileges:true',
  'no-new-privileges=true',
  'seccomp=builtin',
  'apparmor=docker-default',
])

/**
 * Log drivers that write to the node's disk or discard the logs. Other drivers connect to an address that the spec
 * names.
 */
const LOCAL_LOGS: ReadonlySet<unknown> = new Set([undefined, '', 'json-file', 'local', 'journald', 'none'])

/**
 * For each Docker option that can affect the host, a test of whether a value does. Options that are not listed affect
 * only the container.
 */
const REACHES_OUT: Readonly<Record<string, (value: unknown) => boolean>> = {
  CgroupParent: value => value !== '',
  Cgroup: value => value !== '',
  CgroupnsMode: value => value === 'host',
  Runtime: value => value !== '',
  DeviceCgroupRules: isFilled,
  DeviceRequests: isFilled,
  // Docker masks or write-protects some kernel files by default. Any explicit list replaces that default.
  MaskedPaths: () => true,
  ReadonlyPaths: () => true,
  LogConfig: value => !LOCAL_LOGS.has((value as { Type?: unknown }).Type),
  // When memory runs out, the OOM killer would then kill the node's processes instead.
  OomKillDisable: value => value === true,
  OomScoreAdj: value => Number(value) < 0,
  CpuRealtimeRuntime: value => Number(value) > 0,
}

function isFilled(value: unknown): boolean {
  return Array.isArray(value) && value.length > 0
}

/**
 * Capabilities that are allowed for `docker run` containers (`keepContainers`). Docker grants them by default and
 * images rely on them, so they need no permission. They cannot affect the host, because the container's root user has
 * no access to the node's devices or files.
 */
const DOCKER_DEFAULTS: ReadonlySet<string> = new Set(['capability MKNOD', 'capability NET_RAW'])

/**
 * Lists the settings that weaken isolation, such as `hostPath /etc` or `privileged`. Empty if the pod has the default
 * isolation.
 */
export const weakenedBy = ({
  hostNamespaces = [],
  containers,
  keepContainers,
}: PodTemplate): readonly string[] => {
  const reasons = [
    ...hostNamespaces.map(name => `hostNamespaces ${name}`),
    ...containers.flatMap(listWeakenings),
  ].filter(reason => !keepContainers || !DOCKER_DEFAULTS.has(reason))
  return [...new Set(reasons)]
}

const listWeakenings = ({
  image,
  mounts = [],
  downloads = [],
  security = {},
  dockerOptions = {},
}: ContainerSpec): readonly string[] => [
  ...mounts.flatMap(({ source }) => ('hostPath' in source ? [`hostPath ${source.hostPath}`] : [])),
  ...mounts.flatMap(({ source }) => ('nfs' in source ? [`nfs ${source.nfs}`] : [])),
  ...downloads.flatMap(({ url }) => (url.startsWith('file:') ? [`download ${url}`] : [])),
  ...(security.privileged ? ['privileged'] : []),
  // This matters only for host processes. In a container, a process can escalate only to the container's root user.
  ...(security.allowPrivilegeEscalation && image === null ? ['allowPrivilegeEscalation'] : []),
  ...(security.capAdd ?? []).map(name => `capability ${name}`),
  ...(security.devices ?? []).map(({ hostPath }) => `device ${hostPath}`),
  ...(security.profiles ?? []).filter(profile => !HARMLESS_PROFILES.has(profile)).map(profileName),
  ...Object.entries(dockerOptions).flatMap(([name, value]) => (REACHES_OUT[name]?.(value) ? [name] : [])),
]

/** Returns only the option's name, because its value may be a long profile document. */
const profileName = (profile: string): string => `profile ${/^[^=:]*/.exec(profile)?.[0]}`
