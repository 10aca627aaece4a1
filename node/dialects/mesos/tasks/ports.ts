/**
 * Translates a task's ports. Host ports come from `resources`, container ports from port mappings, and port names from
 * `discovery`. Pure.
 */
import type { Port } from '../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../api/manifests/document-reader.ts'
import { type Json, type JsonMap, omitEmpty } from '../../../api/manifests/json.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import { portNumbersOf } from './resources.ts'

type Protocol = Port['protocol']

const protocolOf = (fields: DocumentReader): Protocol =>
  fields.text('protocol', '').toLowerCase() === 'udp' ? 'udp' : 'tcp'

const mappingsOf = (task: DocumentReader): readonly DocumentReader[] => {
  const container = task.map('container')
  return [
    ...container.map('docker').maps('port_mappings'),
    ...container.maps('network_infos').flatMap(network => network.maps('port_mappings')),
  ]
}

const defaultName = ({ container, host, protocol }: Omit<Port, 'name'>): string =>
  `port-${host ?? container}${protocol === 'udp' ? '-udp' : ''}`

/** Returns the task's ports. `used` holds the port names that are already taken in the pod. */
export const readPorts = (task: DocumentReader, used: ReadonlySet<string>): readonly Port[] => {
  const found = task.map('discovery').map('ports').maps('ports')
  const mappings = mappingsOf(task)
  const own = portNumbersOf(task)
  const ofHost = own.flatMap((host): readonly Omit<Port, 'name'>[] => {
    const mapped = mappings.filter(each => each.number('host_port') === host)
    if (mapped.length > 0)
      return mapped.map(each => ({
        container: each.number('container_port'),
        host,
        protocol: protocolOf(each),
      }))
    const named = found.filter(each => each.number('number') === host).map(protocolOf)
    return [...new Set(named.length === 0 ? (['tcp'] as const) : named)].map(protocol => ({
      container: host,
      host,
      protocol,
    }))
  })
  const others = mappings
    .filter(each => !own.includes(each.number('host_port')))
    .map(each => {
      const host = each.number('host_port')
      if (host !== 0)
        throw invalid(`host_port ${host} of a port mapping is missing in the ports of the task's resources`)
      return { container: each.number('container_port'), host: null, protocol: protocolOf(each) }
    })
  const taken = new Set(used)
  return [...ofHost, ...others].map(port => {
    const entry = found.find(
      each =>
        [port.host, port.container].includes(each.number('number')) &&
        protocolOf(each) === port.protocol &&
        each.text('name', '') !== '',
    )
    const requested = entry?.text('name') ?? ''
    const name = requested === '' || taken.has(requested) ? defaultName(port) : requested
    taken.add(name)
    return { name, ...port }
  })
}

/** Finds the TCP port that a check refers to, by its container or host port number. */
export const portNamed = (ports: readonly Port[], number: number): Port | undefined =>
  ports.find(({ container, host, protocol }) => protocol === 'tcp' && [container, host].includes(number))

/**
 * Builds the port for a check on a number that the task does not list. A container's port is mapped to an arbitrary
 * host port.
 */
export const portOfCheck = (number: number, hasImage: boolean): Port => {
  const port = { container: number, host: hasImage ? null : number, protocol: 'tcp' } as const
  return { name: defaultName(port), ...port }
}

export const writeMappings = (ports: readonly Port[]): readonly JsonMap[] =>
  ports
    .filter(({ container, host }) => container !== host)
    .map(
      ({ container, host, protocol }) =>
        omitEmpty<Json>({
          host_port: host ?? 0,
          container_port: container,
          protocol: protocol === 'udp' ? protocol : null,
        }) as JsonMap,
    )

export const writeDiscovery = (ports: readonly Port[]): readonly JsonMap[] =>
  ports
    .filter(
      port => port.name !== defaultName(port) || (port.protocol === 'udp' && port.container === port.host),
    )
    .map(
      port =>
        omitEmpty<Json>({
          number: port.host ?? port.container,
          name: port.name === defaultName(port) ? null : port.name,
          protocol: port.protocol === 'udp' ? port.protocol : null,
        }) as JsonMap,
    )
