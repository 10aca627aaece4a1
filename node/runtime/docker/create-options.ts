/** Translates a container spec into the engine's create options. Pure. */
import type { ContainerCreateOptions } from 'dockerode'
import type { ContainerSpec, PodPort } from '../../../scheduler/index.ts'
import type { PodSandbox } from '../pod-sandbox.ts'
import { portVariables } from '../port-variables.ts'
import type { ContainerRun } from '../runtime.ts'
import { type EngineAbilities, innerPort, LABEL, podLabels } from './containers.ts'

const PIDS_MAX = 4_096
const LOG_OPTIONS = { 'max-size': '10m', 'max-file': '2' }
const NANOCPUS_PER_MILLI = 1_000_000
/** The smallest CPU limit, 0.01 cores. The kernel's minimum CFS quota is 1 ms, and engines use a period of 100 ms. */
const CPU_MILLIS_MIN = 10
/** The engine rejects smaller memory limits. */
const MEMORY_BYTES_MIN = 6 * 1_024 * 1_024
/** Engines grant these capabilities by default, but few programs need them. */
const CAPABILITIES_DROPPED = ['NET_RAW', 'MKNOD']

/**
 * The container that owns the pod's network namespace: the sandbox (pause container) if there is one, otherwise the
 * pod's first container.
 */
export type Host = {
  readonly id: string
  readonly sandbox?: PodSandbox
  /** The pod's IP address. */
  readonly address?: string | null
}

/** `host` is null for the first container of a pod without a sandbox. */
export const createOptions = (
  run: ContainerRun,
  abilities: EngineAbilities,
  host: Host | null,
): ContainerCreateOptions => {
  const { key, spec } = run
  const given = { ...portVariables(run.ports, innerPort), TUTTI_ADDRESS: run.address }
  // A kept (reused) container gets no port variables: the next pod may have other ports, and an engine cannot change a
  // container's environment.
  const variables = { ...(run.pod.keepsContainers ? {} : given), ...run.env, ...spec.env }
  const { dockerOptions = {} } = spec
  return {
    Image: spec.image ?? '',
    ...program(spec),
    ...terminal(spec),
    Env: Object.entries(variables).map(([name, value]) => `${name}=${value}`),
    Labels: {
      ...podLabels(key),
      [LABEL.container]: key.container,
      ...(host === null ? {} : { [LABEL.network]: host.id }),
      ...(host?.sandbox === undefined ? {} : { [LABEL.sandbox]: host.id }),
      // A container inherits the labels of its image. These two direct probes and hooks, so they are always set.
      [LABEL.address]: host?.address ?? '',
      [LABEL.published]: run.ports.length === 0 ? '' : publishedJson(run),
      ...(run.pod.keepsContainers ? { [LABEL.kept]: 'yes' } : {}),
      [LABEL.ports]: JSON.stringify({ ...internalPorts(spec), ...byName(run.ports, innerPort) }),
    },
    ...(host === null ? { ExposedPorts: publishing(run).exposed } : {}),
    ...(host === null || abilities.isPodman ? hostname(run.pod.sandbox) : {}),
    HostConfig: {
      ...(host === null
        ? { PortBindings: publishing(run).bindings }
        : { NetworkMode: `container:${host.id}`, ...namespaces(host, 'ShmSize' in dockerOptions) }),
      ...(host?.address ? { VolumesFrom: [dnsFilesFrom(host, spec)] } : {}),
      ...limitsOf(spec, abilities),
      Init: abilities.hasInit,
      ...privileges(spec),
      ...(spec.groups ? { GroupAdd: [...spec.groups] } : {}),
      ...(spec.ulimits
        ? { Ulimits: Object.entries(spec.ulimits).map(([Name, [Soft, Hard]]) => ({ Name, Soft, Hard })) }
        : {}),
      RestartPolicy: { Name: 'no' },
      LogConfig: { Type: 'json-file', Config: LOG_OPTIONS },
      ...dockerOptions,
    },
  }
}

/** Docker inherits the sandbox's hostname. Podman shares only the sandbox's network, so each container must set it. */
const hostname = (sandbox: PodSandbox | undefined) =>
  sandbox === undefined || sandbox.hostNamespaces?.includes('uts') ? {} : { Hostname: sandbox.hostname }

/** Overriding the entrypoint also discards the image's command. `['']` tells the engine to use no entrypoint. */
const program = ({ entrypoint, command, workingDir, user, stopSignal }: ContainerSpec) => ({
  ...(entrypoint === undefined ? {} : { Entrypoint: entrypoint.length === 0 ? [''] : [...entrypoint] }),
  ...(command.length > 0 ? { Cmd: [...command] } : {}),
  ...(workingDir === undefined ? {} : { WorkingDir: workingDir }),
  ...(user === undefined ? {} : { User: user }),
  ...(stopSignal === undefined ? {} : { StopSignal: stopSignal }),
})

const terminal = ({ tty, stdin }: ContainerSpec) => ({
  ...(tty === undefined ? {} : { Tty: tty }),
  ...(stdin === undefined ? {} : { OpenStdin: true, StdinOnce: stdin === 'once' }),
})

/** Normalizes a capability name: `CAP_NET_RAW` and `net_raw` are the same. */
const capability = (name: string): string => name.toUpperCase().replace(/^CAP_/, '')

