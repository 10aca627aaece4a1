/** Service operations. A service routes to pods, or gives a cluster DNS name to something outside the cluster. */
import {
  type Labels,
  type Manifest,
  type Service,
  type ServicePort,
  type ServiceView,
  type State,
  servicesOf,
} from '../../../../scheduler/index.ts'
import { Failure, invalid, invalidField, notFound } from '../../../diagnostics/errors.ts'
import { nearest } from '../../manifests/nearest.ts'
import { parsePort } from '../../manifests/quantities.ts'
import { ownName } from '../../requests/access.ts'
import {
  type Call,
  OPERATOR,
  type OperationDeps,
  operation,
  readForWrite,
  submit,
  VIEWER,
  type Written,
} from '../operation.ts'
import { checkNodePorts } from '../tenancy/neighbours.ts'
import { parseExternalAddress } from './external-address.ts'

type Named = { readonly name: string }
type ServiceChange = Written & { readonly message: string }

export type ExternalService = Named & {
  /** The external endpoints, such as `10.0.0.5:5432`. */
  readonly to: readonly string[]
  readonly alias: string | null
  /** The service port, such as `5432`, or with a node port, such as `15432:5432`. */
  readonly port: string | null
}

/** A service that a client of another API writes, with that client's document. */
type WrittenService = Named & {
  readonly service: Service
  readonly labels: Labels
  /** If absent, the stored document is unchanged. */
  readonly manifest?: Manifest
  /** An optimistic lock, used as the command's `checkIndex`. */
  readonly lock: number | null
}

const keyOf = (name: string): string => `service/${name}`

export const serviceOperations = (deps: OperationDeps) => {
  const { gateway } = deps

  const create = async (
    call: Call,
    { name: given, ...external }: ExternalService,
  ): Promise<ServiceChange> => {
    const state = await readForWrite(deps, call)
    const name = ownName(given, call.caller)
    if (state.workloads.has(name) || state.objects.has(keyOf(name)))
      throw new Failure('E_NAME_TAKEN', {
        message: `there is ${state.workloads.has(name) ? 'a workload' : 'a service'} ${name} already`,
        why: 'each workload has a service with the same name',
        try: `tutti services ${name}`,
      })
    const service = buildService(external, state)
    checkNodePorts(call.caller, state, service)
    const spec = { name, ...service }
    const index = await submit(deps, call, { type: 'object/Put', spec, checkIndex: 0 })
    const where = service.externalName ?? external.to.join(', ')
    return { index, changed: true, message: `service ${name} created: it routes to ${where}` }
  }

  const put = async (
    call: Call,
    { name: given, service, labels, manifest, lock: checkIndex }: WrittenService,
  ): Promise<Written> => {
    const state = await readForWrite(deps, call)
    const name = ownName(given, call.caller)
    const previous = state.objects.get(keyOf(name))?.spec
    checkNodePorts(call.caller, state, service, previous?.type === 'service' ? previous : {})
    const spec = { name, ...(Object.keys(labels).length > 0 ? { labels } : {}), ...service }
    const index = await submit(deps, call, {
      type: 'object/Put',
      spec,
      checkIndex,
      ...(manifest && { manifest }),
    })
    return { index, changed: (gateway.state().objects.get(keyOf(name))?.modifiedIndex ?? index) >= index }
  }

  const remove = async (call: Call, { name: given }: Named): Promise<ServiceChange> => {
    const state = await readForWrite(deps, call)
    const name = ownName(given, call.caller)
    const object = state.objects.get(keyOf(name))
    if (object === undefined && state.workloads.has(name))
      throw invalid({
        message: `service ${name} belongs to the workload ${name}`,
        why: 'it is removed with the workload',
        try: `tutti rm ${name}`,
      })
    if (object === undefined) throw unknownService(name, state)
    const index = await submit(deps, call, {
      type: 'object/Remove',
      key: keyOf(name),
      checkIndex: object.modifiedIndex,
    })
    return { index, changed: true, message: `service ${name} removed` }
  }

  return {
    get: operation('read services', VIEWER, ({ caller }, { name: given }: Named): ServiceView => {
      const state = gateway.state()
      const name = ownName(given, caller)
      const found = servicesOf(state).find(service => service.name === name)
      if (found === undefined) throw unknownService(name, state)
      return found
    }),
    create: operation('create services', OPERATOR, create),
    put: operation('change services', OPERATOR, put),
    remove: operation('remove services', OPERATOR, remove),
  }
}

const buildService = ({ to, alias, port }: Omit<ExternalService, 'name'>, { cluster }: State): Service => {
  if ((alias === null) === (to.length === 0))
    throw invalidField('to', 'a service requires either addresses or an alias, but not both')
  if (alias !== null) {
    if (port !== null) throw invalidField('port', 'an alias has the ports of its host: leave port out')
    return { type: 'service', externalName: alias }
  }
  const externalEndpoints = to.map(text => parseExternalAddress(text, cluster?.network))
  return { type: 'service', externalEndpoints, ports: [buildPort(port, externalEndpoints[0]!.port)] }
}

const buildPort = (text: string | null, targetPort: number): ServicePort => {
  const parsed = parsePort(text ?? targetPort)
  if (!parsed.ok) throw invalidField('port', `port ${parsed.message}`)
  const { container: port, host, protocol, hostAddress } = parsed.value
  if (port === 0 || hostAddress !== undefined)
    throw invalidField('port', 'port must be a port such as 5432, or 15432:5432 to open 15432 on every node')
  return { name: 'main', port, targetPort, protocol, ...(host === null ? {} : { nodePort: host }) }
}

/** Suggests only names from the same namespace. */
const unknownService = (name: string, state: State): Failure => {
  const prefix = name.slice(0, name.lastIndexOf('/') + 1)
  const names = servicesOf(state).map(service => service.name)
  const guess = nearest(
    name,
    names.filter(each => each.slice(0, each.lastIndexOf('/') + 1) === prefix),
  )
  return notFound({
    message: `there is no service ${name}`,
    try: guess === null ? 'tutti services' : `did you mean "${guess}"?`,
    facts: { service: name, ...(guess === null ? {} : { guess }) },
  })
}
