/**
 * Translates a service's ports and networks. An `ingress` port is published on every node, and a `host` port only on
 * the nodes of its tasks. Pure.
 */
import {
  NAMELESS_NETWORK,
  type PodTemplate,
  type Port,
  podNetworks,
  type ServicePort,
  type ServiceSpec,
  type WorkloadSpec,
} from '../../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import { type Json, type JsonMap, omitDefault, omitEmpty } from '../../../../api/manifests/json.ts'
import { invalid } from '../../../../diagnostics/errors.ts'

type Inner = { readonly target: number; readonly protocol: 'tcp' | 'udp' }

export type Endpoint = { readonly ports: readonly Port[]; readonly service?: ServiceSpec }

const readTarget = (fields: DocumentReader): Inner => {
  const protocol = fields.text('Protocol', '') || 'tcp'
  if (protocol === 'tcp' || protocol === 'udp') return { target: fields.number('TargetPort', 0), protocol }
  throw invalid(`a port's protocol must be tcp or udp, got "${protocol}"`)
}

const defaultName = ({ target, protocol }: Inner): string =>
  `port-${target}${protocol === 'udp' ? '-udp' : ''}`
/** The default name for a target port that is published more than once. */
const extraName = (inner: Inner, published: number): string => `${defaultName(inner)}-${published}`

/** Returns null if the name is a default name. */
const nameToShow = (name: string, inner: Inner, published: number | null | undefined): string | null =>
  name === defaultName(inner) || (published && name === extraName(inner, published)) ? null : name

/**
 * Returns a port's merge key, such as `80/tcp`. A port that is published several times has several items with this key,
 * matched in order.
 */
export const portItemKey = (item: Json): string => {
  const { TargetPort = 0, Protocol } = (item ?? {}) as JsonMap
  return `${String(TargetPort)}/${String(Protocol || 'tcp')}`
}

export const readEndpoint = (document: DocumentReader): Endpoint => {
  const fields = document.map('EndpointSpec')
  const mode = fields.text('Mode', '') || 'vip'
  if (mode !== 'vip' && mode !== 'dnsrr')
    throw invalid(`EndpointSpec.Mode must be vip or dnsrr, got "${mode}"`)
  const ports = new Map<string, Port>()
  const served = new Map<string, ServicePort>()
  for (const port of fields.maps('Ports')) {
    const inner = readTarget(port)
    const { target, protocol } = inner
    const published = port.number('PublishedPort', 0) || null
    const isOnEveryNode = (port.text('PublishMode', '') || 'ingress') === 'ingress'
    const base = defaultName(inner)
    const isExtra = isOnEveryNode && served.has(base) && published !== null
    const name = port.text('Name', '') || (isExtra ? extraName(inner, published) : base)
    const own = ports.get(name)
    // If pods have no cluster addresses, nodes reach them through a host port.
    const host = isOnEveryNode ? (own?.host ?? null) : published
    if (!isExtra) ports.set(name, { name, container: target, host, protocol })
    if (!isOnEveryNode) continue
    // The ports on the service's virtual IP must also be unique.
    const number = isExtra ? published : target
    served.set(name, { name, port: number, targetPort: target, protocol, nodePort: published })
  }
  const service = {
    ...(served.size > 0 ? { ports: [...served.values()] } : {}),
    ...(mode === 'dnsrr' ? { address: 'none' } : {}),
  }
  return { ports: [...ports.values()], ...(Object.keys(service).length > 0 ? { service } : {}) }
}

export const writeEndpoint = ({ pod, service = {} }: WorkloadSpec): JsonMap => {
  const declared = pod.containers.flatMap(({ ports }) => ports)
  const served = (service.ports ?? []).filter(({ nodePort }) => nodePort !== undefined)
  const targetOf = ({ targetPort, port }: ServicePort): number =>
    typeof targetPort === 'number'
      ? targetPort
      : (declared.find(({ name }) => name === targetPort)?.container ?? port)
  const isServed = ({ container, protocol, host }: Port): boolean =>
    host === null && served.some(port => targetOf(port) === container && port.protocol === protocol)
  return omitEmpty({
    Mode: service.address === 'none' ? 'dnsrr' : null,
    Ports: [
      ...served.map(port =>
        omitEmpty({
          Name: nameToShow(port.name, { target: targetOf(port), protocol: port.protocol }, port.nodePort),
          Protocol: omitDefault(port.protocol, 'tcp'),
          TargetPort: targetOf(port),
          PublishedPort: port.nodePort,
        }),
      ),
      ...declared
        .filter(port => !port.internal && !isServed(port))
        .map(({ name, protocol, container, host }) =>
          omitEmpty({
            Name: nameToShow(name, { target: container, protocol }, host),
            Protocol: omitDefault(protocol, 'tcp'),
            TargetPort: container || null,
            PublishedPort: host,
            PublishMode: 'host',
          }),
        ),
    ],
  })
}

/** The special networks: the host's network, and no network. */
const HOST = 'host'
const NONE = 'none'

export type Networks = Pick<WorkloadSpec, 'networks'> & Pick<PodTemplate, 'hostNamespaces'>

/**
 * Reads networks by name; the routes have already replaced IDs with names. Changing the networks does not replace
 * tasks.
 */
export const readNetworks = (document: DocumentReader): Networks => {
  const task = document.map('TaskTemplate')
  const networks = (task.has('Networks') ? task : document)
    .maps('Networks')
    .map(network => ({ name: network.text('Target'), aliases: network.texts('Aliases') }))
    // The default network is implicit for pods without another network.
    .filter(({ name }) => name !== NAMELESS_NETWORK)
  if (networks.length === 0) return {}
  const hasAny = (name: string): boolean => networks.some(network => network.name === name)
  if (networks.length > 1 && (hasAny(HOST) || hasAny(NONE)))
    throw invalid(`a service in the network ${hasAny(HOST) ? HOST : NONE} cannot join another`)
  if (hasAny(HOST)) return { hostNamespaces: ['network'] }
  return { networks: hasAny(NONE) ? [] : networks }
}

export const writeNetworks = (spec: WorkloadSpec): readonly JsonMap[] => {
  if (spec.pod.hostNamespaces?.includes('network')) return [{ Target: HOST }]
  if (spec.networks?.length === 0) return [{ Target: NONE }]
  return podNetworks(spec).map(({ name, aliases }) => omitEmpty({ Target: name, Aliases: aliases }))
}
