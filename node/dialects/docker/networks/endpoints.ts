/** A container's network endpoints: the networks that it is connected to, and its address in each. Pure. */
import { createHash } from 'node:crypto'
import {
  gatewayOf,
  inNamespace,
  isEnded,
  NAMELESS_NETWORK,
  namespaceOf,
  type PodNetwork,
  podNetworks,
  type State,
} from '../../../../scheduler/index.ts'
import type { Container } from '../model/containers.ts'
import { hasPod } from '../model/plain.ts'
import type { ClientApi } from '../protocol/versions.ts'
import { unescapeName } from './names.ts'
import { allNetworks, type DockerNetwork, isPredefined } from './networks.ts'
import type { EndpointSettings, SettingsByNetwork } from './settings.ts'

/** The length of an ID in `docker ps`. Docker also uses the short ID as a DNS name. */
const SHORT_ID_LENGTH = 12

/** Returns the container's networks by namespace-qualified name. Empty if it was disconnected from all of them. */
export const membershipsOf = (
  state: State,
  { pod, revision }: Pick<Container, 'pod' | 'revision'>,
): ReadonlyMap<string, PodNetwork> => {
  const workload = state.workloads.get(pod.workload)
  const template = revision?.pod
  const isOnHost = template?.hostNamespaces?.includes('network') === true
  if (workload === undefined || isOnHost) return only(isOnHost ? 'host' : NAMELESS_NETWORK)
  const { networks } = workload.spec
  if (networks === undefined && template?.networks === undefined) return only(NAMELESS_NETWORK)
  if (networks === undefined && template?.networks?.length === 0) return only('none')
  const namespace = namespaceOf(pod.workload)
  return new Map(
    podNetworks(workload.spec, template).map(network => [qualifyName(namespace, network.name), network]),
  )
}

const only = (name: string): ReadonlyMap<string, PodNetwork> => new Map([[name, { name, aliases: [] }]])

const qualifyName = (namespace: string, name: string): string =>
  isPredefined(name) ? name : inNamespace(namespace, name)

type ViewOptions = {
  readonly client: ClientApi
  /** All networks. Pass them to avoid recomputing them for each container of a list. */
  readonly networks?: readonly DockerNetwork[]
  readonly settings?: SettingsByNetwork
}

export const endpointsOf = (
  state: State,
  container: Container,
  { client, networks = allNetworks(state, { namespace: null }), settings = {} }: ViewOptions,
): Readonly<Record<string, ReturnType<typeof endpointIn>>> =>
  Object.fromEntries(
    [...membershipsOf(state, container)].map(([name, { name: ownName, aliases }]) => {
      const id = networks.find(network => network.name === name)?.id ?? ''
      const given = settings[unescapeName(ownName)] ?? settings[unescapeName(name)] ?? settings[id]
      return [
        unescapeName(name),
        endpointIn(state, container, { id, name, aliases, client, ...(given && { given }) }),
      ]
    }),
  )

/**
 * Builds `NetworkSettings` without `Ports`. For older clients, the first network's fields are repeated at the top
 * level.
 */
export const networkSettingsOf = (state: State, container: Container, options: ViewOptions): object => {
  const Networks = endpointsOf(state, container, options)
  const own = { SandboxID: '', SandboxKey: '' }
  if (!options.client.keepsFieldsOf('1.52')) return { ...own, Networks }
  const [first] = Object.values(Networks)
  return {
    Bridge: '',
    ...own,
    HairpinMode: false,
    LinkLocalIPv6Address: '',
    LinkLocalIPv6PrefixLen: 0,
    SecondaryIPAddresses: null,
    SecondaryIPv6Addresses: null,
    EndpointID: first?.EndpointID ?? '',
    Gateway: first?.Gateway ?? '',
    GlobalIPv6Address: '',
    GlobalIPv6PrefixLen: 0,
    IPAddress: first?.IPAddress ?? '',
    IPPrefixLen: first?.IPPrefixLen ?? 0,
    IPv6Gateway: '',
    MacAddress: '',
    Networks,
  }
}

type Membership = {
  readonly id: string
  readonly name: string
  readonly aliases: readonly string[]
  readonly client: ClientApi
  readonly given?: Partial<EndpointSettings>
}

/** Builds an entry of a container's `NetworkSettings.Networks`. */
const endpointIn = (
  state: State,
  container: Container,
  { id, name, aliases, client: { isBelow, keepsFieldsOf }, given = {} }: Membership,
) => {
  const { pod, revision } = container
  const isActive = isConnected(container)
  const address = (name !== 'host' && name !== 'none' && isActive ? pod.address : undefined) ?? ''
  const { network } = state.cluster ?? {}
  const number = state.nodes.get(pod.node)?.number
  const [shortId, hostname] = [container.id.slice(0, SHORT_ID_LENGTH), revision?.pod.hostname ?? '']
  // docker-compose 1 sets a new container's aliases only if the short ID is not among them.
  const own = hasPod(container) && keepsFieldsOf('1.45') ? [shortId, hostname] : []
  const namesIn = (names: readonly string[]): readonly string[] | null => {
    const known = [...new Set(names)].filter(each => each !== '')
    return isPredefined(name) || known.length === 0 ? null : known
  }
  return {
    IPAMConfig: given.IPAMConfig ?? null,
    Links: given.Links ?? null,
    Aliases: namesIn([...aliases, ...own]),
    // As in Docker, a container joins its networks at its first start.
    NetworkID: hasPod(container) ? id : '',
    EndpointID: isActive ? endpointId(container.id, name) : '',
    Gateway: address !== '' && network && number !== undefined ? gatewayOf(network, number) : '',
    IPAddress: address,
    IPPrefixLen: address === '' ? 0 : prefixLengthOf(state),
    IPv6Gateway: '',
    GlobalIPv6Address: '',
    GlobalIPv6PrefixLen: 0,
    MacAddress: '',
    DriverOpts: given.DriverOpts ?? null,
    ...(isBelow('1.48') ? {} : { GwPriority: given.GwPriority ?? 0 }),
    ...(isBelow('1.44')
      ? {}
      : { DNSNames: namesIn([container.name.replace(/^.*\//, ''), ...aliases, shortId, hostname]) }),
  }
}

/** Returns the prefix length of the cluster's pod CIDR. */
export const prefixLengthOf = ({ cluster }: State): number =>
  Number(cluster?.network?.pods.split('/')[1] ?? 0)

/** Whether the container has endpoints, which it does while it runs. */
export const isConnected = (container: Container): boolean =>
  hasPod(container) && !isEnded(container.pod.state) && container.pod.state !== 'assigned'

export const endpointId = (container: string, network: string): string =>
  createHash('sha256').update(`${container}/${network}`).digest('hex')
