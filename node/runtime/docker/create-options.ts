/** From a container of the model to what the engine is asked to make. Pure. */
import type { ContainerCreateOptions } from 'dockerode'
import type { ContainerSpec, PodPort } from '../../../scheduler/index.ts'
import type { PodSandbox } from '../pod-sandbox.ts'
import { portVariables } from '../port-variables.ts'
import type { ContainerRun } from '../runtime.ts'
import { type EngineAbilities, innerPort, LABEL, podLabels } from './containers.ts'

const PIDS_MAX = 4_096
const LOG_OPTIONS = { 'max-size': '10m', 'max-file': '2' }
const NANOCPUS_PER_MILLI = 1_000_000
/** A hundredth of a core: the kernel deals out processor time in portions of 1 ms at least, and engines ask for one every 100 ms. */
const CPU_MILLIS_MIN = 10
/** The engine refuses less memory than this. */
const MEMORY_BYTES_MIN = 6 * 1_024 * 1_024
/** Engines give these rights to all containers, and hardly any program needs them. */
const CAPABILITIES_DROPPED = ['NET_RAW', 'MKNOD']

/** The container whose network another one uses: the pod's sandbox where it has one, else its first container. */
export type Host = {
  readonly id: string
  readonly sandbox?: PodSandbox
  /** The pod's own. */
  readonly address?: string | null
}

/** `host`: null for the first container of a pod without a sandbox. */
export const createOptions = (
  run: ContainerRun,
  abilities: EngineAbilities,
  host: Host | null,
): ContainerCreateOptions => {
  const { key, spec } = run
  const given = { ...portVariables(run.ports, innerPort), TUTTI_ADDRESS: run.address }
  // The next pod may have other ports, and an engine changes no variables.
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
      [LABEL.published]: run.ports.length === 0 ? '' : publishedText(run),
      ...(run.pod.keepsContainers ? { [LABEL.kept]: 'yes' } : {}),
      [LABEL.ports]: JSON.stringify({ ...internalPorts(spec), ...byName(run.ports, innerPort) }),
    },
    ...(host === null ? { ExposedPorts: publishing(run).exposed } : {}),
    ...(host === null || abilities.isPodman ? hostname(run.pod.sandbox) : {}),
    HostConfig: {
      ...(host === null
        ? { PortBindings: publishing(run).bindings }
        : { NetworkMode: `container:${host.id}`, ...namespaces(host, 'ShmSize' in dockerOptions) }),
      ...(host?.address ? { VolumesFrom: [namesOf(host, spec)] } : {}),
      ...limitsOf(spec, abilities),
      Init: abilities.hasInit,
      ...rights(spec),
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

/** Docker takes that of the sandbox, and Podman only its network. */
const hostname = (sandbox: PodSandbox | undefined) =>
  sandbox === undefined || sandbox.hostNamespaces?.includes('uts') ? {} : { Hostname: sandbox.hostname }

/** An entrypoint of its own sets the image's command aside, too. `['']` is how engines are told of none. */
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

/** `CAP_NET_RAW` and `net_raw` name the same right. */
const capability = (name: string): string => name.toUpperCase().replace(/^CAP_/, '')

const rights = ({ security = {} }: ContainerSpec) => {
  const { capAdd = [], capDrop = [], devices = [], profiles = [], privileged } = security
  const added = capAdd.map(capability)
  const isKept = (name: string) => privileged || added.includes(name) || added.includes('ALL')
  const dropped = [...capDrop.map(capability), ...CAPABILITIES_DROPPED.filter(name => !isKept(name))]
  const mayGain = privileged || security.allowPrivilegeEscalation
  return {
    SecurityOpt: [...(mayGain ? [] : ['no-new-privileges']), ...profiles],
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

/** For the creation of a container, and for later changes. */
export const limitsOf = ({ resources, limits: most = {} }: ContainerSpec, abilities: EngineAbilities) => {
  const { cpuMillis, memoryBytes } = { ...resources, ...most }
  const memory = Math.max(MEMORY_BYTES_MIN, memoryBytes)
  return {
    ...(abilities.limitsPids ? { PidsLimit: PIDS_MAX } : {}),
    ...(abilities.limitsCpu && cpuMillis > 0
      ? { NanoCpus: Math.max(CPU_MILLIS_MIN, cpuMillis) * NANOCPUS_PER_MILLI }
      : {}),
    ...(abilities.limitsMemory && memoryBytes > 0 ? { Memory: memory, MemorySwap: memory } : {}),
    ...(abilities.limitsCpu && most.cpuMillis !== undefined && resources.cpuMillis > 0
      ? { CpuShares: sharesOf(resources.cpuMillis) }
      : {}),
    ...(abilities.limitsMemory && most.memoryBytes !== undefined && resources.memoryBytes > MEMORY_BYTES_MIN
      ? { MemoryReservation: resources.memoryBytes }
      : {}),
  }
}

/** What a container gets of a busy machine, in proportion to others: a whole core is 1,024, and the kernel takes no less than 2. */
const sharesOf = (cpuMillis: number): number => Math.max(2, Math.round((cpuMillis * 1_024) / 1_000))

/**
 * The files that name hosts, unless the container mounts others there. An engine does the same by itself, until it restarts. They can be
 * written to where the image can be.
 */
const namesOf = ({ id }: Host, { security }: ContainerSpec): string =>
  security?.readOnlyRootFilesystem ? `${id}:ro` : id

const namespaces = ({ id, sandbox }: Host, hasOwnMemory: boolean) => {
  if (sandbox === undefined) return {}
  const { hostNamespaces = [], sharedPidNamespace } = sandbox
  const isOnHost = (name: (typeof hostNamespaces)[number]) => hostNamespaces.includes(name)
  return {
    // A size of /dev/shm is one for the container alone.
    ...(isOnHost('ipc') ? { IpcMode: 'host' } : hasOwnMemory ? {} : { IpcMode: `container:${id}` }),
    ...(isOnHost('pid') ? { PidMode: 'host' } : sharedPidNamespace ? { PidMode: `container:${id}` } : {}),
    ...(isOnHost('uts') ? { UTSMode: 'host' } : {}),
    ...(isOnHost('user') ? { UsernsMode: 'host' } : {}),
  }
}

/** All ports of the pod, on the address of its node. */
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

/** Health checks and sessions reach them where the pod's own address answers. */
const internalPorts = ({ ports }: ContainerSpec): Record<string, number> =>
  Object.fromEntries(ports.flatMap(({ name, container, internal }) => (internal ? [[name, container]] : [])))

const byName = (ports: readonly PodPort[], numberOf: (port: PodPort) => number): Record<string, number> =>
  Object.fromEntries(ports.map(port => [port.name, numberOf(port)]))

/** On the host's own network, a container listens where the others' ports are published. */
const publishedText = ({ address, ports, pod }: ContainerRun): string => {
  const isOnHost = pod.sandbox?.hostNamespaces?.includes('network') === true
  return JSON.stringify({ address, ports: byName(ports, port => (isOnHost ? innerPort(port) : port.host)) })
}
