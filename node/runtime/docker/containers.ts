/**
 * The names and labels by which a node finds its containers, and the conversion of the engine's container data to
 * `ContainerState`. Pure.
 */
import type { ContainerInfo, ContainerInspectInfo } from 'dockerode'
import type { PodPort } from '../../../scheduler/index.ts'
import type { HostPort } from '../pod-network.ts'
import type { ContainerKey, ContainerRun, ContainerState, PodKey } from '../runtime.ts'

/**
 * An empty label counts as absent. An image that was committed from a container has some of these labels empty, and its
 * containers inherit them.
 */
export const LABEL = {
  cluster: 'tutti.cluster',
  node: 'tutti.node',
  pod: 'tutti.pod',
  podName: 'tutti.pod-name',
  container: 'tutti.container',
  /**
   * The ID of the container whose network namespace this container joins. Podman's listings do not report it otherwise.
   */
  network: 'tutti.network',
  /** The ID of the pod's sandbox (pause container). Absent if the pod has none. */
  sandbox: 'tutti.sandbox',
  /**
   * Marks a kept container or sandbox. It outlives its pod, and the next pod restarts it with its files, as
   * `docker start` does.
   */
  kept: 'tutti.kept',
  /** The pod's IP address. Absent if the pod has none and the engine publishes its ports. */
  address: 'tutti.address',
  /** JSON, on a sandbox with a pod IP: the host ports that are forwarded to the pod. */
  hostPorts: 'tutti.host-ports',
  /** On a helper container: the volume that it gives access to. */
  serves: 'tutti.serves',
  /** On a volume: its name in the cluster, or in the pod. */
  volume: 'tutti.volume',
  /** On a volume: a counter that increases each time its files are replaced. */
  version: 'tutti.volume-version',
  /** JSON: the ports that the container listens on, by port name. */
  ports: 'tutti.ports',
  /** JSON: the host address and ports that are published. Needed because Podman lists adjacent ports as one range. */
  published: 'tutti.published',
  /** JSON: the `ImageFacts` of a container. */
  image: 'tutti.image-facts',
} as const

const POD_ID_CHARACTERS = 8

/** What this engine can enforce. It rejects a limit if the kernel lacks the cgroup controller for it. */
export type EngineAbilities = {
  readonly limitsCpu: boolean
  readonly limitsMemory: boolean
  readonly limitsPids: boolean
  /** Whether the engine has an init that runs as PID 1 and forwards signals. */
  readonly hasInit: boolean
  readonly isPodman?: boolean
}

export const ownerFilter = (owner: { readonly cluster: string; readonly node: string }): string[] => [
  `${LABEL.cluster}=${owner.cluster}`,
  `${LABEL.node}=${owner.node}`,
]

export const podFilter = (key: PodKey): string[] => [...ownerFilter(key), `${LABEL.pod}=${key.pod}`]

export const keyFilter = (key: ContainerKey): string[] => [
  ...podFilter(key),
  `${LABEL.container}=${key.container}`,
]

/** Identifies a container among those of one node, for maps and locks. */
export const idOf = ({ pod, container }: ContainerKey): string => `${pod}/${container}`

/** The container must have the labels of `podLabels`. */
export const podOf = ({ Labels }: ContainerInfo): PodKey => ({
  cluster: Labels[LABEL.cluster] ?? '',
  node: Labels[LABEL.node] ?? '',
  pod: Labels[LABEL.pod] ?? '',
  podName: Labels[LABEL.podName] ?? '',
})

/** Returns null for a container that is not part of a Tutti pod. */
export const keyOfLabels = (labels: Readonly<Record<string, string>>): ContainerKey | null => {
  const { [LABEL.cluster]: cluster, [LABEL.node]: node, [LABEL.pod]: pod } = labels
  const { [LABEL.podName]: podName, [LABEL.container]: container } = labels
  const isComplete = cluster && node && pod && podName && container
  return isComplete ? { cluster, node, pod, podName, container } : null
}

/**
 * The container name, such as `tutti-web.2-3f9a01bc`. All but the pod's first container get their own name as a suffix.
 */
export const nameOf = ({ key, pod }: ContainerRun): string =>
  podNameIn(key, key.container === pod.firstContainer ? '' : `-${key.container}`)

/** The dot in the suffix distinguishes a sandbox from a container named `pod`. */
export const sandboxNameOf = ({ key }: ContainerRun): string => podNameIn(key, '.pod')

/** The engine-side name of an object that belongs to a pod. */
export const podNameIn = (key: PodKey, suffix: string): string =>
  `tutti-${key.podName}-${key.pod.slice(0, POD_ID_CHARACTERS)}${suffix}`.replace(/[^a-zA-Z0-9_.-]/g, '-')

export const podLabels = (key: PodKey): Record<string, string> => ({
  [LABEL.cluster]: key.cluster,
  [LABEL.node]: key.node,
  [LABEL.pod]: key.pod,
  [LABEL.podName]: key.podName,
})

/**
 * The port that the container listens on. A port declared as 0 equals the host port, which the container learns from
 * PORT.
 */
export const innerPort = (port: PodPort): number => (port.container === 0 ? port.host : port.container)

/** Podman reports `stopping` until the container has exited. */
const LIVE_STATES: ReadonlySet<string> = new Set(['running', 'paused', 'restarting', 'stopping'])

export const isLive = (info: ContainerInfo): boolean => LIVE_STATES.has(info.State)

