/** Network views for the nodes of these tests. Node N has the address 10.99.1.N. */
import type { NetworkNode, NetworkView } from '../../../node/network/view.ts'
import type { NodeId, NodeNetwork } from '../../../scheduler/index.ts'

export const network: NodeNetwork = { pods: 'addresses', services: 'kernel' }
export const nodeOf = (number: number): NetworkNode => ({
  id: `node-${number}` as NodeId,
  name: `h${number}`,
  number,
  address: `10.99.1.${number}`,
  gateway: `10.80.${number}.1`,
  subnet: `10.80.${number}.0/24`,
  network,
  isAlive: true,
})
export const viewOf = (number: number, over: Partial<NetworkView> = {}): NetworkView => ({
  cluster: 'test',
  ranges: { pods: '10.80.0.0/14', services: '10.84.0.0/16' },
  self: nodeOf(number),
  others: [1, 2].filter(other => other !== number).map(nodeOf),
  services: [],
  sites: [],
  policies: [],
  pods: [],
  hostPorts: [],
  staying: [],
  ...over,
})
