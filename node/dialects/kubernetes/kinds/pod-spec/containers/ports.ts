/** Translates container ports. A port number that only a probe or hook uses gets a synthetic port declaration. Pure. */
import type { ContainerSpec, Port } from '../../../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../../../api/manifests/document-reader.ts'
import { type JsonMap, omitDefault, omitEmpty } from '../../../../../api/manifests/json.ts'
import { Failure } from '../../../../../diagnostics/errors.ts'

const PROBED = 'probed-'
const NAME_LENGTH_MAX = 63
const ANY_ADDRESS = ['', '0.0.0.0', '::']

const defaultName = ({ container, protocol }: Pick<Port, 'container' | 'protocol'>): string =>
  `port-${container}${protocol === 'udp' ? '-udp' : ''}`

const readProtocol = (fields: DocumentReader): Port['protocol'] => {
  const protocol = fields.text('protocol', '') || 'TCP'
  if (protocol === 'TCP' || protocol === 'UDP') return protocol === 'TCP' ? 'tcp' : 'udp'
  const port = fields.number('containerPort', 0)
  throw new Failure('E_INVALID', `the port ${port} must be for TCP or UDP, got ${protocol}`)
}

/**
 * An unnamed port keeps its name from `current`, the container's ports before this update. Names must be unique within
 * the pod.
 */
export const readPorts = (
  container: DocumentReader,
  current: readonly Port[],
  isOnHost: boolean,
): readonly Port[] =>
  container.maps('ports').map(fields => {
    const inner = { container: fields.number('containerPort'), protocol: readProtocol(fields) }
    const host = fields.number('hostPort', 0) || (isOnHost ? inner.container : null)
    const address = fields.text('hostIP', '')
    const known = current.find(
      port => port.container === inner.container && port.protocol === inner.protocol && !isProbed(port),
    )
    return {
      name: fields.text('name', '') || known?.name || defaultName(inner),
      ...inner,
      host,
      ...(host === null ? { internal: true } : {}),
      ...(host === null || ANY_ADDRESS.includes(address) ? {} : { hostAddress: address }),
    }
  })

const isProbed = ({ name }: Port): boolean => name.startsWith(PROBED)

/**
 * Omits synthetic ports. A port without `hostPort` is open on the pod IP, or on an allocated host port if the node
 * gives pods no IP addresses.
 */
export const writePorts = (ports: readonly Port[], isOnHost: boolean): readonly JsonMap[] =>
  ports
    .filter(port => !isProbed(port) && port.container > 0)
    .map(port =>
      omitEmpty({
        name: omitDefault(port.name, defaultName(port)),
        hostPort: isOnHost ? omitDefault(port.host, port.container) : port.host,
        containerPort: port.container,
        protocol: omitDefault(port.protocol === 'udp' ? 'UDP' : 'TCP', 'TCP'),
        hostIP: port.hostAddress,
      }),
    )

/** Collects the synthetic ports that one container's probes and hooks need. */
export class ProbedPorts {
  readonly #container: string
  readonly #declared: readonly Port[]
  readonly #added = new Map<string, Port>()

  constructor(container: string, declared: readonly Port[]) {
    this.#container = container
    this.#declared = declared
  }

  get all(): readonly Port[] {
    return [...this.#declared, ...this.#added.values()]
  }

  /** Returns the name of the port that a handler refers to. Declares a synthetic port for an undeclared number. */
  nameOf(handler: DocumentReader): string {
    const value = handler.value('port')
    if (typeof value === 'string' && !/^\d+$/.test(value)) return value
    const container = Number(value)
    const known = this.#declared.find(port => port.container === container && port.protocol === 'tcp')
    if (known !== undefined) return known.name
    const name = `${PROBED}${container}-${this.#container}`.slice(0, NAME_LENGTH_MAX)
    this.#added.set(name, { name, container, host: null, protocol: 'tcp', internal: true })
    return name
  }
}

/** Prefers the port number to the name, because the number stays valid when the port is renamed. */
export const portNumberOf = ({ ports }: Pick<ContainerSpec, 'ports'>, name: string): number | string =>
  ports.find(port => port.name === name)?.container || name
