/** How containers are found again: by names and labels, and from what the engine says of them back to the contract's words. Pure. */
import type { ContainerInfo, ContainerInspectInfo } from 'dockerode'
import type { PodPort } from '../../../scheduler/index.ts'
import type { HostPort } from '../pod-network.ts'
import type { ContainerKey, ContainerRun, ContainerState, PodKey } from '../runtime.ts'

/** An image that was made of a container has some of them empty, and so have its containers. Empty ones count as absent. */
export const LABEL = {
  cluster: 'tutti.cluster',
  node: 'tutti.node',
  pod: 'tutti.pod',
  podName: 'tutti.pod-name',
  container: 'tutti.container',
  /** Id of the container whose network this one uses. Podman tells it nowhere else in a listing. */
  network: 'tutti.network',
  /** Id of the pod's sandbox. Absent: the pod has none. */
  sandbox: 'tutti.sandbox',
  /** On what outlives the pod, to go on with the next one. */
  kept: 'tutti.kept',
  /** The pod's own IP address. Absent: the engine publishes its ports. */
  address: 'tutti.address',
  /** JSON, on a sandbox with an address: the host ports that lead to it. */
  hostPorts: 'tutti.host-ports',
  /** On a container of the node's own program: the volume that it is there for. */
  serves: 'tutti.serves',
  /** On a volume: its name in the cluster, or in the pod. */
  volume: 'tutti.volume',
  /** On a volume: grows each time that its files are replaced. */
  version: 'tutti.volume-version',
  /** JSON: where the container listens, by port name. */
  ports: 'tutti.ports',
  /** JSON: under which address and ports that is published. Podman lists adjacent ports as one. */
  published: 'tutti.published',
  /** JSON: the `ImageFacts` of a container. */
  image: 'tutti.image-facts',
} as const

const POD_ID_CHARACTERS = 8

/** What this engine can enforce; a kernel without a cgroup controller makes it refuse limits. */
export type EngineAbilities = {
  readonly limitsCpu: boolean
  readonly limitsMemory: boolean
  readonly limitsPids: boolean
  /** It has an init to run as the first process, which passes signals on. */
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

/** Of a container with `podLabels`. */
export const podOf = ({ Labels }: ContainerInfo): PodKey => ({
  cluster: Labels[LABEL.cluster] ?? '',
  node: Labels[LABEL.node] ?? '',
  pod: Labels[LABEL.pod] ?? '',
  podName: Labels[LABEL.podName] ?? '',
})

/** Null for a container that is not ours. */
export const keyOfLabels = (labels: Readonly<Record<string, string>>): ContainerKey | null => {
  const { [LABEL.cluster]: cluster, [LABEL.node]: node, [LABEL.pod]: pod } = labels
  const { [LABEL.podName]: podName, [LABEL.container]: container } = labels
  const isWhole = cluster && node && pod && podName && container
  return isWhole ? { cluster, node, pod, podName, container } : null
}

/** `tutti-web.2-3f9a01bc`, and the container's own name behind it for all but the pod's first. */
export const nameOf = ({ key, pod }: ContainerRun): string =>
  podNameIn(key, key.container === pod.firstContainer ? '' : `-${key.container}`)

/** The point tells it from a container. */
export const sandboxNameOf = ({ key }: ContainerRun): string => podNameIn(key, '.pod')

/** Of what belongs to a pod on the engine. */
export const podNameIn = (key: PodKey, suffix: string): string =>
  `tutti-${key.podName}-${key.pod.slice(0, POD_ID_CHARACTERS)}${suffix}`.replace(/[^a-zA-Z0-9_.-]/g, '-')

export const podLabels = (key: PodKey): Record<string, string> => ({
  [LABEL.cluster]: key.cluster,
  [LABEL.node]: key.node,
  [LABEL.pod]: key.pod,
  [LABEL.podName]: key.podName,
})

/** Where the container listens: a port declared as 0 is told by PORT, and is the same inside and outside. */
export const innerPort = (port: PodPort): number => (port.container === 0 ? port.host : port.container)

/** Podman says `stopping` until the container has ended. */
const LIVE_STATES: ReadonlySet<string> = new Set(['running', 'paused', 'restarting', 'stopping'])

export const isLive = (info: ContainerInfo): boolean => LIVE_STATES.has(info.State)

/** A container that holds what those of its pod share. */
export const isSandbox = ({ Labels }: ContainerInfo): boolean =>
  [LABEL.container, LABEL.serves].every(label => Labels[label] === undefined) &&
  Labels[LABEL.pod] !== undefined

/** It goes on with each start, and stays until it is removed. */
export const isKept = (labels: Labels): boolean => Boolean(labels[LABEL.kept])

/** One that was made and never started has no output, and no run. */
export const isPrinted = ({ State }: ContainerInfo): boolean => State !== 'created'

/** Among those of one node. */
export const isOf = ({ Labels }: ContainerInfo, { pod, container }: ContainerKey): boolean =>
  Labels[LABEL.pod] === pod && Labels[LABEL.container] === container

/** Whether this is the container of that name, and others of its pod use its network. */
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
  const image = parsed(labels[LABEL.image])
  return Object.keys(image).length === 0 ? {} : { image }
}

