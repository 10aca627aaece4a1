/** Views of services and their backends. Pure. */
import {
  countDesired,
  type Endpoint,
  isEnded,
  isRestarting,
  type Pod,
  podsOfWorkload,
  type ServiceView as Service,
  type State,
  selectedPods,
  servicesOf,
  slotKey,
  type Workload,
} from '../../../../scheduler/index.ts'
import { nameOfNode } from '../../../api/requests/names.ts'
import { formatHostPort } from '../../../transport/host-port.ts'
import type { ServiceTargetView, ServiceView } from '../schema/services.ts'

/** A batch workload is listed only if it declares a service. */
export const servicesView = (state: State): readonly ServiceView[] => {
  const hasAddresses = [...state.nodes.values()].some(
    ({ state, network }) => state !== 'left' && network?.pods === 'addresses',
  )
  return servicesOf(state).flatMap(service => {
    const workload = workloadOf(state, service)
    if (workload?.spec.kind === 'batch' && workload.spec.service === undefined) return []
    const view = serviceView(state, service)
    return [hasAddresses ? view : { ...view, address: null }]
  })
}

const workloadOf = (state: State, { name, source }: Service): Workload | undefined =>
  source === 'workload' ? state.workloads.get(name) : undefined

const serviceView = (state: State, service: Service): ServiceView => {
  const workload = workloadOf(state, service)
  return {
    name: service.name,
    source: service.source,
    address: service.address,
    ports: service.ports.map(({ name, port, protocol, targetPort, nodePort }) => ({
      name,
      port,
      protocol,
      targetPort,
      nodePort,
    })),
    ready: service.members.length,
    wanted: workload === undefined ? podsBehind(state, service).length : countDesired(state, workload),
    isAsleep: workload?.isAsleep === true,
    outside: listExternal(service).map(({ name }) => name),
    alias: service.externalName,
  }
}

/** Lists a service's backends: pods in slot order, then pending slots, then external endpoints. */
export const targetsView = (state: State, service: Service): readonly ServiceTargetView[] => {
  const pending = workloadOf(state, service)?.pending ?? []
  return [
    ...podsBehind(state, service).map(pod => podTarget(state, service, pod)),
    ...pending.map(({ slot, reason }) => ({ ...NOWHERE, name: slotKey(service.name, slot), reason })),
    ...listExternal(service),
  ]
}

const podTarget = (state: State, { ports, members }: Service, pod: Pod): ServiceTargetView => {
  const endpoints = ports.flatMap(port =>
    port.endpoints
      .filter(endpoint => endpoint.pod === pod.id)
      .map(endpoint => endpointOf(port.name, endpoint)),
  )
  const isServing = members.some(member => member.pod === pod.id)
  const closed = ports.find(({ name }) => !endpoints.some(({ port }) => port === name))
  return {
    name: slotKey(pod.workload, pod.slot),
    podId: pod.id,
    node: nameOfNode(state, pod.node),
    isReady: isServing && (ports.length === 0 || endpoints.length > 0),
    reason: isServing
      ? closed === undefined
        ? null
        : `port ${closed.targetPort} of the pod is unreachable: it needs a host port`
      : explainUnready(state, pod),
    address: pod.address ?? null,
    endpoints,
  }
}

const NOWHERE = {
  podId: null,
  node: null,
  isReady: false,
  reason: null,
  address: null,
  endpoints: [],
} as const

const podsBehind = (state: State, { name, source, spec }: Service): readonly Pod[] => {
  const isLive = (pod: Pod): boolean => !isEnded(pod.state)
  const pods =
    source === 'workload'
      ? podsOfWorkload(state, name).filter(isLive)
      : selectedPods(state, { type: 'service', ...spec, name }, isLive)
  return pods.toSorted((a, b) => a.slot - b.slot)
}

const listExternal = ({ ports }: Service): readonly ServiceTargetView[] => {
  const found = new Map<string, ServiceTargetView>()
  for (const { name: port, endpoints } of ports)
    for (const endpoint of endpoints)
      if (endpoint.pod === null) {
        const { address } = endpointOf(port, endpoint)
        const known = found.get(address)?.endpoints ?? []
        found.set(address, {
          ...NOWHERE,
          name: address,
          isReady: true,
          endpoints: [...known, { port, address }],
        })
      }
  return [...found.values()]
}

const endpointOf = (port: string, { own, host }: Endpoint): ServiceTargetView['endpoints'][number] => {
  const target = own ?? host!
  return { port, address: formatHostPort({ host: target.address, port: target.port }) }
}

const explainUnready = (state: State, pod: Pod): string => {
  const node = state.nodes.get(pod.node)
  if (node !== undefined && node.state !== 'alive') return `node ${node.name} is ${node.state}`
  if (pod.desired === 'stopped') return 'it is stopping, and serves only its open connections'
  if (pod.state !== 'running') return pod.reason ?? `it is ${pod.state}`
  if (isRestarting(pod)) return pod.reason ?? 'it waits to be restarted'
  if (pod.health === 'starting') return 'its health check has not passed yet'
  return pod.reason ?? (pod.health === 'unhealthy' ? 'its health check fails' : 'its readiness check fails')
}
