/** Ports of a container: `ExposedPorts` are open to other containers, and `PortBindings` on the node, too. Pure. */
import type { Port } from '../../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import type { JsonMap } from '../../../../api/manifests/json.ts'
import { invalid } from '../../../../diagnostics/errors.ts'

type Inner = Pick<Port, 'container' | 'protocol'>

const PORT = /^(\d{1,5})(?:\/(tcp|udp))?$/
const PORT_MAX = 65_535

const innerOf = (text: string): Inner => {
  const [, digits = '', protocol = 'tcp'] = PORT.exec(text) ?? []
  const container = Number(digits)
  if (digits === '' || container > PORT_MAX)
    throw invalid(`invalid port specification: "${text.split('/', 1)[0]}"`)
  return { container, protocol: protocol === 'udp' ? 'udp' : 'tcp' }
}

const keyOf = ({ container, protocol }: Inner): string => `${container}/${protocol}`

/** `current`: their names are kept. On the node's own network, all that a container listens on is open there. */
export const readPorts = (
  body: DocumentReader,
  host: DocumentReader,
  current: readonly Port[],
): readonly Port[] => {
  const bindings = host.map('PortBindings')
  const isOnHost = host.text('NetworkMode', '') === 'host'
  const bound = bindings.names().flatMap(name => {
    const port = innerOf(name)
    const places = bindings.maps(name).map(readBinding)
    return isOnHost ? [] : places.map((place, at) => ({ name: nameOf(port, at, current), ...port, ...place }))
  })
  const boundKeys = new Set(bound.map(keyOf))
  const place = host.flag('PublishAllPorts') && !isOnHost ? {} : { internal: true as const }
  const exposed = body
    .map('ExposedPorts')
    .names()
    .map(innerOf)
    .filter(port => !boundKeys.has(keyOf(port)))
    .map(port => ({ name: nameOf(port, 0, current), ...port, host: null, ...place }))
  return [...bound, ...exposed]
}

/** `at`: one port of the container may be on several of the node. */
const nameOf = (port: Inner, at: number, current: readonly Port[]): string => {
  const usual = `port-${port.container}${port.protocol === 'udp' ? '-udp' : ''}${at === 0 ? '' : `-${at + 1}`}`
  return current.filter(other => keyOf(other) === keyOf(port))[at]?.name ?? usual
}

/** All addresses of the node are meant by both. */
const ANY_ADDRESS = ['', '0.0.0.0', '::']

const readBinding = (binding: DocumentReader): Pick<Port, 'host' | 'hostAddress'> => {
  const address = binding.text('HostIp', '')
  const text = binding.text('HostPort', '')
  if (!/^(?:\d{1,5}(?:-\d{1,5})?)?$/.test(text) || text.split('-').some(port => Number(port) > PORT_MAX))
    throw invalid(`invalid port specification: "${text}"`)
  return {
    // Of a range, any free port will do.
    host: Number(text) > 0 ? Number(text) : null,
    ...(ANY_ADDRESS.includes(address) ? {} : { hostAddress: address }),
  }
}

export const writePorts = (
  ports: readonly Port[],
): { readonly exposed: JsonMap; readonly bindings: JsonMap } => {
  const bindings: Record<string, JsonMap[]> = {}
  for (const port of ports.filter(({ internal }) => !internal)) {
    const list = bindings[keyOf(port)] ?? []
    bindings[keyOf(port)] = [...list, writeBinding(port)]
  }
  const exposed = ports.filter(({ internal }) => internal)
  return { exposed: Object.fromEntries(exposed.map(port => [keyOf(port), {}])), bindings }
}

const writeBinding = ({ host, hostAddress }: Port): JsonMap => ({
  ...(hostAddress === undefined ? {} : { HostIp: hostAddress }),
  ...(host === null ? {} : { HostPort: String(host) }),
})
