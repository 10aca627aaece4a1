/**
 * Translates a container's ports. Other containers can reach `ExposedPorts`, and `PortBindings` are also published on
 * the node. Pure.
 */
import type { Port } from '../../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import type { JsonMap } from '../../../../api/manifests/json.ts'
import { invalid } from '../../../../diagnostics/errors.ts'

type Target = Pick<Port, 'container' | 'protocol'>

const PORT = /^(\d{1,5})(?:\/(tcp|udp))?$/
const PORT_MAX = 65_535

const parsePort = (text: string): Target => {
  const [, digits = '', protocol = 'tcp'] = PORT.exec(text) ?? []
  const container = Number(digits)
  if (digits === '' || container > PORT_MAX)
    throw invalid(`invalid port specification: "${text.split('/', 1)[0]}"`)
  return { container, protocol: protocol === 'udp' ? 'udp' : 'tcp' }
}

const keyOf = ({ container, protocol }: Target): string => `${container}/${protocol}`

/**
 * Ports that exist in `current` keep their names. With host networking nothing is published, because the container
 * listens on the node directly.
 */
export const readPorts = (
  body: DocumentReader,
  host: DocumentReader,
  current: readonly Port[],
): readonly Port[] => {
  const bindings = host.map('PortBindings')
  const isOnHost = host.text('NetworkMode', '') === 'host'
  const bound = bindings.names().flatMap(name => {
    const port = parsePort(name)
    const hosts = bindings.maps(name).map(readBinding)
    return isOnHost
      ? []
      : hosts.map((fields, at) => ({ name: nameOf(port, at, current), ...port, ...fields }))
  })
  const boundKeys = new Set(bound.map(keyOf))
  const fields = host.flag('PublishAllPorts') && !isOnHost ? {} : { internal: true as const }
  const exposed = body
    .map('ExposedPorts')
    .names()
    .map(parsePort)
    .filter(port => !boundKeys.has(keyOf(port)))
    .map(port => ({ name: nameOf(port, 0, current), ...port, host: null, ...fields }))
  return [...bound, ...exposed]
}

/** `at` is the index of the binding: one container port may be published on several host ports. */
const nameOf = (port: Target, at: number, current: readonly Port[]): string => {
  const fallback = `port-${port.container}${port.protocol === 'udp' ? '-udp' : ''}${at === 0 ? '' : `-${at + 1}`}`
  return current.filter(other => keyOf(other) === keyOf(port))[at]?.name ?? fallback
}

/** Host IPs that mean all of the node's addresses. */
const ANY_ADDRESS = ['', '0.0.0.0', '::']

const readBinding = (binding: DocumentReader): Pick<Port, 'host' | 'hostAddress'> => {
  const address = binding.text('HostIp', '')
  const text = binding.text('HostPort', '')
  if (!/^(?:\d{1,5}(?:-\d{1,5})?)?$/.test(text) || text.split('-').some(port => Number(port) > PORT_MAX))
    throw invalid(`invalid port specification: "${text}"`)
  return {
    // A port range is treated as any free port.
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
