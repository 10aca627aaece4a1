/** Derives the load balancing policy and the backends of a service port from the network view. Pure. */
import type { ServiceView } from '../../../scheduler/index.ts'
import { type NetworkView, reachOf } from '../view.ts'
import type { Destination, Policy } from './balancer.ts'

type ServedPort = ServiceView['ports'][number]

/** Long enough for a workload to scale up from zero. */
const QUEUE_TIMEOUT_MS = 30_000

export const policyOf = (view: NetworkView, service: ServiceView, port: ServedPort): Policy => {
  const { name, spec, sleeper, sleepAfterMs = 0 } = service
  const isElsewhere = spec.localOnly === true && port.endpoints.some(({ node }) => node !== view.self.id)
  // Queueing is pointless if no pod will start (`isFixed`), or if a node-local service has its pods on other nodes
  // (`isElsewhere`).
  const isFixed =
    service.isStopped === true ||
    service.externalName !== null ||
    port.endpoints.some(({ pod }) => pod === null)
  return {
    name: `${name}:${port.name}`,
    isLeastConnections: spec.balance === 'least-connections',
    affinityMs: spec.sessionAffinityMs ?? 0,
    sendsProxyHeader: spec.sendsProxyHeader === true,
    queueTimeoutMs: isElsewhere || isFixed ? 0 : QUEUE_TIMEOUT_MS,
    sleeper: sleeper === null ? null : { name: sleeper, afterMs: sleepAfterMs },
  }
}

export const destinationsOf = (
  view: NetworkView,
  service: ServiceView,
  port: ServedPort,
): readonly Destination[] => {
  const { externalName, spec } = service
  if (externalName !== null) {
    const target = typeof port.targetPort === 'number' ? port.targetPort : port.port
    // HTTP clients parse a name such as `0xa500102` as an IPv4 address, without a DNS lookup. Normalise it, so that the
    // firewall checks that address.
    const address = URL.parse(`http://${externalName}`)?.hostname.replace(/^\[(.*)\]$/, '$1') ?? externalName
    return [{ name: `${externalName}:${target}`, node: null, address, port: target }]
  }
  return port.endpoints.flatMap(endpoint => {
    const { pod, node } = endpoint
    const reach = spec.localOnly === true && node !== view.self.id ? null : reachOf(view, endpoint)
    if (reach === null) return []
    return [{ name: pod ?? `${reach.address}:${reach.port}`, node, ...reach }]
  })
}
