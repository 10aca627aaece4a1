/** Which networks a container is in, and its address there, as Docker shows it. Pure. */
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
import type { Container } from '../containers/containers.ts'
import { hasPod } from '../containers/plain.ts'
import type { Dialogue } from '../versions.ts'
import { shownName } from './names.ts'
import { allNetworks, type DockerNetwork, isPredefined } from './networks.ts'
import type { EndpointSettings, SettingsByNetwork } from './settings.ts'

/** As `docker ps` shows it. Docker makes it a name of the container. */
const SHORT_ID_LENGTH = 12

/** By the name of the network, with its namespace. Empty: the container has left all of them. */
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
    podNetworks(workload.spec, template).map(network => [wholeName(namespace, network.name), network]),
  )
}

const only = (name: string): ReadonlyMap<string, PodNetwork> => new Map([[name, { name, aliases: [] }]])

const wholeName = (namespace: string, name: string): string =>
  isPredefined(name) ? name : inNamespace(namespace, name)

type Shown = {
  readonly dialogue: Dialogue
  /** All of the state, for lists of containers. */
  readonly networks?: readonly DockerNetwork[]
  readonly settings?: SettingsByNetwork
}

export const endpointsOf = (
  state: State,
  container: Container,
  { dialogue, networks = allNetworks(state, { namespace: null }), settings = {} }: Shown,
): Readonly<Record<string, ReturnType<typeof endpointIn>>> =>
  Object.fromEntries(
    [...membershipsOf(state, container)].map(([name, { name: ownName, aliases }]) => {
      const id = networks.find(network => network.name === name)?.id ?? ''
      const given = settings[shownName(ownName)] ?? settings[shownName(name)] ?? settings[id]
      return [
        shownName(name),
        endpointIn(state, container, { id, name, aliases, dialogue, ...(given && { given }) }),
      ]
    }),
  )

/** As an engine has it beside the ports. For older clients, the fields of the first network stand above all others, too. */
export const networkSettingsOf = (state: State, container: Container, shown: Shown): object => {
  const Networks = endpointsOf(state, container, shown)
  const own = { SandboxID: '', SandboxKey: '' }
  if (!shown.dialogue.keepsFieldsOf('1.52')) return { ...own, Networks }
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
  readonly dialogue: Dialogue
  readonly given?: Partial<EndpointSettings>
}

/** As in `NetworkSettings.Networks` of a container. */
const endpointIn = (
  state: State,
  container: Container,
  { id, name, aliases, dialogue: { isBelow, keepsFieldsOf }, given = {} }: Membership,
) => {
  const { pod, revision } = container
  const isActive = isConnected(container)
  const address = (name !== 'host' && name !== 'none' && isActive ? pod.address : undefined) ?? ''
  const { network } = state.cluster ?? {}
  const number = state.nodes.get(pod.node)?.number
  const [shortId, hostname] = [container.id.slice(0, SHORT_ID_LENGTH), revision?.pod.hostname ?? '']
  // docker-compose 1 gives a new container its names when it finds no id among them.
  const own = hasPod(container) && keepsFieldsOf('1.45') ? [shortId, hostname] : []
  const namesIn = (names: readonly string[]): readonly string[] | null => {
    const known = [...new Set(names)].filter(each => each !== '')
    return isPredefined(name) || known.length === 0 ? null : known
  }
  return {
    IPAMConfig: given.IPAMConfig ?? null,
    Links: given.Links ?? null,
    Aliases: namesIn([...aliases, ...own]),
    // As an engine has it: it joins its networks at its first start.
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

/** Of the range that all containers have their addresses of. */
export const prefixLengthOf = ({ cluster }: State): number =>
  Number(cluster?.network?.pods.split('/')[1] ?? 0)

/** A container has an endpoint while it runs. */
export const isConnected = (container: Container): boolean =>
  hasPod(container) && !isEnded(container.pod.state) && container.pod.state !== 'assigned'

export const endpointId = (container: string, network: string): string =>
  createHash('sha256').update(`${container}/${network}`).digest('hex')
