/** A network as `docker network inspect` shows it. Pure. */
import {
  gatewayOf,
  isEnded,
  type NodeId,
  namespaceOf,
  type State,
  servicesOf,
  slotKey,
} from '../../../../scheduler/index.ts'
import { type JsonMap, omitEmpty } from '../../../api/manifests/json.ts'
import { isOwn } from '../../../api/requests/access.ts'
import type { Caller } from '../../../api/requests/request.ts'
import { allContainers, type Container } from '../model/containers.ts'
import type { ClientApi } from '../protocol/versions.ts'
import { endpointId, isConnected, membershipsOf, prefixLengthOf } from './endpoints.ts'
import { unescapeName } from './names.ts'
import type { DockerNetwork } from './networks.ts'

type ViewOptions = { readonly self: NodeId; readonly client: ClientApi; readonly isVerbose?: boolean }

/** Builds a list entry, which has no containers. The gateway is that of the node `self`. */
export const summaryOf = (
  state: State,
  network: DockerNetwork,
  { self, client: { isBelow } }: ViewOptions,
): object => {
  const { id, name, driver, scope, labels, createdAtMs, document } = network
  const { IPAM } = document
  const isGiven =
    (IPAM?.Config?.length ?? 0) > 0 || driver === 'host' || driver === 'null' || document.ConfigOnly
  return {
    Name: unescapeName(name),
    Id: id,
    Created: new Date(createdAtMs).toISOString(),
    Scope: scope,
    Driver: document.ConfigOnly ? 'null' : driver,
    ...(isBelow('1.44') ? {} : { EnableIPv4: true }),
    EnableIPv6: document.EnableIPv6 ?? false,
    IPAM: {
      Driver: IPAM?.Driver || 'default',
      Options: IPAM?.Options ?? null,
      Config: isGiven ? (IPAM?.Config ?? []).map(each => omitEmpty(each as JsonMap)) : rangeOf(state, self),
    },
    Internal: document.Internal ?? false,
    Attachable: document.Attachable ?? false,
    Ingress: document.Ingress ?? false,
    ConfigFrom: { Network: document.ConfigFrom?.Network ?? '' },
    ConfigOnly: document.ConfigOnly ?? false,
    Containers: {},
    Options: document.Options ?? {},
    Labels: labels,
  }
}

const rangeOf = ({ cluster, nodes }: State, self: NodeId): readonly object[] => {
  const { network } = cluster ?? {}
  const number = nodes.get(self)?.number
  if (network === undefined) return []
  return [{ Subnet: network.pods, ...(number === undefined ? {} : { Gateway: gatewayOf(network, number) }) }]
}

/** Lists only the containers that `caller` may see, because predefined networks span all namespaces. */
export const inspectionOf = (
  state: State,
  network: DockerNetwork,
  options: ViewOptions & { readonly caller: Pick<Caller, 'namespace'> },
): object => ({
  ...summaryOf(state, network, options),
  Containers: Object.fromEntries(
    connectedTo(state, network)
      .filter(({ pod }) => isOwn(pod.workload, options.caller))
      .map(container => [
        container.id,
        {
          Name: container.name,
          EndpointID: endpointId(container.id, network.name),
          MacAddress: '',
          IPv4Address:
            container.pod.address === undefined ? '' : `${container.pod.address}/${prefixLengthOf(state)}`,
          IPv6Address: '',
        },
      ]),
  ),
  ...(options.isVerbose && network.scope === 'swarm' ? { Services: tasksOf(state, network) } : {}),
  ...(options.client.isBelow('1.52') ? {} : { Status: { IPAM: { Subnets: countAddresses(state) } } }),
})

/** Counts the used and free addresses of the cluster's pod CIDR. */
const countAddresses = ({ cluster, nodes, pods }: State): object => {
  const { network } = cluster ?? {}
  if (network === undefined) return {}
  const total = 2 ** (32 - Number(network.pods.split('/')[1]))
  // Each node uses one address as the gateway of its containers.
  const gateways = [...nodes.values()].filter(({ number }) => number !== undefined).length
  const own = [...pods.values()].filter(({ address, state }) => address !== undefined && !isEnded(state))
  const IPsInUse = gateways + own.length
  return { [network.pods]: { IPsInUse, DynamicIPsAvailable: total - IPsInUse } }
}

/** Lists the running containers in the network. */
export const connectedTo = (state: State, { name }: Pick<DockerNetwork, 'name'>): readonly Container[] =>
  allContainers(state).filter(
    container => isConnected(container) && membershipsOf(state, container).has(name),
  )

const tasksOf = (state: State, { name }: DockerNetwork): object => {
  const services = servicesOf(state).filter(service =>
    service.networks.some(network => `${prefixOf(service.name)}${network.name}` === name),
  )
  return Object.fromEntries(
    services.map(service => [
      service.name,
      {
        VIP: service.address ?? '',
        Ports: service.ports.map(({ port, targetPort }) => `Target: ${targetPort}, Publish: ${port}`),
        LocalLBIndex: 0,
        Tasks: service.members.map(({ pod, workload, slot, node, address }) => ({
          Name: `${slotKey(workload, slot)}.${pod}`,
          EndpointID: endpointId(pod, name),
          EndpointIP: address ?? '',
          Info: { 'Host IP': state.nodes.get(node)?.address ?? '' },
        })),
      },
    ]),
  )
}

const prefixOf = (workload: string): string => (workload.includes('/') ? `${namespaceOf(workload)}/` : '')
