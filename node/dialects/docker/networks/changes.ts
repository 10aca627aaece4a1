/** Creates and removes networks. */

import { inNamespace, namespaceOf, parseRange, podNetworks, type State } from '../../../../scheduler/index.ts'
import { DocumentReader } from '../../../api/manifests/document-reader.ts'
import { checkFields, fieldTable } from '../../../api/manifests/fields.ts'
import { type Json, mapOf } from '../../../api/manifests/json.ts'
import { classifyNetworkOptions, ONE_NETWORK } from '../../../api/manifests/network-options.ts'
import { INTERNAL_MARK } from '../../../api/operations/networks/internal.ts'
import { empty, json, type Reply } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { Failure, hasCode, invalid, notFound } from '../../../diagnostics/errors.ts'
import { isPlain } from '../model/plain.ts'
import type { Act, DockerDeps } from '../protocol/deps.ts'
import { pruneFilter } from './filters.ts'
import { escapeName, unescapeName } from './names.ts'
import { allNetworks, type DockerNetwork, findNetwork, isPredefined, nameFor } from './networks.ts'
import { connectedTo } from './view.ts'

export const create = async ({ gateway, operations }: DockerDeps, request: ApiRequest): Promise<Reply> => {
  const body = ((await request.body()) ?? {}) as Json
  const { name: given, labels, document, warnings } = acceptNetwork(body)
  const name = escapeName(given)
  const mark = new DocumentReader(document).flag('Internal') ? { [INTERNAL_MARK]: true } : {}
  const manifest = { dialect: 'docker', text: JSON.stringify({ ...mapOf(document), ...mark }) }
  const qualified = nameFor(name, request.caller)
  const isTaken = (): boolean =>
    allNetworks(gateway.state(), request.caller).some(network => network.name === qualified)
  const taken = new Failure('E_NAME_TAKEN', `network with name ${given} already exists`)
  if (isTaken()) throw taken
  await operations.networks.create.run(request, { name, labels, manifest }).catch(thrown => {
    // Another client may have created the network concurrently.
    throw hasCode(thrown, 'E_CONFLICT') && isTaken() ? taken : thrown
  })
  const { id } = findNetwork(gateway.state(), given, request.caller)
  return json({ Id: id, Warning: warnings.join('\n') }, 201)
}

export const remove: Act<[text: string]> = async ({ gateway, operations }, request, text) => {
  const state = gateway.state()
  const network = findNetwork(state, text, request.caller)
  const { name, id } = network
  if (network.source === 'predefined')
    throw new Failure('E_FORBIDDEN', `${name} is a pre-defined network and cannot be removed`)
  const [user] = usersOf(state, network)
  if (user !== undefined)
    throw new Failure(
      'E_FORBIDDEN',
      user.isService
        ? `network ${name} is in use by service ${user.name}`
        : `error while removing network: network ${name} id ${id} has active endpoints`,
    )
  await operations.networks.remove.run(request, { name })
  return empty()
}

export const prune: Act = async ({ gateway, operations, clock }, request) => {
  const { caller, signal, requestId } = request
  const state = gateway.state()
  const matches = pruneFilter(request, state, clock.wallMs())
  const isUnused = (network: DockerNetwork): boolean => usersOf(state, network).length === 0
  const removed: string[] = []
  for (const network of allNetworks(state, request.caller).filter(matches).filter(isUnused)) {
    await operations.networks.remove.run(
      // As in Docker, each network is removed separately, not in one transaction.
      { caller, signal, requestId: `${requestId}.${removed.length}` },
      { name: network.name },
    )
    removed.push(unescapeName(network.name))
  }
  return json({ NetworksDeleted: removed.length === 0 ? null : removed })
}

type User = { readonly name: string; readonly isService: boolean }

/**
 * Returns the running containers and the services that use the network. As in Docker, a stopped container does not
 * block its removal.
 */
export const usersOf = (state: State, network: Pick<DockerNetwork, 'name'>): readonly User[] => {
  const services = [...state.workloads.values()].filter(
    workload =>
      !isPlain(workload) &&
      podNetworks(workload.spec).some(
        ({ name }) => inNamespace(namespaceOf(workload.spec.name), name) === network.name,
      ),
  )
  return [
    ...connectedTo(state, network).map(({ name }) => ({ name, isService: false })),
    ...services.map(({ spec }) => ({ name: spec.name, isService: true })),
  ]
}

const FIELDS = fieldTable({
  Name: 'stored',
  CheckDuplicate: 'stored',
  Driver: 'stored',
  Scope: 'stored',
  Attachable: 'stored',
  Ingress: { refused: 'every port that a service publishes is open on all nodes already' },
  // See `withInternalNetworks`.
  Internal: 'stored',
  EnableIPv6: { warned: 'containers have IPv4 addresses only' },
  EnableIPv4: 'stored',
  ConfigOnly: 'stored',
  ConfigFrom: 'stored',
  Labels: 'stored',
  Options: { classify: classifyNetworkOptions },
  // Docker clients always send the default IPAM driver.
  'IPAM.Driver': { warned: ONE_NETWORK, unless: 'default' },
  'IPAM.Options': { warned: ONE_NETWORK },
  'IPAM.Config': { warned: ONE_NETWORK },
})

const DRIVERS = ['', 'bridge', 'overlay']
const OTHER_DRIVERS = ['macvlan', 'ipvlan']

export type AcceptedNetwork = {
  readonly name: string
  readonly labels: Readonly<Record<string, string>>
  /** The body as the client sent it. */
  readonly document: Json
  readonly warnings: readonly string[]
}

/** Validates the body. Throws a Failure, with Docker's wording where Docker has one. */
export const acceptNetwork = (received: Json): AcceptedNetwork => {
  const body = new DocumentReader(received)
  const name = body.text('Name', '')
  if (name.trim() === '') throw invalid('invalid name: name is empty')
  if (isPredefined(name))
    throw new Failure('E_FORBIDDEN', `operation is not permitted on predefined ${name} network`)
  checkDriver(body.text('Driver', ''))
  for (const config of body.map('IPAM').maps('Config')) checkSubnet(config.text('Subnet', ''))
  const { document, warnings } = checkFields(FIELDS, received)
  return { name, labels: body.textMap('Labels'), document, warnings }
}

const checkDriver = (driver: string): void => {
  if (DRIVERS.includes(driver)) return
  if (driver === 'host' || driver === 'null')
    throw new Failure('E_FORBIDDEN', `only one instance of "${driver}" network is allowed`)
  if (OTHER_DRIVERS.includes(driver))
    throw invalid({
      message: `the driver ${driver} is not supported`,
      why: ONE_NETWORK,
      try: 'the driver bridge, or --network host for containers that need the network of their node',
    })
  throw notFound(`plugin "${driver}" not found`)
}

/** Validates the subnet. Containers get no addresses from it, but clients expect to read it back. */
const checkSubnet = (subnet: string): void => {
  const [address = '', bits = ''] = subnet.split('/')
  const isIpv4 = parseRange(`${address}/32`) !== null && /^\d+$/.test(bits) && Number(bits) <= 32
  if (subnet === '' || subnet.includes(':') || isIpv4) return
  throw invalid(`Invalid subnet ${subnet} : invalid CIDR address: ${subnet}`)
}
