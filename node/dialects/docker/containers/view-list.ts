/** Containers as `docker ps` lists them. Pure. */
import { listeningPortsOf, type State } from '../../../../scheduler/index.ts'
import { nameOfNode } from '../../../api/requests/names.ts'
import type { Container } from '../model/containers.ts'
import { formatStatus, healthOf, isPlainContainer, isShownByDefault, stateOf } from '../model/state.ts'
import { endpointsOf } from '../networks/endpoints.ts'
import type { DockerNetwork } from '../networks/networks.ts'
import type { ClientApi } from '../protocol/versions.ts'
import { documentOf } from './documents/translation.ts'
import { mountPointsOf } from './view-mounts.ts'

export type PortSummary = {
  /** `IP` and `PublicPort` are absent for a port that is exposed but not published. */
  readonly IP?: string
  readonly PrivatePort: number
  readonly PublicPort?: number
  readonly Type: string
}

type ListContext = {
  readonly nowMs: number
  /** All networks, computed once per list. */
  readonly networks: readonly DockerNetwork[]
  readonly client: ClientApi
  /** The link names of all containers, computed once per list (see links.ts). */
  readonly linked: ReadonlyMap<string, readonly string[]>
}

export const summaryOf = (
  state: State,
  container: Container,
  { nowMs, networks, client, linked }: ListContext,
) => {
  const Networks = endpointsOf(state, container, { networks, client })
  const [network = 'none'] = Object.keys(Networks)
  const annotations = client.isBelow('1.46') ? undefined : annotationsOf(state, container)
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
    Status: formatStatus(container, nowMs),
    HostConfig: {
      NetworkMode: network === 'bridge' ? 'default' : network,
      ...(annotations === undefined ? {} : { Annotations: annotations }),
    },
    ...(client.isBelow('1.52') ? {} : { Health: { Status: healthOf(container), FailingStreak: 0 } }),
    NetworkSettings: { Networks },
    Mounts: mountPointsOf(container),
  }
}

/** A row of `GET /containers/json`. */
export type ContainerSummary = ReturnType<typeof summaryOf>

/** Reads annotations from the client's stored document, because the spec does not have them. */
const annotationsOf = (state: State, container: Container): Readonly<Record<string, string>> | undefined => {
  const manifest = state.workloads.get(container.pod.workload)?.manifests?.docker
  if (!isPlainContainer(container) || manifest?.includes('"Annotations"') !== true) return undefined
  const { HostConfig } = documentOf(state, container) as {
    readonly HostConfig?: { readonly Annotations?: Readonly<Record<string, string>> | null }
  }
  return HostConfig?.Annotations ?? undefined
}

/** Returns the executable and its arguments. */
export const argvOf = ({ spec }: Container): readonly string[] => [
  ...(spec?.entrypoint ?? []),
  ...(spec?.command ?? []),
]

/** Joins the command as Docker does, quoting arguments that contain spaces. */
const commandText = (container: Container): string =>
  argvOf(container)
    .map((arg, at) => (at > 0 && arg.includes(' ') ? `'${arg}'` : arg))
    .join(' ')

/** Empty for a host process, for which the client shows `<no image>`. */
export const imageOf = ({ spec, status }: Container): string => status?.image ?? spec?.image ?? ''

export const portsOf = (state: State, { pod, containerName, spec }: Container): readonly PortSummary[] => {
  const address = state.nodes.get(pod.node)?.address ?? ''
  const declared = new Map((spec?.ports ?? []).map(port => [port.name, port]))
  const open = listeningPortsOf(pod)
    .filter(port => port.owner === containerName)
    .map(({ name, container, host, protocol }) => ({
      IP: declared.get(name)?.hostAddress ?? address,
      // A container port of 0 means the same number as the host port.
      PrivatePort: container === 0 ? host : container,
      PublicPort: host,
      Type: protocol,
    }))
  const exposed = [...declared.values()].filter(({ internal }) => internal)
  return [...open, ...exposed.map(({ container, protocol }) => ({ PrivatePort: container, Type: protocol }))]
}

/**
 * A plain container (one from `docker create`) has only its client's labels. Other containers also get Swarm's node and
 * service labels, and the node's name.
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