/** Whether this is a sandbox: the pause container that holds a pod's shared namespaces. */
export const isSandbox = ({ Labels }: ContainerInfo): boolean =>
  [LABEL.container, LABEL.serves].every(label => Labels[label] === undefined) &&
  Labels[LABEL.pod] !== undefined

/** Whether the container is kept: each start reuses it, and it stays until it is explicitly removed. */
export const isRetained = (labels: Labels): boolean => Boolean(labels[LABEL.kept])

/** False for a container that was created but never started. Such a container has no logs. */
export const hasRun = ({ State }: ContainerInfo): boolean => State !== 'created'

/** Compares only the pod and container name, so both must be from the same node. */
export const isOf = ({ Labels }: ContainerInfo, { pod, container }: ContainerKey): boolean =>
  Labels[LABEL.pod] === pod && Labels[LABEL.container] === container

/** Whether this is the named container and it owns the pod's network namespace. */
export const ownsNetwork = ({ Labels }: ContainerInfo, container: string): boolean =>
  Labels[LABEL.container] === container && !Labels[LABEL.network]

export const runningState = (
  key: ContainerKey,
  info: ContainerInfo,
  probe: ContainerState['probe'],
  startedAtMs = info.Created * 1_000,
): ContainerState => ({
  key,
  runtimeId: runIdOf(info.Labels, info.Id, startedAtMs),
  state: 'running',
  exitCode: null,
  outOfMemory: false,
  startedAtMs,
  ...ownership(info.Labels),
  ...(info.State === 'paused' ? { isPaused: true } : {}),
  ...(info.Labels[LABEL.address] ? { address: info.Labels[LABEL.address] } : {}),
  ...imageFactsOf(info.Labels),
  probe,
})

const imageFactsOf = (labels: Labels): Pick<ContainerState, 'image'> => {
  const image = parseLabel(labels[LABEL.image])
  return Object.keys(image).length === 0 ? {} : { image }
}

const ownership = (labels: Labels): Pick<ContainerState, 'ownsNetwork' | 'isKept'> => ({
  ...(labels[LABEL.network] ? {} : { ownsNetwork: true }),
  ...(isRetained(labels) ? { isKept: true } : {}),
})

/** A kept container has several runs, so its run ID includes the start time. */
const runIdOf = (labels: Labels, id: string, startedAtMs: number): string =>
  isRetained(labels) ? `${id}-${startedAtMs}` : id

/** Returns 0 if the container has never started. */
export const startedAtMsOf = ({ State }: Pick<ContainerInspectInfo, 'State'>): number =>
  Math.max(0, Date.parse(State.StartedAt) || 0)

const KILLED = 128 + 9

/** The engine reports exit code 0 for a container that it never tried to start. This returns null instead. */
const exitCodeOf = (inspected: ContainerInspectInfo): number | null =>
  startedAtMsOf(inspected) === 0 && inspected.State.ExitCode === 0 ? null : inspected.State.ExitCode

/** `hadOom` means that the engine sent an OOM event, which its inspect data may not reflect. */
export const exitedState = (
  key: ContainerKey,
  inspected: ContainerInspectInfo,
  hadOom: boolean,
): ContainerState => ({
  key,
  runtimeId: runIdOf(inspected.Config.Labels, inspected.Id, startedAtMsOf(inspected)),
  state: 'exited',
  exitCode: exitCodeOf(inspected),
  outOfMemory: inspected.State.OOMKilled || (hadOom && inspected.State.ExitCode === KILLED),
  startedAtMs: startedAtMsOf(inspected),
  ...ownership(inspected.Config.Labels),
  probe: { address: '', ports: portsOf(inspected.Config.Labels) },
})

/**
 * Whether the container may have been OOM-killed: it has a memory limit and died of SIGKILL, but `OOMKilled` is not
 * (yet) set.
 */
export const mayBeOom = ({ State, HostConfig }: ContainerInspectInfo): boolean =>
  !State.Running && State.ExitCode === KILLED && !State.OOMKilled && (HostConfig.Memory ?? 0) > 0

type Labels = Readonly<Record<string, string>>

/** The ports that the container listens on, by port name. */
export const portsOf = (labels: Labels): Record<string, number> => numbersIn(parseLabel(labels[LABEL.ports]))

/** Returns null for a container without ports, or one that an older version started. */
export const publishedOf = (labels: Labels): { address: string; ports: Record<string, number> } | null => {
  const { address, ports } = parseLabel(labels[LABEL.published])
  return typeof address === 'string' ? { address, ports: numbersIn(ports) } : null
}

/** The host ports that a sandbox with a pod IP was created with. */
export const hostPortsOf = (labels: Labels): HostPorts => {
  const { hostAddress = '', ports = [] } = parseLabel(labels[LABEL.hostPorts]) as Partial<HostPorts>
  return { hostAddress, ports }
}

export type HostPorts = { readonly hostAddress: string; readonly ports: readonly HostPort[] }

const numbersIn = (value: unknown): Record<string, number> =>
  Object.fromEntries(
    Object.entries(value ?? {}).filter((entry): entry is [string, number] => typeof entry[1] === 'number'),
  )

/** Tolerates invalid JSON, because users can set labels by hand. */
const parseLabel = (text: string | undefined): Readonly<Record<string, unknown>> => {
  try {
    return JSON.parse(text ?? '{}') ?? {}
  } catch {
    return {}
  }
}
