/** Ports of an app: those of its node for commands and host networks, mappings for others. Pure. */
import type { Port } from '../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../api/manifests/document-reader.ts'
import { type Json, type JsonMap, omitDefault, omitEmpty } from '../../../api/manifests/json.ts'
import { invalid } from '../../../diagnostics/errors.ts'

const PROTOCOLS = ['tcp', 'udp'] as const
const isProtocol = (text: string): text is Port['protocol'] => (PROTOCOLS as readonly string[]).includes(text)

/** As they are called without a name. */
const usualName = (at: number): string => (at === 0 ? 'http' : `port-${at + 1}`)

/** `udp,tcp` are two ports of one number. */
const protocolsOf = (fields: DocumentReader): readonly Port['protocol'][] =>
  fields
    .text('protocol', 'tcp')
    .split(',')
    .map(text => {
      const protocol = text.trim()
      if (isProtocol(protocol)) return protocol
      throw invalid(`protocol must be tcp, udp or udp,tcp, got "${protocol}"`)
    })

/** Which form an app has: `container` for one of a network of pods. An app with mappings needs no more words for `bridge`. */
export const networkModeOf = (app: DocumentReader): 'host' | 'bridge' | 'container' => {
  const [network] = app.maps('networks')
  const docker = app.map('container').map('docker').text('network', '').toUpperCase()
  const usual = mappingsOf(app).length > 0 ? 'container/bridge' : 'host'
  const mode =
    network?.text('mode', 'container') ?? { BRIDGE: 'container/bridge', USER: 'container' }[docker] ?? usual
  if (mode === 'container') return 'container'
  return mode === 'container/bridge' ? 'bridge' : 'host'
}

export const mappingsOf = (app: DocumentReader): readonly DocumentReader[] => {
  const container = app.map('container')
  return container.has('portMappings')
    ? container.maps('portMappings')
    : container.map('docker').maps('portMappings')
}

/** Without a `hostPort`, a port of an image in a named network is only on the pod's own address. `document`: an app or a pod. */
export const isInternalPort = (document: DocumentReader, port: DocumentReader, hasImage: boolean): boolean =>
  hasImage &&
  networkModeOf(document) === 'container' &&
  Boolean(document.maps('networks')[0]?.text('name', '')) &&
  !port.has('hostPort') &&
  port.number('containerPort', 0) !== 0

/** For each port of the document, one for each of its protocols. */
export const readPorts = (app: DocumentReader, hasImage: boolean): readonly (readonly Port[])[] => {
  if (networkModeOf(app) !== 'host')
    return mappingsOf(app).map((mapping, at) => {
      const host = mapping.number('hostPort', 0)
      return protocolsOf(mapping).map((protocol, further) => ({
        name: nameOf(mapping, at, further, protocol),
        container: mapping.number('containerPort', 0),
        host: host === 0 ? null : host,
        protocol,
        ...(isInternalPort(app, mapping, hasImage) ? { internal: true as const } : {}),
      }))
    })
  // The number is only wished for, and stands for the load balancer in front of the app.
  const isFixed = app.flag('requirePorts')
  const definitions = app.has('portDefinitions')
    ? app.maps('portDefinitions')
    : (numbersOf(app) ?? [0]).map(() => null)
  const numbers = app.has('portDefinitions')
    ? app.maps('portDefinitions').map(each => each.number('port', 0))
    : (numbersOf(app) ?? [0])
  return definitions.map((definition, at) => {
    const number = isFixed ? (numbers[at] ?? 0) : 0
    const protocols = definition === null ? (['tcp'] as const) : protocolsOf(definition)
    return protocols.map((protocol, further) => ({
      name: definition === null ? usualName(at) : nameOf(definition, at, further, protocol),
      container: number,
      host: number === 0 ? null : number,
      protocol,
    }))
  })
}

const numbersOf = (app: DocumentReader): readonly number[] | null => {
  const value = app.value('ports')
  if (value === undefined) return null
  if (Array.isArray(value) && value.every(each => typeof each === 'number')) return value as readonly number[]
  throw invalid('ports must be a list of numbers')
}

const nameOf = (fields: DocumentReader, at: number, further: number, protocol: string): string => {
  const name = fields.text('name', '') || usualName(at)
  return further === 0 ? name : `${name}-${protocol}`
}

/** `isHost`: of a command, whose ports are those of its node. */
export const writePorts = (ports: readonly Port[], isHost: boolean): JsonMap => {
  const nameToShow = (name: string, at: number): string | null => (name === usualName(at) ? null : name)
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
