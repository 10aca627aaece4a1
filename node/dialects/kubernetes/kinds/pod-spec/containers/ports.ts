/** Ports of containers. Those that only a probe or a hook names are declared for it. Pure. */
import type { ContainerSpec, Port } from '../../../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../../../api/manifests/document-reader.ts'
import { type JsonMap, omitDefault, omitEmpty } from '../../../../../api/manifests/json.ts'
import { Failure } from '../../../../../diagnostics/errors.ts'

const PROBED = 'probed-'
const NAME_LENGTH_MAX = 63
const ANY_ADDRESS = ['', '0.0.0.0', '::']

const usualName = ({ container, protocol }: Pick<Port, 'container' | 'protocol'>): string =>
  `port-${container}${protocol === 'udp' ? '-udp' : ''}`

const protocolOf = (fields: DocumentReader): Port['protocol'] => {
  const protocol = fields.text('protocol', '') || 'TCP'
  if (protocol === 'TCP' || protocol === 'UDP') return protocol === 'TCP' ? 'tcp' : 'udp'
  throw new Failure(
    'E_INVALID',
    `the port ${fields.number('containerPort', 0)} must be for TCP or UDP, got ${protocol}`,
  )
}

/** `current`: their names are kept. The other containers have their own ports: names are unique within the pod. */
export const readPorts = (
  container: DocumentReader,
  current: readonly Port[],
  isOnHost: boolean,
): readonly Port[] =>
  container.maps('ports').map(fields => {
    const inner = { container: fields.number('containerPort'), protocol: protocolOf(fields) }
    const host = fields.number('hostPort', 0) || (isOnHost ? inner.container : null)
    const address = fields.text('hostIP', '')
    const known = current.find(
      port => port.container === inner.container && port.protocol === inner.protocol && !isProbed(port),
    )
    return {
      name: fields.text('name', '') || known?.name || usualName(inner),
      ...inner,
      host,
      ...(host === null ? { internal: true } : {}),
      ...(host === null || ANY_ADDRESS.includes(address) ? {} : { hostAddress: address }),
    }
  })

const isProbed = ({ name }: Port): boolean => name.startsWith(PROBED)

/** Without a host port, a port is open on the pod's own address, and on those nodes that give pods none it has one of the node. */
export const writePorts = (ports: readonly Port[], isOnHost: boolean): readonly JsonMap[] =>
  ports
    .filter(port => !isProbed(port) && port.container > 0)
    .map(port =>
      omitEmpty({
        name: omitDefault(port.name, usualName(port)),
        hostPort: isOnHost ? omitDefault(port.host, port.container) : port.host,
        containerPort: port.container,
        protocol: omitDefault(port.protocol === 'udp' ? 'UDP' : 'TCP', 'TCP'),
        hostIP: port.hostAddress,
      }),
    )

/** Collects what probes and hooks of one container ask for. */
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

  /** The name of the port that a handler names by its number or name. */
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

/** A number stays right when the port gets another name. */
export const portNumberOf = ({ ports }: Pick<ContainerSpec, 'ports'>, name: string): number | string =>
  ports.find(port => port.name === name)?.container || name
