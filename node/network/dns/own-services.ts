/**
 * Builds the internal services from which kernel rules route pods' DNS queries: to this node's DNS server, with
 * failover to the DNS servers of other nodes. Pure.
 */
import { otherDnsOf, type ServiceView } from '../../../scheduler/index.ts'
import { internalService, type NetworkNode, type NetworkView } from '../view.ts'
import { DNS_PORT } from './dns.ts'

/**
 * The number of fallback nodes, enough to find one that responds. Each node uses the nodes that follow it by number,
 * which spreads the load.
 */
const OTHERS_MAX = 8

/**
 * `ports` are the listening ports of this node's `Dns`. While that server is not listening, as during a daemon restart,
 * other nodes serve its address. Kernel rules preserve the pod's source address, on which the answer depends. The proxy
 * would hide the source address, so without kernel rules the node serves both DNS addresses itself.
 */
export const dnsServicesOf = (
  { self, others, ranges }: NetworkView,
  ports: ReadonlyMap<string, number>,
): readonly ServiceView[] => {
  const next = others.findIndex(({ number }) => number > self.number)
  const remote = [...others.slice(next), ...others.slice(0, next)]
    .filter(({ isAlive, network }) => isAlive && network?.pods === 'addresses')
    .slice(0, OTHERS_MAX)
    .map(node => ({ node, port: DNS_PORT }))
  const port = ports.get(self.gateway) ?? null
  const local = [{ node: self, port: port ?? DNS_PORT }]
  const own = port === null ? remote : local
  return [
    ...(port === DNS_PORT || own.length === 0 ? [] : [serviceOf('dns of this node', self.gateway, own)]),
    serviceOf('dns of other nodes', otherDnsOf(ranges), remote.length > 0 ? remote : local),
  ]
}

type ServingNode = { readonly node: NetworkNode; readonly port: number }

const serviceOf = (name: string, address: string, serving: readonly ServingNode[]): ServiceView => {
  const endpoints = serving.map(({ node, port }) => {
    return { pod: null, node: node.id, own: { address: node.gateway, port }, host: null }
  })
  const ports = (['udp', 'tcp'] as const).map(protocol => {
    return { name: protocol, port: DNS_PORT, targetPort: DNS_PORT, protocol, nodePort: null, endpoints }
  })
  return internalService({ name, address, ports })
}
