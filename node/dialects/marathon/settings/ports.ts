/**
 * Translates the ports of an app: `portDefinitions` on the host network, and `portMappings` on container networks.
 * Pure.
 */
import type { Port } from '../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../api/manifests/document-reader.ts'
import { type Json, type JsonMap, omitDefault, omitEmpty } from '../../../api/manifests/json.ts'
import { invalid } from '../../../diagnostics/errors.ts'

const PROTOCOLS = ['tcp', 'udp'] as const
const isProtocol = (text: string): text is Port['protocol'] => (PROTOCOLS as readonly string[]).includes(text)

/** The name of a port that the document does not name. */
const defaultName = (at: number): string => (at === 0 ? 'http' : `port-${at + 1}`)

/** `udp,tcp` means two ports with the same number. */
const protocolsOf = (fields: DocumentReader): readonly Port['protocol'][] =>
  fields
    .text('protocol', 'tcp')
    .split(',')
    .map(text => {
      const protocol = text.trim()
      if (isProtocol(protocol)) return protocol
      throw invalid(`protocol must be tcp, udp or udp,tcp, got "${protocol}"`)
    })

/**
 * The network mode of an app or pod. `container` means a pod network. Defaults to `bridge` if the app has port
 * mappings, and otherwise to `host`.
 */
export const networkModeOf = (app: DocumentReader): 'host' | 'bridge' | 'container' => {
  const [network] = app.maps('networks')
  const docker = app.map('container').map('docker').text('network', '').toUpperCase()
  const fallback = mappingsOf(app).length > 0 ? 'container/bridge' : 'host'
  const mode =
    network?.text('mode', 'container') ??
    { BRIDGE: 'container/bridge', USER: 'container' }[docker] ??
    fallback
  if (mode === 'container') return 'container'
  return mode === 'container/bridge' ? 'bridge' : 'host'
}

export const mappingsOf = (app: DocumentReader): readonly DocumentReader[] => {
  const container = app.map('container')
  return container.has('portMappings')
    ? container.maps('portMappings')
    : container.map('docker').maps('portMappings')
}

/**
 * Whether a port is reachable only on the pod's own address: it belongs to an image in a named network, and has no
 * `hostPort`. `document` is an app or a pod.
 */
export const isInternalPort = (document: DocumentReader, port: DocumentReader, hasImage: boolean): boolean =>
  hasImage &&
  networkModeOf(document) === 'container' &&
  Boolean(document.maps('networks')[0]?.text('name', '')) &&
  !port.has('hostPort') &&
  port.number('containerPort', 0) !== 0

/** Returns one list for each port of the document, with one entry for each protocol. */
export const readPorts = (app: DocumentReader, hasImage: boolean): readonly (readonly Port[])[] => {
  if (networkModeOf(app) !== 'host')
    return mappingsOf(app).map((mapping, at) => {
      const host = mapping.number('hostPort', 0)
      return protocolsOf(mapping).map((protocol, nth) => ({
        name: nameOf(mapping, at, nth, protocol),
        container: mapping.number('containerPort', 0),
        host: host === 0 ? null : host,
        protocol,
        ...(isInternalPort(app, mapping, hasImage) ? { internal: true as const } : {}),
      }))
    })
  // Without `requirePorts`, the number is only a service port for a load balancer, and the host port is dynamic.
  const isFixed = app.flag('requirePorts')
  const definitions = app.has('portDefinitions') ? app.maps('portDefinitions') : null
  const numbers = definitions?.map(each => each.number('port', 0)) ?? readNumbers(app) ?? [0]
  return numbers.map((requested, at) => {
    const definition = definitions?.[at] ?? null
    const number = isFixed ? requested : 0
    const protocols = definition === null ? (['tcp'] as const) : protocolsOf(definition)
    return protocols.map((protocol, nth) => ({
      name: definition === null ? defaultName(at) : nameOf(definition, at, nth, protocol),
      container: number,
      host: number === 0 ? null : number,
      protocol,
    }))
  })
}

const readNumbers = (app: DocumentReader): readonly number[] | null => {
  const value = app.value('ports')
  if (value === undefined) return null
  if (Array.isArray(value) && value.every(each => typeof each === 'number')) return value as readonly number[]
  throw invalid('ports must be a list of numbers')
}

const nameOf = (fields: DocumentReader, at: number, nth: number, protocol: string): string => {
  const name = fields.text('name', '') || defaultName(at)
  return nth === 0 ? name : `${name}-${protocol}`
}

/** `isHost` means that the app is a command without an image, so its ports are host ports. */
export const writePorts = (ports: readonly Port[], isHost: boolean): JsonMap => {
  const nameToShow = (name: string, at: number): string | null => (name === defaultName(at) ? null : name)
  const protocolToShow = (protocol: string): Json => omitDefault(protocol, 'tcp')
  if (!isHost)
    return {
      portMappings: ports.map(({ name, container, host, protocol }, at) =>
        omitEmpty({
          containerPort: container,
          hostPort: host,
          name: nameToShow(name, at),
          protocol: protocolToShow(protocol),
        }),
      ),
    }
  const isFixed = ports.some(({ host }) => host !== null)
  return omitEmpty({
    portDefinitions: ports.map(({ name, host, protocol }, at) =>
      omitEmpty({ port: host ?? 0, name: nameToShow(name, at), protocol: protocolToShow(protocol) }),
    ),
    requirePorts: isFixed ? true : null,
  }) as JsonMap
}
