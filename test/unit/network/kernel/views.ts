/** Network views of a small cluster, as fixtures for the tests of generated kernel rules. */
import type { NetworkNode, NetworkView } from '../../../../node/network/view.ts'
import {
  type Endpoint,
  gatewayOf,
  type NodeId,
  type PodId,
  type ServiceView,
  subnetOf,
} from '../../../../scheduler/index.ts'

export const ranges = { pods: '10.80.0.0/14', services: '10.84.0.0/16' }

export const nodeOf = (number: number, over: Partial<NetworkNode> = {}): NetworkNode => ({
  id: `node-${number}` as NodeId,
  name: `h${number}`,
  number,
  address: `10.0.${number >> 8}.${number & 255}`,
  gateway: gatewayOf(ranges, number),
  subnet: subnetOf(ranges, number),
  network: { pods: 'addresses', services: 'kernel' },
  isAlive: true,
  ...over,
})

export const podAt = (address: string, node: number): Endpoint => ({
  pod: `pod-${address}` as PodId,
  node: `node-${node}` as NodeId,
  own: { address, port: 8080 },
  host: { address: `10.0.0.${node}`, port: 20_000 },
})

export const serviceOf = (
  name: string,
  endpoints: readonly Endpoint[],
  over: Partial<ServiceView> = {},
): ServiceView => ({
  name,
  source: 'workload',
  spec: {},
  address: '10.84.1.1',
  ports: [{ name: 'http', port: 80, targetPort: 8080, protocol: 'tcp', nodePort: 8000, endpoints }],
  members: [],
  externalName: null,
  networks: [],
  sleeper: null,
  ...over,
})

/** The view from node 1. Node 2 is dead, and node 3 has only host ports. */
export const viewOf = (over: Partial<NetworkView> = {}): NetworkView => ({
  cluster: 'test',
  ranges,
  self: nodeOf(1),
  others: [
    nodeOf(2, { isAlive: false }),
    nodeOf(3, { network: { pods: 'host-ports', services: 'proxy' } }),
    nodeOf(258),
  ],
  sites: [],
  policies: [],
  services: [serviceOf('web', [podAt('10.80.1.2', 1), podAt('10.81.2.9', 258)])],
  pods: ['10.80.1.2', '10.81.2.9'].map((address, position) => ({
    pod: `pod-${address}` as PodId,
    workload: 'web',
    slot: position + 1,
    address,
    hostname: null,
    networks: [],
  })),
  hostPorts: [{ protocol: 'tcp', port: 20_000, pod: { address: '10.80.1.2', port: 8080 } }],
  staying: ['10.80.1.2'],
  ...over,
})
