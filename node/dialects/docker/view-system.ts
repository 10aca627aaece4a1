/** The cluster as `docker info` and `docker version` show it: as if it were one engine. Pure. */
import { type Node, namespaceOf } from '../../../scheduler/index.ts'
import { mapOf, omitKeys } from '../../api/manifests/json.ts'
import type { ViewInput } from '../../api/operations/view-input.ts'
import type { Caller } from '../../api/requests/request.ts'
import { allContainers } from './containers/containers.ts'
import { isShownByDefault, stateOf } from './containers/state.ts'
import type { Component, Fields } from './own-engine.ts'
import { swarmInfoOf, versionFor } from './swarm/cluster/swarm-view.ts'
import { presentNodes } from './swarm/view-nodes.ts'
import { API_VERSION_MIN, type Dialogue } from './versions.ts'

/** The machine that answers. */
export type Platform = {
  /** As Go calls them: `linux`, `amd64`. */
  readonly os: string
  readonly arch: string
  /** As `uname -m` and `uname -r` call them. */
  readonly machine: string
  readonly kernel: string
  /** Clients show it as the version of Go: `node24.11.0`. */
  readonly runtime: string
}

/** The programs below this one follow it: the engine of this node, and what that consists of. */
export const versionOf = (
  { version, apiVersion }: { readonly version: string; readonly apiVersion: string },
  platform: Platform,
  components: readonly Component[],
): object => {
  const { os: Os, arch: Arch, kernel: KernelVersion, runtime: GoVersion } = platform
  const details = {
    ApiVersion: apiVersion,
    MinAPIVersion: API_VERSION_MIN,
    GitCommit: '',
    GoVersion,
    Os,
    Arch,
    KernelVersion,
    BuildTime: '',
  }
  const own = { Name: 'Engine', Version: version, Details: { ...details, Experimental: 'false' } }
  return { Platform: { Name: 'Tutti' }, Components: [own, ...components], Version: version, ...details }
}

type InfoOptions = {
  readonly platform: Platform
  /** Of this node's engine. */
  readonly settings: Fields
  readonly userAgent?: string | undefined
}

/** To a caller who is bound to a namespace, only how many containers it has there, and nothing about the nodes. */
export const infoOf = (
  input: ViewInput,
  { namespace }: Pick<Caller, 'namespace'>,
  { platform, settings, userAgent }: InfoOptions,
): Fields => {
  const { state, self, nowMs } = input
  const states = allContainers(state)
    .filter(({ pod }) => namespace === null || namespaceOf(pod.workload) === namespace)
    .map(stateOf)
  const paused = states.filter(each => each === 'paused').length
  const running = states.filter(isShownByDefault).length - paused
  const members = namespace === null ? presentNodes(state) : []
  const living = members.filter(node => node.state === 'alive')
  return {
    ...settings,
    ID: state.cluster?.id ?? '',
    Name: self.name,
    ServerVersion: versionFor(self.version, userAgent),
    Containers: states.length,
    ContainersRunning: running,
    ContainersPaused: paused,
    ContainersStopped: states.length - running - paused,
    SystemTime: new Date(nowMs).toISOString(),
    OSType: platform.os,
    Architecture: platform.machine,
    KernelVersion: platform.kernel,
    OperatingSystem: 'Tutti',
    NCPU: Math.floor(living.reduce((sum, node) => sum + node.capacity.cpuMillis, 0) / 1_000),
    MemTotal: living.reduce((sum, node) => sum + node.capacity.memoryBytes, 0),
    SystemStatus: nodeLines(members),
    Swarm: swarmInfoOf(input, namespace !== null),
    ...ABILITIES,
  }
}

/** The client warns about each one that is missing, and prints the warnings. What a node's engine lacks, the node says itself: `tutti doctor`. */
const ABILITIES = {
  MemoryLimit: true,
  SwapLimit: true,
  KernelMemory: true,
  CpuCfsPeriod: true,
  CpuCfsQuota: true,
  CPUShares: true,
  CPUSet: true,
  PidsLimit: true,
  OomKillDisable: true,
  IPv4Forwarding: true,
  BridgeNfIptables: true,
  BridgeNfIp6tables: true,
  Warnings: [],
} as const

/** In the form of the classic Swarm: pairs, the node's own ones indented. */
const nodeLines = (nodes: readonly Node[]): readonly (readonly [string, string])[] => [
  ['Nodes', String(nodes.length)],
  ...nodes
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap((node): (readonly [string, string])[] => [
      [` ${node.name}`, node.address],
      ['  └ Status', node.state === 'alive' ? 'Healthy' : 'Unhealthy'],
    ]),
]

/** By the version that they came with. */
const NEW: readonly (readonly [version: string, names: readonly string[]])[] = [
  ['1.44', ['CDISpecDirs']],
  ['1.46', ['Containerd']],
  ['1.49', ['FirewallBackend']],
  ['1.50', ['DiscoveredDevices']],
  ['1.53', ['NRI']],
]

/** By the version that they went with. */
const GONE: readonly (readonly [version: string, names: readonly string[]])[] = [
  ['1.42', ['KernelMemory']],
  ['1.50', ['BridgeNfIptables', 'BridgeNfIp6tables']],
  ['1.52', ['KernelMemoryTCP']],
]

const REGISTRY_FIELDS_GONE = [
  'AllowNondistributableArtifactsCIDRs',
  'AllowNondistributableArtifactsHostnames',
]

const COMMITS = ['ContainerdCommit', 'RuncCommit', 'InitCommit']

export const infoFor = (info: Fields, { isBelow, keepsFieldsOf }: Dialogue): Fields => {
  const names = [
    ...NEW.filter(([version]) => isBelow(version)),
    ...GONE.filter(([version]) => !keepsFieldsOf(version)),
  ].flatMap(([, each]) => each)
  const keepsCommits = keepsFieldsOf('1.49')
  const commitOf = (value: unknown): Fields => {
    const commit = mapOf(value)
    return keepsCommits ? { Expected: commit.ID, ...commit } : omitKeys(commit, ['Expected'])
  }
  return {
    ...omitKeys(info, names),
    ...Object.fromEntries(COMMITS.map(name => [name, commitOf(info[name])])),
    Runtimes: Object.fromEntries(
      Object.entries(mapOf(info.Runtimes)).map(([name, runtime]) => [
        name,
        omitKeys(mapOf(runtime), isBelow('1.44') ? ['status'] : []),
      ]),
    ),
    RegistryConfig: omitKeys(mapOf(info.RegistryConfig), keepsCommits ? [] : REGISTRY_FIELDS_GONE),
  }
}
