/** Containers as `docker ps` lists them. Pure. */
import { listeningPortsOf, type Port, type State } from '../../../../scheduler/index.ts'
import { nameOfNode } from '../../../api/requests/names.ts'
import { endpointsOf } from '../networks/endpoints.ts'
import type { DockerNetwork } from '../networks/networks.ts'
import type { Dialogue } from '../versions.ts'
import type { Container } from './containers.ts'
import { documentOf } from './documents/translation.ts'
import { healthOf, isPlainContainer, isShownByDefault, stateOf, statusText } from './state.ts'
import { mountPointsOf } from './view-mounts.ts'

export type PortSummary = {
  /** Absent, as the port of the node: only other containers reach it. */
  readonly IP?: string
  readonly PrivatePort: number
  readonly PublicPort?: number
  readonly Type: string
}

type Shown = {
  readonly nowMs: number
  /** All of the state. */
  readonly networks: readonly DockerNetwork[]
  readonly dialogue: Dialogue
  /** Of the state, see links.ts. */
  readonly linked: ReadonlyMap<string, readonly string[]>
}

export const summaryOf = (
  state: State,
  container: Container,
  { nowMs, networks, dialogue, linked }: Shown,
) => {
  const Networks = endpointsOf(state, container, { networks, dialogue })
  const [network = 'none'] = Object.keys(Networks)
  const annotations = dialogue.isBelow('1.46') ? undefined : annotationsOf(state, container)
  return {
    Id: container.id,
    Names: [
      `/${container.name}`,
      ...(isPlainContainer(container) ? (linked.get(container.pod.workload) ?? []) : []),
    ],
    Image: imageOf(container),
    ImageID: container.spec?.imageDigest ?? '',
    Command: commandText(container),
    Created: Math.floor(container.createdAtMs / 1_000),
    Ports: isShownByDefault(stateOf(container)) ? portsOf(state, container) : [],
    Labels: labelsOf(state, container),
    State: stateOf(container),
    Status: statusText(container, nowMs),
    HostConfig: {
      NetworkMode: network === 'bridge' ? 'default' : network,
      ...(annotations === undefined ? {} : { Annotations: annotations }),
    },
    ...(dialogue.isBelow('1.52') ? {} : { Health: { Status: healthOf(container), FailingStreak: 0 } }),
    NetworkSettings: { Networks },
    Mounts: mountPointsOf(container),
  }
}

/** A row of `GET /containers/json`. */
export type ContainerSummary = ReturnType<typeof summaryOf>

/** Only the client's document has them. */
const annotationsOf = (state: State, container: Container): Readonly<Record<string, string>> | undefined => {
  const manifest = state.workloads.get(container.pod.workload)?.manifests?.docker
  if (!isPlainContainer(container) || manifest?.includes('"Annotations"') !== true) return undefined
  const { HostConfig } = documentOf(state, container) as {
    readonly HostConfig?: { readonly Annotations?: Readonly<Record<string, string>> | null }
  }
  return HostConfig?.Annotations ?? undefined
}

/** The program and its arguments. */
export const wordsOf = ({ spec }: Container): readonly string[] => [
  ...(spec?.entrypoint ?? []),
  ...(spec?.command ?? []),
]

/** As an engine joins them: arguments with spaces stand in quotes. */
const commandText = (container: Container): string =>
  wordsOf(container)
    .map((word, at) => (at > 0 && word.includes(' ') ? `'${word}'` : word))
    .join(' ')

/** Empty for a command of the process runtime: the client shows `<no image>`. */
export const imageOf = ({ spec, status }: Container): string => status?.image ?? spec?.image ?? ''

export const portsOf = (state: State, { pod, containerName, spec }: Container): readonly PortSummary[] => {
  const address = state.nodes.get(pod.node)?.address ?? ''
  const declared = new Map((spec?.ports ?? []).map(port => [port.name, port]))
  const open = listeningPortsOf(pod)
    .filter(port => port.owner === containerName)
    .map(({ name, container, host, protocol }) => ({
      IP: declared.get(name)?.hostAddress ?? address,
      // Declared as 0, a port is the same inside and outside.
      PrivatePort: container === 0 ? host : container,
      PublicPort: host,
      Type: protocol,
    }))
  return [...open, ...[...declared.values()].filter(isInternal).map(innerPortOf)]
}

const isInternal = ({ internal }: Port): boolean => internal === true
const innerPortOf = ({ container, protocol }: Port): PortSummary => ({
  PrivatePort: container,
  Type: protocol,
})

/**
 * Of a plain container, those that its client has given it. Others also show where they belong: under the names that Swarm's containers
 * have, and the node's name.
 */
export const labelsOf = (state: State, container: Container): Readonly<Record<string, string>> => {
  const { pod, revision } = container
  const own = revision?.pod.labels ?? {}
  if (isPlainContainer(container)) return own
  return {
    'com.docker.swarm.node.id': pod.node,
    'com.docker.swarm.service.name': pod.workload,
    'tutti.node': nameOfNode(state, pod.node),
    ...own,
  }
}