const privileges = ({ security = {} }: ContainerSpec) => {
  const { capAdd = [], capDrop = [], devices = [], profiles = [], privileged } = security
  const added = capAdd.map(capability)
  const isGranted = (name: string) => privileged || added.includes(name) || added.includes('ALL')
  const dropped = [...capDrop.map(capability), ...CAPABILITIES_DROPPED.filter(name => !isGranted(name))]
  const mayEscalate = privileged || security.allowPrivilegeEscalation
  return {
    SecurityOpt: [...(mayEscalate ? [] : ['no-new-privileges']), ...profiles],
    ...(privileged ? { Privileged: true } : {}),
    ...(security.readOnlyRootFilesystem ? { ReadonlyRootfs: true } : {}),
    ...(added.length === 0 ? {} : { CapAdd: added }),
    ...(dropped.length === 0 ? {} : { CapDrop: dropped.includes('ALL') ? ['ALL'] : [...new Set(dropped)] }),
    ...(devices.length === 0
      ? {}
      : {
          Devices: devices.map(({ hostPath, path, permissions }) => ({
            PathOnHost: hostPath,
            PathInContainer: path,
            CgroupPermissions: permissions,
          })),
        }),
  }
}

/** The resource limits, for both the creation of a container and later updates. */
export const limitsOf = ({ resources, limits: max = {} }: ContainerSpec, abilities: EngineAbilities) => {
  const { cpuMillis, memoryBytes } = { ...resources, ...max }
  const memory = Math.max(MEMORY_BYTES_MIN, memoryBytes)
  return {
    ...(abilities.limitsPids ? { PidsLimit: PIDS_MAX } : {}),
    ...(abilities.limitsCpu && cpuMillis > 0
      ? { NanoCpus: Math.max(CPU_MILLIS_MIN, cpuMillis) * NANOCPUS_PER_MILLI }
      : {}),
    ...(abilities.limitsMemory && memoryBytes > 0 ? { Memory: memory, MemorySwap: memory } : {}),
    ...(abilities.limitsCpu && max.cpuMillis !== undefined && resources.cpuMillis > 0
      ? { CpuShares: sharesOf(resources.cpuMillis) }
      : {}),
    ...(abilities.limitsMemory && max.memoryBytes !== undefined && resources.memoryBytes > MEMORY_BYTES_MIN
      ? { MemoryReservation: resources.memoryBytes }
      : {}),
  }
}

/** The relative CPU weight under contention. One core is 1,024 shares, and the kernel's minimum is 2. */
const sharesOf = (cpuMillis: number): number => Math.max(2, Math.round((cpuMillis * 1_024) / 1_000))

/**
 * The `VolumesFrom` entry that inherits /etc/hosts, /etc/hostname and /etc/resolv.conf from the sandbox, unless the
 * container mounts its own. An engine shares these files automatically, but only until it restarts. They are writable
 * if the root filesystem is.
 */
const dnsFilesFrom = ({ id }: Host, { security }: ContainerSpec): string =>
  security?.readOnlyRootFilesystem ? `${id}:ro` : id

const namespaces = ({ id, sandbox }: Host, hasOwnMemory: boolean) => {
  if (sandbox === undefined) return {}
  const { hostNamespaces = [], sharedPidNamespace } = sandbox
  const isOnHost = (name: (typeof hostNamespaces)[number]) => hostNamespaces.includes(name)
  return {
    // A container that sets ShmSize gets its own /dev/shm, so it does not join the pod's IPC namespace.
    ...(isOnHost('ipc') ? { IpcMode: 'host' } : hasOwnMemory ? {} : { IpcMode: `container:${id}` }),
    ...(isOnHost('pid') ? { PidMode: 'host' } : sharedPidNamespace ? { PidMode: `container:${id}` } : {}),
    ...(isOnHost('uts') ? { UTSMode: 'host' } : {}),
    ...(isOnHost('user') ? { UsernsMode: 'host' } : {}),
  }
}

/** Publishes all ports of the pod on the node's address. */
export const publishing = ({ pod, address }: ContainerRun) => ({
  exposed: exposedPorts(pod.ports),
  bindings: portBindings(pod.ports, port => pod.addresses?.[port.name] ?? address),
})

const portKey = (port: PodPort): string => `${innerPort(port)}/${port.protocol}`

const exposedPorts = (ports: readonly PodPort[]): Record<string, object> =>
  Object.fromEntries(ports.map(port => [portKey(port), {}]))

const portBindings = (ports: readonly PodPort[], addressOf: (port: PodPort) => string) => {
  const bindings: Record<string, { HostIp: string; HostPort: string }[]> = {}
  for (const port of ports) {
    const list = bindings[portKey(port)] ?? []
    bindings[portKey(port)] = [...list, { HostIp: addressOf(port), HostPort: String(port.host) }]
  }
  return bindings
}

/** Unpublished ports. Health checks and sessions reach them only if the pod's own address is reachable. */
const internalPorts = ({ ports }: ContainerSpec): Record<string, number> =>
  Object.fromEntries(ports.flatMap(({ name, container, internal }) => (internal ? [[name, container]] : [])))

const byName = (ports: readonly PodPort[], numberOf: (port: PodPort) => number): Record<string, number> =>
  Object.fromEntries(ports.map(port => [port.name, numberOf(port)]))

/** With host networking, the published port is the port that the container listens on. */
const publishedJson = ({ address, ports, pod }: ContainerRun): string => {
  const isOnHost = pod.sandbox?.hostNamespaces?.includes('network') === true
  return JSON.stringify({ address, ports: byName(ports, port => (isOnHost ? innerPort(port) : port.host)) })
}
