/** `docker info` and `docker version`, which present the cluster as a single engine. Pure. */
import { type Node, namespaceOf } from '../../../../scheduler/index.ts'
import { mapOf, omitKeys } from '../../../api/manifests/json.ts'
import type { ViewInput } from '../../../api/operations/view-input.ts'
import type { Caller } from '../../../api/requests/request.ts'
import type { Component, Fields } from '../engine/settings.ts'
import { allContainers } from '../model/containers.ts'
import { isShownByDefault, stateOf } from '../model/state.ts'
import { API_VERSION_MIN, type ClientApi } from '../protocol/versions.ts'
import { swarmInfoOf, versionFor } from '../swarm/cluster/swarm-view.ts'
import { memberNodes } from '../swarm/cluster/view-nodes.ts'

/** The machine that serves the request. */
export type Platform = {
  /** Go's names for the OS and architecture, such as `linux` and `amd64`. */
  readonly os: string
  readonly arch: string
  /** The output of `uname -m` and `uname -r`. */
  readonly machine: string
  readonly kernel: string
  /** Clients display this as the Go version: `node24.11.0`. */
  readonly runtime: string
}

/** Lists Tutti as the first component, followed by this node's engine and the engine's components. */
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
  /** The settings of this node's engine. */
  readonly settings: Fields
  readonly userAgent?: string | undefined
}

/** A namespace-scoped caller gets the container counts of that namespace, and nothing about the nodes. */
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
  const members = namespace === null ? memberNodes(state) : []
  const alive = members.filter(node => node.state === 'alive')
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
    NCPU: Math.floor(alive.reduce((sum, node) => sum + node.capacity.cpuMillis, 0) / 1_000),
    MemTotal: alive.reduce((sum, node) => sum + node.capacity.memoryBytes, 0),
    SystemStatus: nodeLines(members),
    Swarm: swarmInfoOf(input, namespace !== null),
    ...FEATURES,
  }
}

/**
 * All features are reported as supported, because the client prints a warning for each missing one. `tutti doctor`
 * reports what a node's engine lacks.
 */
const FEATURES = {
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

/** Builds classic Swarm's `SystemStatus`: key-value pairs, indented for each node. */
const nodeLines = (nodes: readonly Node[]): readonly (readonly [string, string])[] => [
  ['Nodes', String(nodes.length)],
  ...nodes
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap((node): (readonly [string, string])[] => [
      [` ${node.name}`, node.address],
      ['  └ Status', node.state === 'alive' ? 'Healthy' : 'Unhealthy'],
    ]),
]

/** Fields by the API version that added them. */
const ADDED: readonly (readonly [version: string, names: readonly string[]])[] = [
  ['1.44', ['CDISpecDirs']],
  ['1.46', ['Containerd']],
  ['1.49', ['FirewallBackend']],
  ['1.50', ['DiscoveredDevices']],
  ['1.53', ['NRI']],
]

/** Fields by the API version that removed them. */
const REMOVED: readonly (readonly [version: string, names: readonly string[]])[] = [
  ['1.42', ['KernelMemory']],
  ['1.50', ['BridgeNfIptables', 'BridgeNfIp6tables']],
  ['1.52', ['KernelMemoryTCP']],
]

const REGISTRY_FIELDS_GONE = [
  'AllowNondistributableArtifactsCIDRs',
  'AllowNondistributableArtifactsHostnames',
]

const COMMITS = ['ContainerdCommit', 'RuncCommit', 'InitCommit']

export const infoFor = (info: Fields, { isBelow, keepsFieldsOf }: ClientApi): Fields => {
  const names = [
    ...ADDED.filter(([version]) => isBelow(version)),
    ...REMOVED.filter(([version]) => !keepsFieldsOf(version)),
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