const ownership = (labels: Labels): Pick<ContainerState, 'ownsNetwork' | 'isKept'> => ({
  ...(labels[LABEL.network] ? {} : { ownsNetwork: true }),
  ...(isKept(labels) ? { isKept: true } : {}),
})

/** A kept container has several runs. */
const runIdOf = (labels: Labels, id: string, startedAtMs: number): string =>
  isKept(labels) ? `${id}-${startedAtMs}` : id

/** 0 when it has never started. */
export const startedAtMsOf = ({ State }: Pick<ContainerInspectInfo, 'State'>): number =>
  Math.max(0, Date.parse(State.StartedAt) || 0)

const KILLED = 128 + 9

/** The engine says 0 of a container that it has never started, nor tried to. */
const exitCodeOf = (inspected: ContainerInspectInfo): number | null =>
  startedAtMsOf(inspected) === 0 && inspected.State.ExitCode === 0 ? null : inspected.State.ExitCode

/** `isStarved`: the engine told of a lack of memory beside what it says of the container. */
export const exitedState = (
  key: ContainerKey,
  inspected: ContainerInspectInfo,
  isStarved: boolean,
): ContainerState => ({
  key,
  runtimeId: runIdOf(inspected.Config.Labels, inspected.Id, startedAtMsOf(inspected)),
  state: 'exited',
  exitCode: exitCodeOf(inspected),
  outOfMemory: inspected.State.OOMKilled || (isStarved && inspected.State.ExitCode === KILLED),
  startedAtMs: startedAtMsOf(inspected),
  ...ownership(inspected.Config.Labels),
  probe: { address: '', ports: portsOf(inspected.Config.Labels) },
})

/** Killed, with a limit to its memory, and the engine does not know (yet) that memory was why. */
export const mayBeStarved = ({ State, HostConfig }: ContainerInspectInfo): boolean =>
  !State.Running && State.ExitCode === KILLED && !State.OOMKilled && (HostConfig.Memory ?? 0) > 0

type Labels = Readonly<Record<string, string>>

/** Where the container listens, by port name. */
export const portsOf = (labels: Labels): Record<string, number> => numbersIn(parsed(labels[LABEL.ports]))

/** Null for a container without ports, and for one that an older version started. */
export const publishedOf = (labels: Labels): { address: string; ports: Record<string, number> } | null => {
  const { address, ports } = parsed(labels[LABEL.published])
  return typeof address === 'string' ? { address, ports: numbersIn(ports) } : null
}

/** What a sandbox with an address of its own was made with. */
export const hostPortsOf = (labels: Labels): HostPorts => {
  const { hostAddress = '', ports = [] } = parsed(labels[LABEL.hostPorts]) as Partial<HostPorts>
  return { hostAddress, ports }
}

export type HostPorts = { readonly hostAddress: string; readonly ports: readonly HostPort[] }

const numbersIn = (value: unknown): Record<string, number> =>
  Object.fromEntries(
    Object.entries(value ?? {}).filter((entry): entry is [string, number] => typeof entry[1] === 'number'),
  )

/** Labels can be changed by hand. */
const parsed = (text: string | undefined): Readonly<Record<string, unknown>> => {
  try {
    return JSON.parse(text ?? '{}') ?? {}
  } catch {
    return {}
  }
}
