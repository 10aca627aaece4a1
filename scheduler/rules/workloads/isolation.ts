/** What lets the containers of a pod reach or harm their node. Whoever asks for it needs the permission `host-mounts`. */
import type { ContainerSpec } from '../../model/container.ts'
import type { PodTemplate } from '../../model/pod.ts'

/** They name what is the default, or restrict more. */
const HARMLESS_PROFILES: ReadonlySet<string> = new Set([
  'no-new-privileges',
  'no-new-privileges:true',
  'no-new-privileges=true',
  'seccomp=builtin',
  'apparmor=docker-default',
])

/** They stay on the node's disk, or go nowhere. The others connect to an address that the spec names. */
const LOCAL_LOGS: ReadonlySet<unknown> = new Set([undefined, '', 'json-file', 'local', 'journald', 'none'])

/** Options of Docker by what they do outside the container; those that are missing here only change the container itself. */
const REACHES_OUT: Readonly<Record<string, (value: unknown) => boolean>> = {
  CgroupParent: value => value !== '',
  Cgroup: value => value !== '',
  CgroupnsMode: value => value === 'host',
  Runtime: value => value !== '',
  DeviceCgroupRules: isFilled,
  DeviceRequests: isFilled,
  // Docker hides some files of the kernel, unless a list replaces its own.
  MaskedPaths: () => true,
  ReadonlyPaths: () => true,
  LogConfig: value => !LOCAL_LOGS.has((value as { Type?: unknown }).Type),
  // Without memory, the kernel then ends programs of the node instead.
  OomKillDisable: value => value === true,
  OomScoreAdj: value => Number(value) < 0,
  CpuRealtimeRuntime: value => Number(value) > 0,
}

function isFilled(value: unknown): boolean {
  return Array.isArray(value) && value.length > 0
}

/**
 * An engine gives these to every container, and images are made for that: `docker run` works without a permission. Their reach ends at the
 * container, because its root user has no devices and no files of the node.
 */
const USUAL_IN_PLAIN: ReadonlySet<string> = new Set(['capability MKNOD', 'capability NET_RAW'])

/** As the model names it: `hostNamespaces`, `hostPath /etc`, `privileged`. Empty: the pod is isolated as usual. */
export const weakenedBy = ({
  hostNamespaces = [],
  containers,
  keepContainers,
}: PodTemplate): readonly string[] => {
  const reasons = [
    ...hostNamespaces.map(name => `hostNamespaces ${name}`),
    ...containers.flatMap(ofContainer),
  ].filter(reason => !keepContainers || !USUAL_IN_PLAIN.has(reason))
  return [...new Set(reasons)]
}

const ofContainer = ({
  image,
  mounts = [],
  downloads = [],
  security = {},
  dockerOptions = {},
}: ContainerSpec): readonly string[] => [
  ...mounts.flatMap(({ source }) => ('hostPath' in source ? [`hostPath ${source.hostPath}`] : [])),
  ...downloads.flatMap(({ url }) => (url.startsWith('file:') ? [`download ${url}`] : [])),
  ...(security.privileged ? ['privileged'] : []),
  // In an image, programs gain no more than the rights of the container's root user.
  ...(security.allowPrivilegeEscalation && image === null ? ['allowPrivilegeEscalation'] : []),
  ...(security.capAdd ?? []).map(name => `capability ${name}`),
  ...(security.devices ?? []).map(({ hostPath }) => `device ${hostPath}`),
  ...(security.profiles ?? []).filter(profile => !HARMLESS_PROFILES.has(profile)).map(profileName),
  ...Object.entries(dockerOptions).flatMap(([name, value]) => (REACHES_OUT[name]?.(value) ? [name] : [])),
]

/** Without the profile itself, which may be a long document. */
const profileName = (profile: string): string => `profile ${/^[^=:]*/.exec(profile)?.[0]}`
